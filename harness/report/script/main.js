// Assembles the explorer, and writes the paragraphs about the longest order and about the data included in the page.
/* global axis, byId, chosenCard, countText, data, durationText, element, forgetColours, hover, latency, listing, operations,
   labelText, overview, periodText, processes, scene, steer, steerByKeys, throughput, timeText, view,
   chooseTimeUnit */

const PLACES_MAX = 6; // maximum number of buttons for counterexample operations
const PLOTTED_MIN = 1e6; // ns; a shorter history has made-up times, whose rates and latencies mean nothing

function offerPlaces() {
  if (!operations.marks.length) return;
  const marks = operations.marks.slice(0, PLACES_MAX).sort((a, b) => a.number - b.number);
  byId("places").append(
    element("button", {id: "violation", className: "bad", title: "The counterexample (v)", onclick: () => view.showViolation()},
      "Violation"),
    ...marks.map(({number, operation}) =>
      element("button", {title: operations.words(operation), onclick: () => view.showOperation(operation)}, labelText(number))));
}

// Describes the faults that were active during an operation, or else the last one before it. Empty if there are no faults.
function faultsText(operation) {
  const begun = data.faults.filter((fault) => fault.from <= operations.end[operation]);
  const on = begun.filter((fault) => fault.to >= operations.begin[operation]);
  const text = (fault) => `${`${fault.name} ${fault.targets}`.trim()}, ${periodText(fault)}`;
  if (on.length) return `Active faults: ${on.slice(-PLACES_MAX).map(text).join("; ")}. `;
  if (begun.length) return `No fault was active; the last was ${text(begun.reduce((a, b) => a.to > b.to ? a : b))}. `;
  return data.faults.length ? "No fault had been injected yet. " : "";
}

function describeOrder() {
  if (!data.order || !("until" in data.order)) return;
  const {stuck} = operations, until = timeText(data.order.until), count = countText(data.order.count, "operation");
  const paragraph = byId("order");
  paragraph.hidden = false;
  if (!stuck) {
    paragraph.append(`An order of ${count} explains every result before ${until}. The search for a longer one timed out.`);
    return;
  }
  const words = operations.words(stuck.operation), place = operations.place(stuck.operation), {earlier} = data.order;
  const others = operations.marks.filter((mark) => mark.operation !== stuck.operation).map((mark) => mark.number);
  const beside = others.length > 0 && others.length <= PLACES_MAX &&
    `no order explains it together with ${others.sort((a, b) => a - b).map(labelText).join(" and ")}`;
  const goThere = () => {
    view.showOperation(stuck.operation);
    if (earlier) view.showAnswers([stuck.operation]);
  };
  const why = earlier ? earlier.why : beside;
  paragraph.append(
    earlier ? element("b", {}, "This is not the first violation. ") : "",
    data.order.count ? `The longest order, of ${count}, explains every result before ${until}. The next, ` : "The result ",
    element("code", {}, words.length > 160 ? `${words.slice(0, 160)}…` : words), place && ` (${place})`,
    data.order.count ? ", fits no order" : " fits no order", why ? `: ${why}. ` : ". ",
earlier ? faultsText(stuck.operation) : "",
    element("button", {onclick: goThere}, "Go there"));
}

function describeContents() {
  const worded = operations.blocks.reduce((count, block) => count + (block.lines ? block.count : 0), 0);
  const tick = Math.max(...operations.blocks.map((block) => block.tick)), sentences = [];
  if (operations.count < data.total)
    sentences.push(`This page contains ${countText(operations.count)} of ${countText(data.total, "operation")}, ` +
      `starting at number ${countText(data.first + 1)}.`);
  else sentences.push(`This page contains every operation${worded === data.total ? ", with arguments and results" : ""}.`);
  if (worded < operations.count)
    sentences.push(`The ${countText(worded)} nearest to ${operations.marks.length ? "the violation" : "the beginning"} ` +
      "have their arguments and results; the others have only process, function, outcome, error, node, term and times" +
      `${tick > 1 ? `, rounded down to ${durationText(tick)}` : ""}.`);
  if (!data.timed) sentences.push("The history has no times, so the axis counts events.");
  byId("kept").textContent = sentences.join(" ");
}

async function openExplorer() {
  await operations.unpack();
  chooseTimeUnit(operations.last - data.origin);
  for (const period of [...data.leaderships, ...data.faults, ...data.availability]) if (!("to" in period)) period.to = Infinity;
  const hasPlots = data.timed && operations.last - data.origin >= PLOTTED_MIN;
  const surfaces = {overview, axis, scene, processes, ...hasPlots ? {latency, throughput} : {}};
  view.charts = [...Object.values(surfaces), listing, hover, chosenCard];
  for (const chart of view.charts) if (chart.prepare) chart.prepare();
  offerPlaces();
  describeOrder();
  describeContents();
  byId("plots").hidden = !hasPlots;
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
