/** Runs the studio's own code in Node.js, with a `klamm` binary as its engine. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { build } from "esbuild";

export const ROOT = join(import.meta.dirname, "../..");

/** Loads modules of `src/`. Their imports have no file extensions, so they need a bundler. */
async function load(modules) {
  const contents = modules.map((module) => `export * from "./${module}";`).join("\n");
  const stdin = { contents, resolveDir: join(ROOT, "studio/src") };
  const { outputFiles } = await build({ stdin, bundle: true, format: "esm", write: false });
  // The connection listens for the end of its page.
  globalThis.addEventListener = () => {};
  globalThis.removeEventListener = () => {};
  return import(`data:text/javascript,${encodeURIComponent(`${outputFiles[0].text}//# sourceURL=studio.js`)}`);
}

/** Calls `use` with the exports of these modules, and with an engine. */
export async function withStudio(klamm, modules, use) {
  const studio = await load([...modules, "engine/engine", "engine/scenario_source", "engine/served"]);
  const options = ["--json", "--port", "0", "--http", "0", "--brokers", "1", "--exit-with-parent"];
  const server = spawn(klamm, ["serve", ...options], { stdio: ["pipe", "pipe", "inherit"] });
  try {
    const [ready] = await once(createInterface(server.stdout), "line");
    await use(studio, new studio.Engine(() => new studio.ServedConnection(`${JSON.parse(ready).http}/studio/engines`)));
  } finally {
    server.kill();
  }
}
