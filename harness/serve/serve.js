// Every page is whole without this script. It sends a filter as soon as it is chosen, makes a row of a list a
// link, and keeps the part #live as the server would write it now.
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

// Changes only what differs, so that focus, scrolling and a click that has begun stay where they are.
function patch(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (!old.cloneNode().isEqualNode(fresh.cloneNode()) || old.childNodes.length !== fresh.childNodes.length) {
    old.replaceWith(fresh);
    return;
  }
  const children = [...fresh.childNodes];
  [...old.childNodes].forEach((child, i) => patch(child, children[i]));
}

function say(trouble) {
  const offline = document.getElementById("offline");
  offline.textContent = trouble;
  offline.hidden = !trouble;
}

function take(markup) {
  const page = new DOMParser().parseFromString(markup, "text/html");
  const fresh = page.getElementById("live");
  say(fresh ? "" : "This is no longer in the store.");
  if (!fresh) return;
  patch(document.getElementById("live"), fresh);
  document.title = page.title;
}

function refresh() {
  return fetch(location.href)
    .then((answer) => answer.text())
    .then(take, () => say("The server does not answer: this page may be out of date."));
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
