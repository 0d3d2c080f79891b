/** Minimal parsing of the scenario language: the tokens of a line, and block nesting. */

export interface Line {
  keyword: string;
  args: string[];
  props: Map<string, string>;
}

const TOKEN = /(?:([\w.-]+)=)?("(?:[^"\\]|\\.)*"|[^\s"{};]+)/g;

export function line(text: string): Line {
  const [first, ...rest] = text.matchAll(TOKEN);
  const read: Line = { keyword: plain(first?.[2]), args: [], props: new Map() };
  for (const [, name, value] of rest) {
    if (name) read.props.set(name, plain(value));
    else read.args.push(plain(value));
  }
  return read;
}

function plain(value = ""): string {
  return value.startsWith('"') ? value.slice(1, -1).replace(/\\(.)/g, "$1") : value;
}

/** Matches a note, a comment, a quoted string or a brace. */
const PIECE = /"""[\s\S]*?"""|"(?:[^"\\]|\\.)*"|\/\/.*|\/\*[\s\S]*?\*\/|[{}]/g;

/** Splits a line into its code and its trailing `//` comment, which may be empty. */
export function splitComment(text: string): [string, string] {
  const comment = [...text.matchAll(PIECE)].find(([piece]) => piece.startsWith("//"));
  const code = text.slice(0, comment?.index).trimEnd();
  return [code, text.slice(code.length)];
}

/** Returns the number of unclosed blocks at the end of `text`. */
export function openBlocks(text: string): number {
  let depth = 0;
  for (const [piece] of text.matchAll(PIECE)) {
    if (piece === "{") depth += 1;
    if (piece === "}") depth -= 1;
  }
  return Math.max(0, depth);
}
