// The view: one time window for all charts, the selected operation, and a filter. The URL fragment stores all three.
/* global byId, clamp, data, operations, OUTCOMES */
/* exported view */

const FAULT_LEAD_MAX = 20e9; // ns; zooming to a violation includes the start of faults that began at most this much earlier
const SPLIT_MARGIN = 1e9; // ns around a split brain that has no counterexample

class View {
  constructor() {
    this.charts = []; // each has draw()
    this.chosen = -1;
    this.filter = "";
    this.matches = null; // while a filter is set, 1 for each matching operation
  }

  get span() {
    return this.to - this.from;
  }

  // The time range of the whole history, with a margin.
  get whole() {
    const first = data.first ? operations.begin[0] : data.origin;
    const margin = Math.max((operations.last - first) / 100, data.timed ? 50 : 1);
    return [first - margin, operations.last + margin];
  }

  // x() converts a time to pixels from a chart's left edge, and timeAt() converts back.
  x(time) {
    return this.left + (time - this.from) * this.plotWidth / this.span;
  }

  timeAt(x) {
    return this.from + (x - this.left) * this.span / this.plotWidth;
  }

  show(from, to) {
    const [first, last] = this.whole, span = Math.min(Math.max(to - from, data.timed ? 100 : 4), last - first);
    this.from = clamp((from + to - span) / 2, first, last - span);
    this.to = this.from + span;
    this.redraw();
  }

  zoom(factor, around = this.from + this.span / 2) {
    this.show(around - (around - this.from) * factor, around + (this.to - around) * factor);
  }

  pan(time) {
    this.show(this.from + time, this.to + time);
  }

  // Shows the counterexample. The headline names a split brain too, so the window then includes some of that.
  showViolation() {
    const {split} = data;
    if (operations.marks.length) this.showAnswers(operations.marks.map((mark) => mark.operation));
    else this.show(split.from - SPLIT_MARGIN, split.to + SPLIT_MARGIN);
    if (!split) return;
    const margin = this.span / 8;
    this.show(Math.min(this.from, split.to - margin), Math.max(this.to, split.from + margin));
  }

  // Zooms to these operations, including the start of any faults that affected the first one's node.
  showAnswers(all) {
    const [contradicted] = all;
    const answered = (i) => operations.unanswered[i] ? operations.begin[i] : operations.end[i];
    const began = Math.min(...all.map((i) => operations.begin[i])), to = Math.max(...all.map(answered));
    const faults = data.faults.filter((fault) => fault.hits.some(([node]) => node === operations.node[contradicted]) &&
      fault.from < began && fault.from > began - FAULT_LEAD_MAX && fault.to >= operations.begin[contradicted]);
    const from = Math.min(began, ...faults.map((fault) => fault.from)), margin = (to - from) / (faults.length ? 4 : 8);
    this.show(from - margin, to + margin);
  }

  showOperation(operation) {
    const from = operations.begin[operation], to = operations.unanswered[operation] ? from : operations.end[operation];
    const margin = 2 * Math.max(to - from, data.timed ? operations.blockOf(operation).tick : 4);
    this.choose(operation);
    this.show(from - margin, to + margin);
  }

  choose(operation) {
    this.chosen = operation;
    this.redraw();
  }

  // Highlights the operations that match every word of the filter by their text, their outcome, their node ("n2") or
  // their process. Case does not matter.
  async setFilter(filter) {
    byId("filter").value = this.filter = filter;
    const wanted = filter.toLowerCase().split(/\s+/).filter(Boolean);
    if (wanted.length) await operations.fetchWords(operations.blocks);
    if (filter !== this.filter) return;
    this.matches = wanted.length ? new Uint8Array(operations.count).fill(1) : null;
    for (const word of wanted) this.demand(word);
    this.matchCount = this.matches ? this.matches.reduce((sum, match) => sum + match, 0) : 0;
    this.redraw();
  }

  demand(word) {
    const [, letter, number] = /^([np])(\d+)$/.exec(word) || [], byKind = [];
    const column = letter === "n" ? operations.node : operations.process;
    const named = Number(Object.keys(data.names).find((process) => data.names[process].toLowerCase() === word) ||
      Object.keys(data.aliases).find((process) => `p${data.aliases[process]}` === word));
    const outcome = OUTCOMES.indexOf(word), mentions = (i) => operations.words(i).toLowerCase().includes(word);
    const has = (i) => {
      if (operations.process[i] === named) return true;
      if (letter) return column[i] === Number(number);
      if (outcome >= 0) return operations.outcome[i] === outcome;
      if (operations.more(i) || operations.markOf.has(i)) return mentions(i);
      const kind = operations.kind[i];
      return kind in byKind ? byKind[kind] : (byKind[kind] = mentions(i));
    };
    for (let i = 0; i < operations.count; i++) if (this.matches[i] && !has(i)) this.matches[i] = 0;
  }

  // Unpacks the text of these operations, and redraws once it is available.
  wantWords(some) {
    operations.fetchWords(Array.from(some, (i) => operations.blockOf(i))).then((news) => news && this.redraw());
  }

  // Schedules a redraw, at most one per frame.
  redraw() {
    byId("explorer").setAttribute("aria-busy", "true");
    this.frame = this.frame || requestAnimationFrame(() => this.draw());
  }

  draw() {
    this.frame = 0;
    this.width = byId("explorer").clientWidth;
    this.left = this.width < 700 ? 58 : 92;
    this.right = this.width - 18;
    this.plotWidth = Math.max(this.right - this.left, 1);
    this.visible = operations.between(this.from, this.to);
    for (const chart of this.charts) chart.draw();
    clearTimeout(this.saving); // browsers limit how often the URL may change
    this.saving = setTimeout(() => this.saveAddress(), this.address === undefined ? 0 : 120);
  }

  // Writes #from=4.7&to=5.9&operation=1207&filter=/a. Times are in seconds or events; `operation` is a history position.
  saveAddress() {
    const number = (time) => Number(data.timed ? (time / 1e9).toFixed(9) : time.toFixed(2));
    const parameters = new URLSearchParams({from: number(this.from), to: number(this.to)});
    if (this.chosen >= 0) parameters.set("operation", this.chosen + data.first);
    if (this.filter) parameters.set("filter", this.filter);
    this.address = `#${parameters}`;
    history.replaceState(null, "", this.address);
    if (!this.frame) byId("explorer").setAttribute("aria-busy", "false");
  }

  // Restores the view from the URL. Without a window, shows the selected operation, the violation, or the whole history.
  readAddress() {
    const parameters = new URLSearchParams(location.hash.slice(1)), unit = data.timed ? 1e9 : 1;
    const [from, to, position] = ["from", "to", "operation"].map((name) => parseFloat(parameters.get(name)));
    const operation = Math.floor(position - data.first);
    this.chosen = operation >= 0 && operation < operations.count ? operation : -1;
    this.setFilter(parameters.get("filter") || "");
    if (from < to && Number.isFinite((to - from) * unit)) this.show(from * unit, to * unit);
    else if (this.chosen >= 0) this.showOperation(this.chosen);
    else if (operations.marks.length || data.split) this.showViolation();
    else this.show(...this.whole);
  }
}

const view = new View();
