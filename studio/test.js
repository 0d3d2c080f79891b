// Runs the unit tests in `tests/`, which need neither a browser nor the engine.
//
//   node test.js [NAME...]
//
// A NAME selects the files whose name contains it. The tests import modules with JSX, which
// Node.js cannot load, so each file is first bundled into a temporary directory.

import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const SUFFIX = ".test.js";
const folder = fileURLToPath(new URL("tests", import.meta.url));

function fail(message) {
  console.error(`error: ${message}`);
  process.exit(1);
}

const all = readdirSync(folder)
  .filter((file) => file.endsWith(SUFFIX))
  .sort();
if (!all.length) fail(`${folder} has no tests; add a file named NAME${SUFFIX}`);
const names = process.argv.slice(2);
const unknown = names.find((name) => !all.some((file) => file.includes(name)));
if (unknown) fail(`no test file matches "${unknown}"; choose from ${all.join(", ")}`);
const files = all.filter((file) => !names.length || names.some((name) => file.includes(name)));

const outdir = mkdtempSync(join(tmpdir(), "klamm-studio-tests-"));
try {
  await build({
    entryPoints: files.map((file) => join(folder, file)),
    outdir,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    platform: "node",
    format: "esm",
    target: "es2022",
    sourcemap: "inline",
    jsx: "automatic",
    jsxImportSource: "preact",
  });
  const bundles = files.map((file) => join(outdir, file.replace(/\.js$/, ".mjs")));
  const options = ["--enable-source-maps", "--test", "--test-reporter=spec"];
  const { status, error } = spawnSync(process.execPath, [...options, ...bundles], { stdio: "inherit" });
  if (error) throw error;
  process.exitCode = status ?? 1;
} finally {
  rmSync(outdir, { recursive: true, force: true });
}
