// Clicks through the course's tasks, and compares all feedback with independently computed facts.
//
//   node tests/tasks/run.js KLAMM [--full] [CHAPTER...]
//
// KLAMM is the binary that serves the engine. `--full` tries more and longer sequences, and requires
// that they reach every hint.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { build } from "esbuild";
import { course } from "../../text/course.js";
import { TaskChecker } from "./checker.js";
import { ORACLES } from "./oracles.js";

/** The maximum number of problems that are printed for a chapter. */
const MAX_PROBLEMS = 10;

const { values, positionals } = parseArgs({ options: { full: { type: "boolean" } }, allowPositionals: true });
const [klamm, ...names] = positionals;
if (!klamm) throw new Error("missing arguments; see the usage at the top of tests/tasks/run.js");
const root = join(import.meta.dirname, "../../..");
const chapters = course(root);
const unknown = names.find((name) => !chapters.some((chapter) => chapter.name === name));
if (unknown) throw new Error(`unknown chapter "${unknown}"; use a file name from docs/concepts, without .md`);

/** Loads the studio's own code for tasks. It is TypeScript, which Node.js 20 cannot import. */
async function loadStudio() {
  const modules = ["course/attempt", "engine/engine", "engine/scenario_source", "engine/served"];
  const contents = modules.map((module) => `export * from "./${module}";`).join("\n");
  const stdin = { contents, resolveDir: join(root, "studio/src") };
  const { outputFiles } = await build({ stdin, bundle: true, format: "esm", write: false });
  // The connection listens for the end of its page.
  globalThis.addEventListener = () => {};
  globalThis.removeEventListener = () => {};
  return import(`data:text/javascript,${encodeURIComponent(`${outputFiles[0].text}//# sourceURL=studio.js`)}`);
}

const studio = await loadStudio();
const options = ["--json", "--port", "0", "--http", "0", "--brokers", "1", "--exit-with-parent"];
const server = spawn(klamm, ["serve", ...options], { stdio: ["pipe", "pipe", "inherit"] });
try {
  const [ready] = await once(createInterface(server.stdout), "line");
  const engine = new studio.Engine(() => new studio.ServedConnection(`${JSON.parse(ready).http}/studio/engines`));
  for (const { name, task } of chapters) {
    if (names.length && !names.includes(name)) continue;
    if (!ORACLES[name]) throw new Error(`the task of ${name}.md has no oracle; add one to tests/tasks/oracles.js`);
    const checker = new TaskChecker(studio, engine, task, ORACLES[name]);
    await (values.full ? checker.checkFully() : checker.checkQuickly());
    console.log(`${checker.problems.size ? "FAILED" : "ok"} ${name}: ${checker.sequences} sequences`);
    for (const [problem, labels] of [...checker.problems].slice(0, MAX_PROBLEMS)) {
      console.log(`  ${problem}${labels.length ? `\n    after: ${labels.join(", ")}` : ""}`);
      process.exitCode = 1;
    }
  }
} finally {
  server.kill();
}
