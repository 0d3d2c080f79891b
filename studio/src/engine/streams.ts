/**
 * Splits a WebAssembly module into streams: one for opcodes, one for local indices, and so on.
 * Grouping similar bytes makes the compressed module 10% smaller. Splitting and joining use the
 * same traversal.
 */

/** The stream that a byte belongs to. */
enum Stream {
  Other,
  Instruction,
  Local,
  /** The index of a called function. */
  Function,
  Global,
  Branch,
  /** An alignment hint, which engines may ignore. It is omitted. */
  Alignment,
  /** The offset of a load. */
  LoadOffset,
  /** The offset of a store. */
  StoreOffset,
  Constant,
  /** A 64-bit constant. */
  Long,
  /** The size of a function body. */
  Size,
}

const STREAMS = 12;

/** The size in bytes of the header, which holds the stream lengths. */
const HEADER_SIZE = 4 * STREAMS;

/** Returns the module with all alignment hints set to zero, which does not change its behavior. */
export function unaligned(module: Uint8Array): Uint8Array {
  const plain = new Uint8Array(module);
  let at = 0;
  const take = (stream: Stream) => {
    if (stream === Stream.Alignment) plain[at] = 0;
    return plain[at++] ?? 0;
  };
  walk({ take, at: () => at, begin: () => {} }, module.length);
  return plain;
}

/** Splits a module returned by `unaligned` into streams. */
export function splitStreams(module: Uint8Array): Uint8Array {
  const lengths = new Uint32Array(STREAMS);
  const go = (place: (stream: Stream, byte: number) => void) => {
    const locals = new MoveToFront();
    let at = 0;
    const take = (stream: Stream) => {
      const byte = module[at++] ?? 0;
      place(stream, stream === Stream.Local ? locals.indexOf(byte) : byte);
      return byte;
    };
    walk({ take, at: () => at, begin: () => locals.reset() }, module.length);
  };
  go((stream) => count(lengths, stream));
  const streams = new Uint8Array(HEADER_SIZE + module.length - (lengths[Stream.Alignment] ?? 0));
  streams.set(new Uint8Array(lengths.buffer));
  const places = starts(lengths);
  go((stream, byte) => {
    if (stream !== Stream.Alignment) streams[count(places, stream)] = byte;
  });
  return streams;
}

export function joinStreams(streams: Uint8Array): Uint8Array<ArrayBuffer> {
  const lengths = new Uint32Array(streams.slice(0, HEADER_SIZE).buffer);
  const places = starts(lengths);
  const module = new Uint8Array(lengths.reduce((one, other) => one + other));
  const locals = new MoveToFront();
  let at = 0;
  const take = (stream: Stream) => {
    let byte = stream === Stream.Alignment ? 0 : (streams[count(places, stream)] ?? 0);
    if (stream === Stream.Local) byte = locals.at(byte);
    module[at++] = byte;
    return byte;
  };
  walk({ take, at: () => at, begin: () => locals.reset() }, module.length);
  return module;
}

const BYTES = Uint8Array.from({ length: 256 }, (_, byte) => byte);

/**
 * A move-to-front table. Functions often have the same access patterns with different local
 * indices.
 */
class MoveToFront {
  readonly #bytes = BYTES.slice();

  reset(): void {
    this.#bytes.set(BYTES);
  }

  indexOf(byte: number): number {
    const place = this.#bytes.indexOf(byte);
    this.at(place);
    return place;
  }

  at(place: number): number {
    const bytes = this.#bytes;
    const byte = bytes[place] ?? 0;
    // Most positions are small, and for those a loop is faster than `copyWithin`.
    for (let at = place; at > 0; at -= 1) bytes[at] = bytes[at - 1] ?? 0;
    bytes[0] = byte;
    return byte;
  }
}

/** Returns the start offset of each stream. */
function starts(lengths: Uint32Array): Uint32Array {
  let next = HEADER_SIZE;
  return lengths.map((length, stream) => {
    const start = next;
    if (stream !== Stream.Alignment) next += length;
    return start;
  });
}

/** Increments a stream's counter and returns its previous value. */
function count(numbers: Uint32Array, stream: Stream): number {
  const before = numbers[stream] ?? 0;
  numbers[stream] = before + 1;
  return before;
}

interface Cursor {
  /** Returns the next byte, which belongs to `stream`. */
  take(stream: Stream): number;
  /** Returns the number of bytes consumed. */
  at(): number;
  /** Called at the start of each function. */
  begin(): void;
}

/** Opcodes whose immediate is one table, memory, type or function index. */
const NAMING = [0x25, 0x26, 0x3f, 0x40, 0xd0, 0xd2];

/** Traverses a module of `length` bytes. */
function walk({ take, at, begin }: Cursor, length: number): void {
  const bytes = (stream: Stream, count: number) => {
    for (let left = count; left > 0; left -= 1) take(stream);
  };
  const number = (stream: Stream) => {
    let value = 0;
    for (let unit = 1; ; unit *= 128) {
      const byte = take(stream);
      value += (byte & 127) * unit;
      if (byte < 128) return value;
    }
  };
  const numbers = (stream: Stream, count: number) => {
    for (let left = count; left > 0; left -= 1) number(stream);
  };
  const memory = (offset: Stream) => {
    number(Stream.Alignment);
    number(offset);
  };
  /** Consumes the immediates of a vector instruction. */
  const vector = (code: number) => {
    if (code <= 11 || (code >= 84 && code <= 93)) memory(Stream.LoadOffset);
    if (code === 12 || code === 13) bytes(Stream.Constant, 16);
    if ((code >= 21 && code <= 34) || (code >= 84 && code <= 91)) bytes(Stream.Other, 1);
  };
  const instruction = () => {
    const code = take(Stream.Instruction);
    // Numeric instructions have no immediates.
    if (code >= 0x45 && code <= 0xc4) return;
    if (code >= 0x20 && code <= 0x22) number(Stream.Local);
    else if (code >= 0x28 && code <= 0x3e) memory(code < 0x36 ? Stream.LoadOffset : Stream.StoreOffset);
    else if (code === 0x41) number(Stream.Constant);
    else if (code === 0x42) number(Stream.Long);
    else if (code === 0x43 || code === 0x44) bytes(Stream.Constant, code === 0x43 ? 4 : 8);
    else if (code === 0x0c || code === 0x0d) number(Stream.Branch);
    else if (code === 0x0e) numbers(Stream.Branch, number(Stream.Branch) + 1);
    else if (code === 0x10) number(Stream.Function);
    else if (code === 0x23 || code === 0x24) number(Stream.Global);
    else if (code === 0x11) numbers(Stream.Global, 2);
    else if ((code >= 0x02 && code <= 0x04) || NAMING.includes(code)) number(Stream.Other);
    else if (code === 0x1c) numbers(Stream.Other, number(Stream.Other));
    else if (code === 0xfc) {
      // Copy and init instructions take two indices; fill and drop take one.
      const more = number(Stream.Instruction);
      if (more >= 8) numbers(Stream.Other, [8, 10, 12, 14].includes(more) ? 2 : 1);
    } else if (code === 0xfd) vector(number(Stream.Instruction));
    else if (code > 0xc4 || (code > 0x11 && code < 0x1a)) throw new Error(`unknown WebAssembly opcode ${code}`);
  };
  bytes(Stream.Other, 8);
  while (at() < length) {
    const section = take(Stream.Other);
    const size = number(Stream.Other);
    if (section !== 10) {
      bytes(Stream.Other, size);
      continue;
    }
    for (let functions = number(Stream.Other); functions > 0; functions -= 1) {
      const size = number(Stream.Size);
      const end = at() + size;
      begin();
      // The local declarations, as pairs of count and type.
      numbers(Stream.Other, 2 * number(Stream.Other));
      while (at() < end) instruction();
    }
  }
}
