// The main diagram. It has rows for the faults, for each node (its terms as primary, its faults and its responses), for
// the longest order, and for the counterexample's operations, each linked to the node that responded.
/* global labelText, byId, countText, data, faultColour, INFO, operations, OUTCOMES, Painter, periodText, timeText, view */
/* exported scene */

const ROW = 22, NODE_ROWS_MAX = 15, FAULT_ROWS_MAX = 8, MARK_ROWS_MAX = 10;

// Returns the nodes to draw. If there are too many, the most relevant ones are kept.
function listNodes() {
  const nodes = new Set(operations.marks.map((mark) => operations.node[mark.operation]));
  for (const leadership of data.leaderships) nodes.add(leadership.node);
  for (let node = 1; node <= Math.min(data.nodes, NODE_ROWS_MAX); node++) nodes.add(node);
  for (const fault of data.faults) for (const [node] of fault.hits) nodes.add(node);
  for (let i = 0, last = -1; i < operations.count; i++) if (operations.node[i] !== last) nodes.add(last = operations.node[i]);
  nodes.delete(-1);
  return [...nodes].slice(0, NODE_ROWS_MAX).sort((a, b) => a - b);
}

// Distributes periods over at most `most` rows, without overlaps if possible.
function stack(periods, most) {
  const rows = [];
  for (const period of periods) {
    const row = rows.find((one) => one[one.length - 1].to <= period.from) || rows[most - 1];
    if (row) row.push(period);
    else rows.push([period]);
  }
  return rows;
}

// Returns the first leadership interval of another node of its group, in the same or a later term, that began before
// this one ended.
function successorOf(leadership) {
  const overlapping = data.leaderships.filter((other) => other.node !== leadership.node && other.from < leadership.to &&
    other.group === leadership.group && !other.unrelated &&
    (other.term > leadership.term || (other.term === leadership.term && other.from >= leadership.from)));
  return overlapping.sort((a, b) => a.from - b.from)[0];
}

const scene = {
  // Each row is {height, draw(painter, y)}.
  prepare() {
    const marks = operations.marks.slice(0, MARK_ROWS_MAX).sort((a, b) => a.number - b.number);
    if (operations.stuck && !marks.some((mark) => mark.operation === operations.stuck.operation))
      marks.unshift(operations.stuck);
    for (const leadership of data.leaderships) leadership.successor = successorOf(leadership);
    this.nodes = listNodes();
    this.nodeY = new Map();
    const row = (draw) => ({height: ROW, draw});
    this.rows = [
      ...stack(data.faults, FAULT_ROWS_MAX).map((faults, i) => row((painter, y) => this.drawFaults(painter, y, faults, i))),
      ...data.availability.length ? [row((painter, y) => this.drawAvailability(painter, y))] : [],
      ...this.nodes.map((node) => this.nodeRow(node)),
      ...data.split ? [row((painter, y) => this.drawSplit(painter, y))] : [],
      ...data.order ? [row((painter, y) => this.drawOrder(painter, y))] : [],
      ...marks.map((mark) => row((painter, y) => this.drawMark(painter, y, mark))),
    ];
  },

  nodeRow(node) {
    const leaderships = data.leaderships.filter((leadership) => leadership.node === node);
    const hits = data.faults.flatMap((fault) =>
      fault.hits.filter((hit) => hit[0] === node).map((hit) => ({...fault, effect: hit[1]})));
    const hitRows = stack(hits, 3), height = ROW + 17 * hitRows.length + 8;
    const contradicted = operations.marks.length > 0 && operations.node[operations.marks[0].operation] === node;
    return {height, draw: (painter, y) => {
      this.nodeY.set(node, y + 12);
      painter.fill("line", 0, y, view.right, 1);
      painter.caption(`n${node}`, y + 12, {name: contradicted ? "bad" : "text", bold: true});
      painter.inPlot(() => {
        for (const leadership of leaderships) this.drawLeadership(painter, y + 3, leadership);
        this.drawAnswers(painter, y + ROW, node);
        hitRows.forEach((some, i) => some.forEach((hit) => this.period(painter, faultColour(hit), hit, y + ROW + 6 + 17 * i, 15,
          hit.effect ? `${hit.effect}: ${hit.name}` : hit.name, {edge: 0, alpha: .3})));
      });
    }};
  },

  // Draws a period as a bar with a tooltip.
  period(painter, name, period, y, height, label, {lines = [], ...style} = {}) {
    const extent = painter.extent(period.from, period.to);
    if (!extent) return;
    painter.bar(name, extent, y, height, {label, ...style});
    this.spots.push({extent, y, height, found: {title: label, lines: [periodText(period), ...lines]}});
  },

  drawLeadership(painter, y, {from, to, node, term, group, successor}) {
    const ofTerm = (number) => number ? ` of term ${number}` : "";
    const ofGroup = group ? ` of ${group}` : "";
    const deposed = successor ? Math.max(successor.from, from) : to;
    this.period(painter, "good", {from, to: deposed}, y, 18, `n${node} primary${ofGroup}` + (term ? `, term ${term}` : ""));
    if (successor)
      this.period(painter, "bad", {from: deposed, to}, y, 18, `n${node} still primary${ofGroup}${ofTerm(term)}`,
        {dash: [4, 3], lines: [`n${successor.node} is primary${ofTerm(successor.term)} by then.`]});
  },

  // Returns, for each node, one value per pixel column: 1 if any response there was ok, 2 if all failed, 0 if there was none.
  findAnswers() {
    const answers = new Map(this.nodes.map((node) => [node, new Uint8Array(view.width)]));
    const {node, end, outcome} = operations, {visible, from, left} = view, scale = view.plotWidth / view.span;
    let pixels, last = -1;
    for (let at = 0; at < visible.length; at++) {
      const i = visible[at], x = Math.floor(left + (end[i] - from) * scale);
      if (node[i] !== last) pixels = answers.get(last = node[i]);
      if (pixels && outcome[i] !== INFO && x < pixels.length && pixels[x] !== 1) pixels[x] = 1 + outcome[i];
    }
    return answers;
  },

  drawAnswers(painter, y, node) {
    this.answers.get(node).forEach((best, x) => best && painter.fill(OUTCOMES[best - 1], x, y, 1, 4));
    const found = {title: `responses from n${node}`, lines: ["Blue where any succeeded, amber where all failed."]};
    this.spots.push({extent: [view.left, view.plotWidth], y, height: 4, found});
  },

  drawFaults(painter, y, faults, row) {
    if (row === 0) painter.caption("faults", y + ROW / 2);
    painter.inPlot(() => faults.forEach((fault) =>
      this.period(painter, faultColour(fault), fault, y + 2, 18, `${fault.name} ${fault.targets}`, {alpha: .3})));
  },

  drawAvailability(painter, y) {
    const looks = {"fault-free": ["good", "fault-free period"], stall: ["other", "this machine stalled"],
      broken: ["bad", "bound exceeded"]};
    const [whole] = data.availability;
    painter.caption("no faults", y + ROW / 2);
    this.spots.push({extent: [0, view.width], y, height: ROW, found: {title: "availability without faults",
      lines: ["The period in which latency and errors are compared with their bounds.", whole.text]}});
    if (!data.availability.some((one) => painter.extent(one.from, one.to)))
      painter.text(`the fault-free period is outside this window: ${periodText(whole)}`,
        view.left + 4, y + ROW / 2, {name: "dim", room: view.plotWidth - 8, backed: true});
    painter.inPlot(() => data.availability.forEach((one) => this.period(painter, looks[one.what][0], one, y + 2, 18,
      looks[one.what][1], {lines: [one.text], edge: 0, alpha: one.what === "fault-free" ? .15 : .5})));
  },

  // The label goes next to a bar that is too short for it, because a split brain can last a few milliseconds.
  drawSplit(painter, y) {
    const {from, to, nodes} = data.split, extent = painter.extent(from, to, 3);
    const label = `split brain: n${nodes[0]} and n${nodes[1]}`, font = {name: "bad", bold: true, backed: true};
    painter.fill("line", 0, y, view.right, 1);
    painter.caption("both", y + ROW / 2, {name: "bad"});
    if (!extent) return;
    painter.inPlot(() => painter.bar("bad", extent, y + 3, 17, {alpha: .3}));
    this.spots.push({extent, y, height: ROW, found: {title: label, lines: [periodText(data.split)]}});
    this.labelBar(label, extent, y + ROW / 2, font);
  },

  // Puts a label where there is most space: inside its bar, before it, or after it.
  labelBar(words, [x, width], middle, font) {
    const [room, at, align] = [[width - 10, Math.max(x, view.left) + 5, "left"], [x - view.left - 8, x - 7, "right"],
      [view.right - x - width - 8, x + width + 7, "left"]].sort((a, b) => b[0] - a[0])[0];
    this.labels.push([words, at, middle, {...font, room, align, backed: room !== width - 10}]);
  },

  drawOrder(painter, y) {
    const {count, until = Infinity} = data.order;
    const label = `${until === Infinity ? "one order" : "the longest order"}: ${countText(count, "operation")}`;
    painter.fill("line", 0, y, view.right, 1);
    painter.caption("order", y + ROW / 2);
    painter.inPlot(() => {
      this.period(painter, "good", {from: data.origin, to: until}, y + 3, 17, label, {edge: 0, alpha: .15});
      if (!operations.stuck) return;
      this.period(painter, "bad", {from: until, to: Infinity}, y + 3, 17, `no order from ${timeText(until, 1e6)} on`,
        {edge: 0, alpha: .15});
    });
  },

  drawMark(painter, y, mark) {
    const i = mark.operation, bad = mark === operations.marks[0] || !mark.number, name = bad ? "bad" : "ok";
    const open = operations.outcome[i] === INFO, middle = y + ROW / 2, place = operations.place(i);
    const extent = painter.extent(operations.begin[i], open ? Infinity : operations.end[i], 5);
    const words = operations.words(i).replace(/^\[\d+\] /, "") + (place && ` (${place})`);
    const font = {name: bad ? "bad" : "text", mono: true, backed: true};
    painter.caption(mark.number ? labelText(mark.number) : "first", middle, {name: font.name, bold: true});
    this.spots.push({extent: [0, view.width], y, height: ROW, found: {operation: i}});
    if (!extent) {
      const earlier = operations.begin[i] < view.from;
      this.labels.push([earlier ? `← ${words}` : `→ ${words}`, earlier ? view.left + 4 : view.right - 4, middle,
        {...font, name: "dim", align: earlier ? "left" : "right", room: view.plotWidth - 8}]);
      return;
    }
    const [x, width] = extent, nodeY = this.nodeY.get(operations.node[i]);
    painter.inPlot(() => {
      painter.bar(name, extent, y + 3, 16, {alpha: open ? .1 : width > 30 ? .25 : 1, dash: open ? [4, 3] : []});
      if (nodeY === undefined || open) return;
      painter.line(name, [[x, y + 3], [x + width / 2, nodeY + 10], [x + width, y + 3]], {width: 1.25});
      painter.dot(name, x + width / 2, nodeY + 10, 4);
    });
    this.labelBar(words, extent, middle, font);
  },

  draw() {
    const painter = Painter.of(byId("scene"), this.rows.reduce((height, row) => height + row.height, 2));
    Object.assign(this, {spots: [], labels: [], answers: this.findAnswers()});
    painter.inPlot(() => {
      painter.backdrop();
      painter.violation();
    });
    this.rows.reduce((y, row) => (row.draw(painter, y), y + row.height), 2);
    for (const label of this.labels) painter.text(...label);
  },

  probe(x, y) {
    const spot = this.spots.filter(({extent: [left, width], ...box}) =>
      x >= left - 2 && x <= left + width + 2 && y >= box.y && y <= box.y + box.height).pop();
    return spot && spot.found;
  },
};
