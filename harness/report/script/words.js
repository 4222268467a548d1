// The data embedded in the page (explorer.c), and formatting of numbers and times.
// The files of this folder are concatenated into one script. Each declares its imports (global) and exports (exported).
/* exported labelText, byId, data, element, countText, durationText, timeText, placeText, processText, roundStep, clamp */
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

function durationText(duration) {
  if (!data.timed) return countText(duration, "event");
  const [size, unit] = [[1e9, "s"], [1e6, "ms"], [1e3, "µs"]].find(([ns]) => duration >= ns) || [1, "ns"];
  return `${Number((duration / size).toPrecision(3))} ${unit}`;
}

// Formats a time with enough digits to distinguish it from one `step` later.
function timeText(time, step = 1e3) {
  if (!data.timed) return `event ${countText(time)}`;
  const seconds = Math.abs(time / 1e9).toFixed(clamp(9 - Math.floor(Math.log10(step) + 1e-9), 0, 9));
  return time < 0 && Number(seconds) > 0 ? `${seconds} s before the load` : `${seconds} s`;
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
