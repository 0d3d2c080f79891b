// A scenario line as structured values, so that strings need no quoting.

export type Scalar = boolean | number | string;
/** A duration with a unit, such as `"10s"` or `"250ms"`. */
export type Time = `${number}${"ns" | "us" | "ms" | "s" | "m" | "h" | "d"}`;
/** Node ids: one, several, or `"none"`. */
export type Nodes = number | string | readonly number[];
/** A node ID, or a keyword such as `"clients"`. */
export type Peer = number | string;
/** One or several. */
export type Many<T> = T | readonly T[];

const UNITS = { ns: 1e-6, us: 1e-3, ms: 1, s: 1e3, m: 60e3, h: 3600e3, d: 86400e3 };

/** Converts a duration to milliseconds. */
export function milliseconds(time: string): number {
  const [, count, unit] = /^\s*(\d+(?:\.\d+)?)(ns|us|ms|s|m|h|d)\s*$/.exec(time) ?? [];
  if (unit === undefined) {
    throw new TypeError(`expected a duration with a unit, such as 10s or 250ms, but got ${JSON.stringify(time)}`);
  }
  return Number(count) * UNITS[unit as keyof typeof UNITS];
}

/** A scenario line: its keyword, arguments, properties and nested block. */
export class Line {
  private constructor(
    readonly keyword: string,
    readonly args: readonly Scalar[],
    readonly props: Readonly<Record<string, Scalar>>,
    readonly block: readonly Line[],
  ) {}

  /**
   * Builds a line from a method's arguments: scalars, an object of properties, and nested lines.
   */
  static of(keyword: string, given: readonly unknown[]): Line {
    const args: Scalar[] = [];
    const props: Record<string, Scalar> = {};
    const block: Line[] = [];
    for (const value of given.flat()) {
      if (value instanceof Line) {
        block.push(value);
      } else if (typeof value === "object" && value !== null && !Array.isArray(value)) {
        Object.assign(props, properties(value));
      } else if (value !== undefined) {
        args.push(scalar(value));
      }
    }
    return new Line(keyword, args, props, block);
  }
}

function properties(options: object): Record<string, Scalar> {
  const props: Record<string, Scalar> = {};
  for (const [name, value] of Object.entries(options)) {
    if (name === "config" && typeof value === "object") {
      Object.assign(props, value);
    } else if (value !== undefined) {
      props[name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)] = scalar(value);
    }
  }
  return props;
}

/** Converts a value to scenario syntax. A list of node IDs becomes one string. */
function scalar(value: unknown): Scalar {
  return Array.isArray(value) ? value.join(",") || "none" : (value as Scalar);
}
