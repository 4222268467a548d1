// Unpacks the operations from their blocks (blocks.h): the numeric columns at once, and the text on demand.
// An operation is identified by its index in the columns.
/* global labelText, data, DecompressionStream, placeText */
/* exported OUTCOMES, INFO, operations */

const OUTCOMES = ["ok", "fail", "info"], INFO = 2;

async function inflate(base64) {
  const text = atob(base64), bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  const stream = new DecompressionStream("deflate"), writer = stream.writable.getWriter();
  const reader = stream.readable.getReader(), pieces = [];
  writer.write(bytes);
  writer.close();
  for (let piece; !(piece = await reader.read()).done;) pieces.push(piece.value);
  const whole = new Uint8Array(pieces.reduce((size, piece) => size + piece.length, 0));
  pieces.reduce((at, piece) => (whole.set(piece, at), at + piece.length), 0);
  return whole;
}

// Reads the column that starts at `at` into `numbers`, and returns the start of the next column.
function readColumn(bytes, at, numbers) {
  let further = at + numbers.length;
  for (let i = 0; i < numbers.length; i++) {
    let byte = bytes[at + i], number = byte & 0x7f;
    for (let weight = 0x80; byte & 0x80; weight *= 0x80) {
      byte = bytes[further++];
      number += (byte & 0x7f) * weight;
    }
    numbers[i] = number;
  }
  return further;
}

class Operations {
  async unpack() {
    this.blocks = data.blocks;
    this.count = 0;
    for (const block of this.blocks) {
      block.start = this.count;
      this.count += block.count;
    }
    for (const column of ["begin", "end", "process", "term"]) this[column] = new Float64Array(this.count);
    this.kind = new Uint16Array(this.count);
    this.node = new Int32Array(this.count);
    this.outcome = new Uint8Array(this.count);
    this.unanswered = new Uint8Array(this.count); // these operations extend to the end of the history
    this.found = new Uint32Array(this.count);
    this.last = 1;
    await Promise.all(this.blocks.map(async (block) => this.readBlock(block, await inflate(block.columns))));
    for (let i = this.unanswered.indexOf(1); i >= 0; i = this.unanswered.indexOf(1, i + 1))
      this.end[i] = this.blockOf(i).reach = this.last;
    // The highlighted operations, with the contradicted one first.
    this.marks = data.counterexample.map((mark) => this.locate(mark)).filter(Boolean);
    this.stuck = data.order && data.order.stuck && this.locate(data.order.stuck);
    this.markOf = new Map([this.stuck, ...this.marks].filter(Boolean).map((mark) => [mark.operation, mark]));
  }

  readBlock(block, bytes) {
    const part = (column) => column.subarray(block.start, block.start + block.count);
    const columns = [this.begin, this.end, this.process, this.kind, this.node, this.term].map(part);
    columns.reduce((at, column) => readColumn(bytes, at, column), 0);
    const {begin, end, process, kind, node, outcome, unanswered} = this, outcomes = data.kinds.map((one) => one[1]);
    let ticks = 0, reach = 0;
    for (let i = block.start; i < block.start + block.count; i++) {
      ticks += begin[i];
      unanswered[i] = end[i] === 0 ? 1 : 0;
      begin[i] = data.origin + ticks * block.tick;
      end[i] = data.origin + (ticks + Math.max(end[i] - 1, 0)) * block.tick;
      reach = Math.max(reach, end[i]);
      process[i] += block.process;
      node[i] -= 1;
      outcome[i] = outcomes[kind[i]];
    }
    block.reach = reach;
    block.columns = null;
    this.last = Math.max(this.last, reach);
  }

  locate(mark) {
    const operation = mark.position - data.first;
    return operation >= 0 && operation < this.count ? {...mark, operation} : null;
  }

  blockOf(operation) {
    return this.blocks[Math.floor(operation / this.blocks[0].count)];
  }

  // Returns the operations that overlap the time range, in invocation order. The result is valid until the next call.
  between(from, to) {
    const {begin, end, found} = this;
    let count = 0;
    for (const block of this.blocks) {
      if (block.reach < from || begin[block.start] > to) continue;
      for (let i = block.start, stop = i + block.count; i < stop; i++)
        if (end[i] >= from && begin[i] <= to) found[count++] = i;
    }
    return found.subarray(0, count);
  }

  // Unpacks the text of these blocks. Resolves to true if any of it was not unpacked before.
  async fetchWords(blocks) {
    const lacking = [...new Set(blocks)].filter((block) => block.lines && !block.words);
    for (const block of lacking) block.coming = block.coming || inflate(block.lines).then((all) => this.readWords(block, all));
    await Promise.all(lacking.map((block) => block.coming));
    return lacking.length > 0;
  }

  readWords(block, bytes) {
    let index = 0;
    block.words = new TextDecoder().decode(bytes).split("\n", block.count).map((line) => {
      const [step, commit, place, point, words] = line.split("\t");
      index += Number(step);
      return {index, commit: Number(commit), place: Number(place), point: Number(point), words};
    });
  }

  // Returns {index, commit, place, point, words}, or undefined if the page omits it or it is not unpacked yet.
  more(operation) {
    const block = this.blockOf(operation);
    return block.words && block.words[operation - block.start];
  }

  // Returns a text such as "[2] stat /a → ok file", or as much of it as is available.
  words(operation) {
    const mark = this.markOf.get(operation), known = mark || this.more(operation);
    const [name, outcome, code] = data.kinds[this.kind[operation]];
    const words = known ? known.words : `${name} … -> ${OUTCOMES[outcome]} ${code}`.trim();
    return (mark && mark.number ? `${labelText(mark.number)} ` : "") + words.replace(" -> ", " → ");
  }

  place(operation) {
    return placeText(this.node[operation], this.term[operation]);
  }
}

const operations = new Operations();
