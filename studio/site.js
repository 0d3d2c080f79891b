// Builds the static site: the studio, the course and the documentation. It loads no external
// resources.
//
//   node site.js PAGE.html FOLDER
//
// PAGE.html is the output of build.js. A broken link fails the build.

import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { build } from "esbuild";
import { frame } from "./site/frame.js";
import { collect, STUDIO, to, url } from "./site/pages.js";
import { course, summary } from "./text/course.js";
import { data } from "./text/data.js";

const [studio, folder] = process.argv.slice(2);
if (!studio || !folder) throw new Error("missing arguments; usage: node site.js PAGE.html FOLDER");
const here = import.meta.dirname;
const root = join(here, "..");

const { pages, brokenLinks } = collect(root);
if (brokenLinks.length) {
  console.error(`Broken links:\n  ${brokenLinks.join("\n  ")}`);
  process.exit(1);
}

function write(name, text) {
  const file = join(folder, name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

async function bundle(file) {
  const options = { bundle: true, minify: true, write: false, format: "iife", target: "es2022", charset: "utf8" };
  const { outputFiles } = await build({ ...options, entryPoints: [join(here, "src/site", file)] });
  return outputFiles[0].text;
}

rmSync(folder, { recursive: true, force: true });
for (const page of pages.values()) write(url(page.path), frame(page, pages));
const images = "docs/images";
if (existsSync(join(root, images))) cpSync(join(root, images), join(folder, images), { recursive: true });
write("site.css", await bundle("site.css"));
write("search.js", await bundle("search.ts"));
// The search index is a script, because a page opened from a file: URL cannot fetch other files.
const sections = [...pages.values()].flatMap(({ path, title, sections }) =>
  sections.map(({ name, words, text }) => [url(path) + (name && `#${name}`), title, words, text]),
);
write("words.js", `klammWords(${JSON.stringify(sections)});\n`);

// Rebuild the course data, because on the site it can link to the documentation.
const outside = (path, part) => to(STUDIO, path) + (part ? `#${part}` : "");
const elements = { course: course(root, outside), "course-summary": summary(root, outside) };
let page = readFileSync(studio, "utf8");
for (const [id, content] of Object.entries(elements)) {
  const place = new RegExp(`(<script type="application/json" id="${id}">).*?(</script>)`, "s");
  if (!place.test(page)) throw new Error(`${studio} is not the output of build.js: it has no ${id} element`);
  page = page.replace(place, (_, begin, end) => begin + data(content) + end);
}
write(STUDIO, page);
