/** The clients that a scenario's steps declare. */

import { line } from "./kdl";
import type { Run } from "./report";

export interface Client {
  name: string;
  /** The scenario keyword: `producer`, `consumer` or `share-consumer`. */
  role: string;
  /** The properties after the name, such as `acks=1`. */
  settings: string;
  /** The client's results in the selected step. */
  told: string[];
}

export function clients(run: Run, at: number): Client[] {
  const found: Client[] = [];
  for (const row of run.steps.slice(0, at + 1)) {
    if (row.kind !== "step") continue;
    const { word, args } = line(row.text);
    const [name] = args;
    if (name && ["producer", "consumer", "share-consumer"].includes(word)) {
      const settings = row.text.split(/\s+/).slice(2).join(" ");
      found.push({ name, role: word, settings, told: [] });
    }
  }
  const row = run.steps[at];
  for (const [index, result] of row?.client_results.entries() ?? []) {
    const client = found.find(({ name }) => row?.told[index]?.startsWith(`${name} `));
    client?.told.push(result);
  }
  return found;
}

/** The maximum number of external clients with their own box, and of ids listed in a shared box. */
const [PLACES, NAMED] = [5, 50];

/** The key of the box that external clients share. */
export const SHARED_BOX = "clients";

/**
 * The client id of klamm's internal clients, such as the one that creates a test's initial topics.
 */
export const INTERNAL_CLIENT = "klamm";

/**
 * Returns the boxes for clients that no step declared. They appear in every step to keep the layout
 * stable.
 */
export function externalClients(run: Run, made: Client[]): { place: string; name: string; ids: string }[] {
  const ids = (run.clients ?? []).filter((id) => id !== INTERNAL_CLIENT && !made.some(({ name }) => name === id));
  if (ids.length > PLACES) {
    const named = ids.slice(0, NAMED).map((id) => id || "(no client id)");
    if (ids.length > NAMED) named.push("…");
    return [{ place: SHARED_BOX, name: `${ids.length} clients`, ids: named.join(", ") }];
  }
  return ids.map((id) => ({ place: `client ${id}`, name: clientName(id), ids: "" }));
}

export const clientName = (id: string): string =>
  id === INTERNAL_CLIENT ? INTERNAL_CLIENT : id ? `client ${id}` : "unnamed client";

/**
 * Returns the first of a, b … z, a1 … that is not in the scenario. A producer can send each name
 * only once.
 */
export function freshRecord(text: string): string {
  const words = new Set(text.match(/[\w-]+/g));
  for (let n = 0; ; n += 1) {
    const name = String.fromCharCode(97 + (n % 26)) + (n < 26 ? "" : Math.floor(n / 26));
    if (!words.has(name)) return name;
  }
}
