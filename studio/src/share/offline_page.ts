/** Writes a run as one HTML file that needs neither a server nor an engine. */

import type { Exported, Start } from "../engine/start";
import { type Studio, shown } from "../model/branches";
import type { View } from "../model/link";

/** The elements that only a page with an engine or a recording needs. */
const UNUSED = "#engine, #engine-url, #lessons, #course, #course-summary, [id^=part-]";

/** Returns the current run, with the messages of one partition. */
export async function offlinePage(studio: Studio, view: View, partition: string | null): Promise<string> {
  // The file has whole steps.
  const whole = { ...studio, moment: undefined };
  const { run } = shown(whole);
  if (run.invalid_questions) throw new Error(run.invalid_questions[0]);
  const { source } = studio;
  const steps: Exported["steps"] = [];
  for (const at of run.steps.keys()) {
    const playback = await source.playback?.(whole, at, partition ? [partition] : []);
    if (playback) steps.push({ playback, groups: (await source.stepDetails(whole, at)).groups });
  }
  const reports = { passed: run.passed, runs: [run] };
  const start: Start = { engine: "reports", reports, exported: { at: studio.at, view, partition, steps } };

  const page = document.documentElement.cloneNode(true) as HTMLElement;
  page.removeAttribute("data-theme");
  page.removeAttribute("data-embed");
  for (const element of page.querySelectorAll(UNUSED)) element.remove();
  page.querySelector("#studio")?.replaceChildren();
  // A record's value must not end the script element.
  page.querySelector("#start")?.replaceChildren(JSON.stringify(start).replaceAll("<", "\\u003c"));
  const policy = page.querySelector<HTMLMetaElement>("meta[http-equiv]");
  if (policy) policy.content = policy.content.replace(/(connect-src) 'self'/, "$1 'none'");
  return `<!doctype html>\n${page.outerHTML}\n`;
}
