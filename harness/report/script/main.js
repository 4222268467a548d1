// Puts the explorer together, and says in words how far the order came and what the page keeps.
/* global axis, byId, chosenCard, countText, data, durationText, element, forgetColours, hover, latency, listing, operations,
   overview, periodText, processes, scene, steer, steerByKeys, throughput, timeText, view */

const PLACES_MAX = 6; // buttons for operations of the counterexample

function offerPlaces() {
  if (!operations.marks.length) return;
  const marks = operations.marks.slice(0, PLACES_MAX).sort((a, b) => a.number - b.number);
  byId("places").append(
    element("button", {id: "violation", className: "bad", title: "The counterexample (v)", onclick: () => view.showViolation()},
      "Violation"),
    ...marks.map(({number, operation}) =>
      element("button", {title: operations.words(operation), onclick: () => view.showOperation(operation)}, `[${number}]`)));
}

// The faults that were on during an operation, or else the last before it. Nothing where no faults are known.
function faultsText(operation) {
  const begun = data.faults.filter((fault) => fault.from <= operations.end[operation]);
  const on = begun.filter((fault) => fault.to >= operations.begin[operation]);
  const text = (fault) => `${`${fault.name} ${fault.targets}`.trim()}, ${periodText(fault)}`;
  if (on.length) return `Faults meanwhile: ${on.slice(-PLACES_MAX).map(text).join("; ")}. `;
  if (begun.length) return `No fault was on; the last had been ${text(begun.reduce((a, b) => a.to > b.to ? a : b))}. `;
  return data.faults.length ? "No fault had been on by then. " : "";
}

function tellOrder() {
  if (!data.order || !("until" in data.order)) return;
  const {stuck} = operations, until = timeText(data.order.until), count = countText(data.order.count, "operation");
  const paragraph = byId("order");
  paragraph.hidden = false;
  if (!stuck) {
    paragraph.append(`One order of ${count} explains every answer before ${until}. There was no time to find a longer one.`);
    return;
  }
  const words = operations.words(stuck.operation), place = operations.place(stuck.operation), {earlier} = data.order;
  const others = operations.marks.filter((mark) => mark.operation !== stuck.operation).map((mark) => mark.number);
  const beside = others.length > 0 && others.length <= PLACES_MAX &&
    `no order holds it together with ${others.sort((a, b) => a - b).map((number) => `[${number}]`).join(" and ")}`;
  const goThere = () => {
    view.showOperation(stuck.operation);
    if (earlier) view.showAnswers([stuck.operation]);
  };
  const why = earlier ? earlier.why : beside;
  paragraph.append(
    earlier ? element("b", {}, "This is not the first violation. ") : "",
    data.order.count ? `The longest order, of ${count}, explains every answer before ${until}. The next, ` : "The answer ",
    element("code", {}, words.length > 160 ? `${words.slice(0, 160)}…` : words), place && ` (${place})`,
    data.order.count ? ", fits nowhere" : " fits nowhere", why ? `: ${why}. ` : ". ", earlier ? faultsText(stuck.operation) : "",
    element("button", {onclick: goThere}, "Go there"));
}

function tellWhatIsKept() {
  const worded = operations.blocks.reduce((count, block) => count + (block.lines ? block.count : 0), 0);
  const tick = Math.max(...operations.blocks.map((block) => block.tick)), sentences = [];
  if (operations.count < data.total)
    sentences.push(`Of ${countText(data.total, "operation")} this page holds ${countText(operations.count)}, ` +
      `from number ${countText(data.first + 1)} on.`);
  else sentences.push(`This page holds every operation${worded === data.total ? ", in words" : ""}.`);
  if (worded < operations.count)
    sentences.push(`The ${countText(worded)} nearest to ${operations.marks.length ? "the violation" : "the beginning"} ` +
      "have their arguments and answers; the others process, function, outcome, error, node, term and times" +
      `${tick > 1 ? `, rounded down to ${durationText(tick)}` : ""}.`);
  if (!data.timed) sentences.push("The history has no times: the axis counts its events.");
  byId("kept").textContent = sentences.join(" ");
}

async function openExplorer() {
  await operations.unpack();
  for (const period of [...data.reigns, ...data.faults, ...data.calm]) if (!("to" in period)) period.to = Infinity;
  const surfaces = {overview, axis, scene, processes, ...data.timed ? {latency, throughput} : {}};
  view.charts = [...Object.values(surfaces), listing, hover, chosenCard];
  for (const chart of view.charts) if (chart.prepare) chart.prepare();
  offerPlaces();
  tellOrder();
  tellWhatIsKept();
  byId("plots").hidden = !data.timed;
  byId("explorer").hidden = false;
  view.readAddress();
  cancelAnimationFrame(view.frame);
  view.draw();
  performance.mark("drawn");
  for (const [id, chart] of Object.entries(surfaces)) steer(byId(id), chart);
  steerByKeys();
  addEventListener("hashchange", () => view.readAddress());
  addEventListener("resize", () => view.redraw());
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => {
    forgetColours();
    view.redraw();
  });
}

if (data)
  openExplorer().catch((error) => {
    const why = "DecompressionStream" in window ? error.message : "this browser is too old to unpack them";
    Object.assign(byId("trouble"), {hidden: false, textContent: `The charts cannot be drawn: ${why}.`});
    throw error;
  });
