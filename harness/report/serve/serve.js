// Every page works without this script. The script submits a filter as soon as it changes, makes whole list rows
// clickable, and periodically refreshes the elements with the attribute data-seconds from the server.
"use strict";

const filters = document.querySelector("form.filters");
if (filters) {
  filters.addEventListener("change", (event) => {
    if (event.target.matches("select")) filters.requestSubmit();
  });
  filters.addEventListener("formdata", ({ formData }) => {
    for (const [name, value] of [...formData]) if (value === "") formData.delete(name);
  });
}

const isSelecting = () => !document.getSelection().isCollapsed;

document.addEventListener("click", (event) => {
  const row = event.target.closest("table.list tbody");
  if (row && !event.target.closest("a") && !isSelecting()) row.querySelector("a").click();
});

// Replaces only the nodes that differ, which preserves focus, the scroll position and a click in progress.
function patch(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (!old.cloneNode().isEqualNode(fresh.cloneNode()) || old.childNodes.length !== fresh.childNodes.length) {
    old.replaceWith(fresh);
    return;
  }
  const children = [...fresh.childNodes];
  [...old.childNodes].forEach((child, i) => patch(child, children[i]));
}

function showWarning(message) {
  const offline = document.getElementById("offline");
  offline.textContent = message;
  offline.hidden = !message;
}

// Identifies a <details> across refreshes, so that it stays open.
const keyOf = (details) => `${details.closest("[id]").id} ${details.querySelector("summary").textContent}`;

function take(markup) {
  const page = new DOMParser().parseFromString(markup, "text/html");
  const parts = [...page.querySelectorAll("[data-seconds]")];
  showWarning(parts.length ? "" : "This is no longer in the store.");
  if (!parts.length) return;
  const opened = [...document.querySelectorAll("details[open]")].map(keyOf);
  for (const details of page.querySelectorAll("details")) details.open = opened.includes(keyOf(details));
  for (const fresh of parts) patch(document.getElementById(fresh.id), fresh);
  document.title = page.title;
}

function refresh() {
  return fetch(location.href)
    .then((answer) => answer.text())
    .then(take, () => showWarning("The server does not respond: this page may be out of date."));
}

async function follow() {
  for (;;) {
    const live = document.getElementById("live");
    const seconds = live ? Number(live.dataset.seconds) : 0;
    if (!seconds) return;
    await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
    if (!document.hidden && !isSelecting()) await refresh();
  }
}

follow();
