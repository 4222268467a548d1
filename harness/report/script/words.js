// The data embedded in the page (explorer.c), and formatting of numbers and times.
// The files of this folder are concatenated into one script. Each declares its imports (global) and exports (exported).
/* exported labelText, byId, data, element, countText, durationText, timeText, placeText, processText, roundStep, clamp,
   chooseTimeUnit */
"use strict";

const byId = (id) => document.getElementById(id);
const data = byId("data") && JSON.parse(byId("data").textContent);
const clamp = (value, least, most) => Math.min(Math.max(value, least), most);

// Creates an element. String children become text nodes and are never parsed as HTML.
function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

function countText(count, noun) {
  const digits = String(Math.round(count)).replace(/\B(?=(\d{3})+$)/g, " ");
  return noun ? `${digits} ${noun}${count === 1 ? "" : "s"}` : digits;
}

const UNITS = [[1e9, "s"], [1e6, "ms"], [1e3, "µs"], [1, "ns"]];

function durationText(duration) {
  if (!data.timed) return countText(duration, "event");
  const [size, unit] = UNITS.find(([ns]) => duration >= ns) || UNITS[3];
  return `${Number((duration / size).toPrecision(3))} ${unit}`;
}

let timeUnit = UNITS[0];

// Times are in seconds, unless the whole history is so short that they would all begin with 0.00.
function chooseTimeUnit(last) {
  timeUnit = last >= 1e7 ? UNITS[0] : UNITS.find(([size]) => last >= size) || UNITS[3];
}

// Formats a time with enough digits to distinguish it from one `step` later.
function timeText(time, step = 1e3) {
  if (!data.timed) return `event ${countText(time)}`;
  const [size, unit] = timeUnit, most = Math.round(Math.log10(size));
  // A step of a whole unit or more must not round a time between two units away.
  const least = size < 1e9 && time % size !== 0 ? 2 : 0;
  const digits = clamp(Math.max(most - Math.floor(Math.log10(step) + 1e-9), least), 0, most);
  const number = Math.abs(time / size).toFixed(digits);
  return time < 0 && Number(number) > 0 ? `${number} ${unit} before the load` : `${number} ${unit}`;
}

function labelText(number) {
  return data.transactions ? `T${number}` : `[${number}]`;
}

function placeText(node, term) {
  if (node < 0) return "";
  return term ? `n${node}, term ${term}` : `n${node}`;
}

// Returns a process name such as "alice", or its number with the prefix, such as "p7". Long numbers use their alias.
const processText = (process, prefix = "") =>
  process in data.names ? data.names[process] : `${prefix}${data.aliases[process] || process}`;

// Returns the smallest of 1, 2, 5, 10 … that is at least `rough`.
function roundStep(rough) {
  const power = 10 ** Math.floor(Math.log10(Math.max(rough, 1)));
  return ([1, 2, 5].find((factor) => rough <= factor * power) || 10) * power;
}
