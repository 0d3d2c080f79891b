// Converts the values of cluster options to the arguments of `klamm serve`.

import type { Scalar } from "./line.js";

type Conversion<Value> = (value: Value) => string[];

/** Stands for the absence of `--port=0`. It is not passed to klamm. */
export const PUBLISHED_PORTS = "--published-ports";

/** Returns the conversion to an option without a value. */
export function flag(name: string): Conversion<boolean> {
  return (isSet) => (isSet ? [`--${name}`] : []);
}

/** Returns the conversion to an option with a value. */
export function single(name: string): Conversion<Scalar> {
  return (value) => [`--${name}=${value}`];
}

/** Returns the conversion to one option with all values. */
export function joined(name: string): Conversion<Scalar[]> {
  return (values) => [`--${name}=${values.join(",")}`];
}

/** Returns the conversion to an option for each value. */
export function repeated(name: string): Conversion<string[]> {
  return (values) => values.map((value) => `--${name}=${value}`);
}

/** Returns the conversion to an option for each key. */
export function pairs(name: string, separator: string): Conversion<Record<string, Scalar>> {
  return (values) => Object.entries(values).map(([key, value]) => `--${name}=${key}${separator}${value}`);
}

/** Returns complete arguments unchanged. */
export function verbatim(values: string[]): string[] {
  return values;
}
