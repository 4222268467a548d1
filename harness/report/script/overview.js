// The fixed header: an overview of the whole history with the current window, and the window's time axis.
/* global byId, clamp, countText, data, durationText, faultColour, operations, Painter, ticks, timeText, view, violationTime */
/* exported overview, axis */

const OVERVIEW_HEIGHT = 34, OVERVIEW_BINS = 300, MARK_REACH = 8; // a click within this many pixels hits the violation

const overview = {
  x(time) {
    const [first, last] = view.whole;
    return view.left + view.plotWidth * Math.min(Math.max((time - first) / (last - first), 0), 1);
  },

  timeAt(x) {
    const [first, last] = view.whole;
    return first + (x - view.left) / view.plotWidth * (last - first);
  },

  isViolation(x) {
    return operations.marks.length > 0 && Math.abs(x - this.x(violationTime())) < MARK_REACH;
  },

  click(time) {
    if (this.isViolation(this.x(time))) view.showViolation();
    else view.pan(time - view.from - view.span / 2);
  },

  probe(x) {
    return this.isViolation(x) && {title: `violation at ${timeText(violationTime(), 1e6)}`, lines: ["Click to go there."]};
  },

  // Returns the number of successful operations in each bin, as a fraction of the largest.
  measure() {
    const [first, last] = view.whole, bins = new Float64Array(OVERVIEW_BINS), {end, outcome} = operations;
    const scale = OVERVIEW_BINS / (last - first);
    for (let i = 0; i < operations.count; i++) if (outcome[i] === 0) bins[Math.floor((end[i] - first) * scale)]++;
    const most = Math.max(1, ...bins);
    return bins.map((count) => count / most);
  },

  draw() {
    const painter = Painter.of(byId("overview"), OVERVIEW_HEIGHT), step = view.plotWidth / OVERVIEW_BINS;
    const floor = OVERVIEW_HEIGHT - 6, edge = (bin) => Math.round(view.left + bin * step);
    this.shares = this.shares || this.measure();
    painter.caption("all", OVERVIEW_HEIGHT / 2);
    painter.fill("line", view.left, 0, view.plotWidth, OVERVIEW_HEIGHT, .45);
    this.shares.forEach((share, i) => painter.fill("ok", edge(i), floor, edge(i + 1) - edge(i), -share * (floor - 4), .4));
    for (const fault of data.faults)
      painter.fill(faultColour(fault), this.x(fault.from), floor + 1, Math.max(this.x(fault.to) - this.x(fault.from), 1), 4);
    const left = this.x(view.from);
    painter.bar("text", [left, Math.max(this.x(view.to) - left, 3)], 0, OVERVIEW_HEIGHT, {alpha: .06});
    if (operations.stuck) painter.fill("bad", this.x(data.order.until) - .5, 0, 1, OVERVIEW_HEIGHT);
    if (operations.marks.length) {
      painter.fill("bad", this.x(violationTime()) - 1, 0, 2, OVERVIEW_HEIGHT);
      painter.dot("bad", this.x(violationTime()), 5, 5);
    }
  },
};

// Describes the window, without the margins around the history. The duration is computed from the rounded ends.
function windowText() {
  const [from, to] = [view.from, view.to].map((time) => clamp(time, data.origin, operations.last));
  if (!data.timed) {
    const first = Math.ceil(from), last = Math.floor(to);
    return `${timeText(first)} to ${timeText(last)} · ${durationText(last - first + 1)}`;
  }
  const step = Math.min(10 ** Math.floor(Math.log10(Math.max((to - from) / 100, 1))), 1e9);
  const [first, last] = [from, to].map((time) => Math.round(time / step) * step);
  return `${timeText(first, step)} to ${timeText(last, step)} · ${durationText(last - first)}`;
}

function matchText() {
  if (!view.matches) return "";
  if (!view.matchCount) return "No operation matches.";
  const here = view.visible.reduce((sum, i) => sum + view.matches[i], 0);
  return `${countText(here)} of ${countText(view.matchCount)} matches in this window`;
}

const axis = {
  pans: true,

  draw() {
    const painter = Painter.of(byId("axis"), 24), {step, times} = ticks();
    const violation = operations.marks.length ? view.x(violationTime()) : -Infinity;
    const marked = violation >= view.left && violation <= view.right;
    const label = marked && `violation, ${timeText(violationTime(), Math.min(step, 1e6))}`;
    const flag = Math.min(Math.max(violation, 80), view.width - 80);
    for (const time of times) {
      const x = view.x(time);
      painter.fill("edge", Math.round(x), 19, 1, 5);
      if (time >= 0 && x < view.width - 36 && !(marked && Math.abs(x - flag) < 115))
        painter.text(timeText(time, step), x, 11, {name: "dim", align: "center"});
    }
    painter.fill("edge", view.left, 23, view.plotWidth, 1);
    if (marked) {
      painter.text(label, flag, 10, {name: "bad", align: "center", bold: true});
      painter.fill("bad", violation - .75, 17, 1.5, 7);
    }
    byId("window").textContent = `${windowText()} · ${countText(view.visible.length, "operation")}`;
    byId("matches").textContent = matchText();
  },
};
