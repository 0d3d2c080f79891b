/** The clients that a scenario's steps declare. */

import { line } from "./kdl";
import type { ClientOutcome, Run, TimelineEntry } from "./report";

export interface Client {
  name: string;
  /** The scenario keyword: `producer`, `consumer` or `share-consumer`. */
  role: string;
  /** The properties after the name, such as `acks=1`. */
  settings: string;
  /** The client's results in the selected step. */
  results: string[];
}

export function clients(run: Run, at: number): Client[] {
  const found: Client[] = [];
  for (const entry of run.steps.slice(0, at + 1)) {
    if (entry.kind !== "step") continue;
    const { keyword, args } = line(entry.text);
    const [name] = args;
    if (name && ["producer", "consumer", "share-consumer"].includes(keyword)) {
      const settings = entry.text.split(/\s+/).slice(2).join(" ");
      found.push({ name, role: keyword, settings, results: [] });
    }
  }
  // Results stay visible while time passes after the step that caused them.
  const first = run.steps[at]?.text.startsWith("advance ") ? Math.max(0, at - 1) : at;
  for (const entry of run.steps.slice(first, at + 1)) {
    for (const { name, results } of found) {
      results.push(...outcomesOf(entry, name).flatMap(({ index }) => entry.client_results[index] ?? []));
    }
  }
  return found;
}

/** Returns a client's results in one step, without the totals of its background load. */
export const outcomesOf = ({ client_outcomes }: TimelineEntry, name: string): ClientOutcome[] =>
  client_outcomes.filter(({ client, operation }) => client === name && operation !== "load");

/** The maximum number of external clients with their own box, and of ids listed in a shared box. */
const [MAX_BOXES, MAX_LISTED_IDS] = [5, 50];

/** The key of the box that external clients share. */
export const SHARED_BOX = "clients";

/**
 * The client id of klamm's internal clients, such as the one that creates a test's initial topics.
 */
export const INTERNAL_CLIENT = "klamm";

/** Returns the ids of the clients that no step declared. */
export function externalIds(run: Run, declared: Client[]): string[] {
  return (run.clients ?? []).filter((id) => id !== INTERNAL_CLIENT && !declared.some(({ name }) => name === id));
}

/**
 * Returns the boxes for clients that no step declared. They appear in every step to keep the layout
 * stable.
 */
export function externalClients(run: Run, declared: Client[]): { place: string; name: string; ids: string }[] {
  const ids = externalIds(run, declared);
  if (ids.length > MAX_BOXES) {
    const named = ids.slice(0, MAX_LISTED_IDS).map((id) => id || "(no client id)");
    if (ids.length > MAX_LISTED_IDS) named.push("…");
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
  const tokens = new Set(text.match(/[\w-]+/g));
  for (let n = 0; ; n += 1) {
    const name = String.fromCharCode(97 + (n % 26)) + (n < 26 ? "" : Math.floor(n / 26));
    if (!tokens.has(name)) return name;
  }
}
