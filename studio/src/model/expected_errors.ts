/**
 * Adds expected errors to a scenario. A scenario must declare the errors it expects and the faults
 * that may not fire. Interactive users declare neither, so both are filled in from the results.
 */

import { splitComment } from "./kdl";
import type { Reports, Run } from "./report";

/** Runs a scenario and annotates it with the observed errors. Throws on any other failure. */
export async function runWithExpectedErrors(
  text: string,
  index: number,
  play: (text: string) => Promise<Reports>,
): Promise<{ text: string; reports: Reports }> {
  let reports = await play(text);
  // Each iteration adds an annotation, so the loop terminates.
  for (let annotated = withExpectedErrors(text, reports.runs[index]); annotated && annotated !== text;) {
    text = annotated;
    reports = await play(text);
    annotated = withExpectedErrors(text, reports.runs[index]);
  }
  const failure = reports.runs[index]?.steps.at(-1)?.failures[0];
  if (failure) throw new Error(`${failure.what}: expected ${failure.expected}, got ${failure.actual}`);
  return { text, reports };
}

/** Returns the annotated scenario, or null if the run passed or failed for another reason. */
export function withExpectedErrors(text: string, run: Run | undefined): string | null {
  const last = run?.steps.at(-1);
  if (!last || last.passed) return null;
  const lines = text.trimEnd().split("\n");
  const annotate = (line: number, what: string, instead: RegExp) => {
    const old = lines[line - 1];
    if (old === undefined) return false;
    const [code, comment] = splitComment(old);
    lines[line - 1] = `${code.replace(instead, "")} ${what}${comment}`;
    return true;
  };
  const isAnnotated = last.failures.every(({ fault_id, line: faultLine, error, error_message }) => {
    if (typeof fault_id === "number" && faultLine)
      return annotate(faultLine, "may-not-fire=#true", / may-not-fire=\S+/);
    // An admin request that a broker rejects with a message is reported, so that the user sees it.
    if (!error || error_message) return false;
    return last.line === lines.length && annotate(last.line, `error=${error}`, / error=\S+/);
  });
  return isAnnotated ? `${lines.join("\n")}\n` : null;
}
