// Builds the web UI as one self-contained HTML file that makes no network requests.
//
//   node build.js PAGE.html --course COURSE.html
//   node build.js PAGE.html ENGINE.wasm [ENGINE.html.gz]
//
// The lessons from `scenarios/` and the course from `docs/concepts/` need an engine. The first form
// writes them to COURSE.html, which the binary adds to a page when it serves its own engine. The
// second form puts them into the page with the WebAssembly engine. ENGINE.html.gz receives these
// additions for the binary to embed, compressed for distribution, which takes a few seconds longer.

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { build } from "esbuild";
import { gzipped, packed } from "./pack.js";
import { course, summary } from "./text/course.js";
import { data } from "./text/data.js";

const { values, positionals } = parseArgs({ options: { course: { type: "string" } }, allowPositionals: true });
const [page, wasm, engineFile] = positionals;
if (!page) throw new Error("missing arguments; see the usage at the top of build.js");
const here = import.meta.dirname;

async function bundle(file, format = "iife") {
  const result = await build({
    entryPoints: [join(here, "src", file)],
    absWorkingDir: here,
    bundle: true,
    minify: true,
    write: false,
    format,
    target: "es2022",
    charset: "utf8",
    legalComments: "none",
    loader: { ".woff2": "binary" },
    jsx: "automatic",
    jsxImportSource: "preact",
  });
  return result.outputFiles[0].text;
}

function lessons() {
  const folder = join(here, "../scenarios");
  const files = readdirSync(folder, { recursive: true }).filter((file) => file.endsWith(".kdl"));
  return files.sort().map((file) => ({ file: `scenarios/${file}`, text: readFileSync(join(folder, file), "utf8") }));
}

/** Loads the module that the studio uses to unpack the engine. */
async function streams() {
  const code = await bundle("engine/streams.ts", "esm");
  return import(`data:text/javascript,${encodeURIComponent(code)}`);
}

const code = (text) => text.replaceAll("</script", "<\\/script");

/** Returns the elements with the content that only an engine can run. */
function content() {
  // With one item per line, git merges changes to different items.
  const element = (id, items) =>
    `<script type="application/json" id="${id}">[\n${items.map(data).join("\n,\n")}\n]</script>\n`;
  const root = join(here, "..");
  const lastPage = `<script type="application/json" id="course-summary">${data(summary(root))}</script>\n`;
  return element("lessons", lessons()) + element("course", course(root)) + lastPage;
}

/** Returns the elements with the WebAssembly engine and its content. */
async function engine() {
  const module = await packed(readFileSync(wasm), await streams(), Boolean(engineFile));
  return `${content()}<script type="text/plain" id="engine">${module}</script>`;
}

const parts = {
  style: (await bundle("style.css")) + (await bundle("course/course.css")) + (await bundle("play/play.css")),
  engine: wasm ? await engine() : "",
  worker: data(await bundle("engine/worker.ts")),
  program: code(await bundle("main.tsx")),
};
const frame = readFileSync(join(here, "src/page.html"), "utf8");
writeFileSync(
  page,
  frame.replace(/\{\{(\w+)\}\}/g, (_, name) => parts[name]),
);
if (values.course) writeFileSync(values.course, content());
if (engineFile) writeFileSync(engineFile, await gzipped(Buffer.from(parts.engine)));
