// Cluster configuration.

import { PUBLISHED_PORTS, single } from "./arguments.js";
import { CONVERSIONS, type Settings } from "./options.js";

export type { Settings };

/** The key of the directory from which an explored cluster reads its faults. It is not public. */
export const EXPLORE_DIR = Symbol("KLAMM_EXPLORE_DIR");

/** The configuration of a cluster that may belong to a run of `explore`. */
export type RunSettings = Settings & { [EXPLORE_DIR]?: string };

/** Converts settings to command-line arguments. */
export function settingsOf(settings: Settings): string[] {
  const given: string[] = [];
  // klamm accepts or rejects an option that this package does not know.
  for (const [name, value] of Object.entries(settings)) {
    if (!Object.hasOwn(CONVERSIONS, name) && value !== undefined) {
      given.push(...single(name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`))(value));
    }
  }
  for (const [name, convert] of Object.entries(CONVERSIONS)) {
    const value = settings[name as keyof Settings];
    if (value !== undefined && value !== null) {
      given.push(...convert(value as never));
    }
  }
  const hasPorts = given.some((argument) => argument === PUBLISHED_PORTS || argument.split("=")[0] === "--port");
  const forKlamm = given.filter((argument) => argument !== PUBLISHED_PORTS);
  return hasPorts ? forKlamm : ["--port=0", ...forKlamm];
}
