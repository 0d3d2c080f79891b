// Writes the HTML report of a failed test.

import { mkdir, rename, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { stripVTControlCharacters } from "node:util";
import type { Api } from "./api.js";
import { RefusedError } from "./errors.js";

/** The maximum length of a file name without its extension, in bytes. File systems allow 255. */
const MAX_NAME_BYTES = 200;
/** The maximum length of the failure message, because some contain whole data sets. */
const MAX_FAILURE_CHARS = 20_000;

/** The file names in use. A test can have several clusters. */
const names = new Set<string>();

/** Returns whether reports are enabled: by `KLAMM_REPORT`, or by `CI` if that is unset. */
export function areReportsEnabled(): boolean {
  return !["0", "false"].includes(process.env.KLAMM_REPORT || process.env.CI || "0");
}

/** Returns whether clusters keep a recording, which findings and reports need. */
export function isRecorded(): boolean {
  return !process.env.KLAMM_REPORT || areReportsEnabled();
}

/**
 * Writes a report and returns the message to print. Errors go into the message, because the test
 * has already failed.
 */
export async function saveReport(api: Api, test: string, failure: unknown, source?: string): Promise<string> {
  try {
    const message = failure === undefined ? undefined : sanitize(String(failure));
    const about = { name: test, message, command: rerunCommand(test) };
    const page = await api.read("POST", ["report"], about, source).catch((error) => {
      if (error instanceof RefusedError && error.error === "PAGE_MISSING") return undefined;
      throw error;
    });
    if (page) return `the cluster report was written to ${await write(test, "html", page)}`;
    const file = await write(test, "klamm", await api.read("GET", ["report", "recording"]));
    return `to view the cluster's history, run: klamm view ${file}`;
  } catch (error) {
    return `failed to write the cluster report: ${error instanceof Error ? error.message : error}`;
  }
}

/** Returns the command that runs a test again. A runner's test is named after its file and its titles. */
function rerunCommand(test: string): string[] {
  const [, file, titles = ""] = /^(.+?\.[cm]?[jt]sx?)( .+)$/.exec(test) ?? [];
  const title = titles.split(" > ").at(-1)?.trim();
  const pattern = title?.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
  if (!file || !pattern) return [];
  if (process.env.VITEST) return ["npx", "vitest", "run", file, "-t", pattern];
  if (process.env.JEST_WORKER_ID) return ["npx", "jest", file, "-t", pattern];
  return ["node", "--test", "--test-name-pattern", pattern, file];
}

/** Strips colors, truncates, and replaces unpaired surrogates, which JSON cannot carry. */
export function sanitize(text: string): string {
  return Buffer.from(stripVTControlCharacters(text).slice(0, MAX_FAILURE_CHARS)).toString();
}

async function write(test: string, extension: string, content: Buffer): Promise<string> {
  const folder = resolve(process.env.KLAMM_REPORT_DIR || "klamm-report");
  const created = await mkdir(folder, { recursive: true });
  if (created !== undefined) await writeFile(join(folder, ".gitignore"), "*\n");
  const file = join(folder, `${uniqueName(test)}.${extension}`);
  // Write and rename, so that the file appears atomically.
  const part = `${file}.${process.pid}.part`;
  try {
    await writeFile(part, content);
    await rename(part, file);
  } finally {
    await rm(part, { force: true });
  }
  return file;
}

/** Converts a test name to a file name that is unique within this process. */
export function uniqueName(test: string): string {
  const words = test.match(/[\p{L}\p{N}_]+/gu)?.join("-") ?? "cluster";
  // Keep the end of the name, which identifies the test. Drop a partial first character.
  const name = Buffer.from(words)
    .subarray(-MAX_NAME_BYTES)
    .toString()
    .replace(/^\ufffd+/, "");
  let unique = name;
  for (let count = 2; names.has(unique); count += 1) unique = `${name}-${count}`;
  names.add(unique);
  return unique;
}
