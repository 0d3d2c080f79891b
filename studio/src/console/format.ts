/** Formats numbers and times for display. */

import type { Lag } from "./api";

const BYTE_UNITS = ["B", "KiB", "MiB", "GiB"];

/** Formats an integer, or a dash if it is unknown. */
export function count(value: number | null | undefined): string {
  return value === null || value === undefined ? "–" : value.toLocaleString("en");
}

export function plural(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

/** Formats a lag with its upper bound if that is higher, or as a range if the lag is unknown. */
export function lagRange({ remaining, known_remaining: known = 0, max_remaining: most }: Lag): string {
  if (remaining !== null) {
    return most !== null && most > remaining ? `${count(remaining)} (up to ${count(most)})` : count(remaining);
  }
  if (most === null || most === known) return known ? `at least ${count(known)}` : count(null);
  return known ? `${count(known)} to ${count(most)}` : `up to ${count(most)}`;
}

/** Rounds a measurement, with one decimal place if it is small. */
export function rounded(value: number): string {
  return value.toLocaleString("en", { maximumFractionDigits: value < 100 ? 1 : 0 });
}

/** Returns the number and the unit of a size in bytes. */
export function byteSize(bytes: number): [string, string] {
  const power = Math.min(BYTE_UNITS.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return [rounded(bytes / 1024 ** power), BYTE_UNITS[power] ?? ""];
}

/** Formats a record's timestamp in the local time zone. */
export function localTime(ms: number): string {
  if (ms < 0) return "none";
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  // A producer can set a timestamp that is beyond the range of dates.
  return Number.isNaN(local.getTime()) ? String(ms) : local.toISOString().replace("T", " ").slice(0, -1);
}
