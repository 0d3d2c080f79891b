/**
 * Builds the course from the chapters in `docs/concepts/`, in the order of its README.
 *
 * A section with a scene marker becomes a scene, and the one with a task marker the task. All other
 * sections are reference notes. The README describes the format.
 */

import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { markdown } from "./markdown.js";
import { parseScene } from "./scene.js";
import { parseTask } from "./task.js";
import { checkTerms } from "./terms.js";

export const FOLDER = "docs/concepts";
const SUMMARY = "summary";
export const SCENE = /^<!-- scene -->\s*$/;
export const TASK = /^<!-- task -->\s*$/;

/** Returns each chapter's file name, without `.md`, and its description. */
function contents(root) {
  const text = readFileSync(join(root, FOLDER, "README.md"), "utf8");
  return new Map([...text.matchAll(/^\d+\. \[.*?\]\(([\w-]+)\.md\): (.*)$/gm)].map(([, name, about]) => [name, about]));
}

/** Returns a function that resolves the links of the course's pages. */
function linkResolver(about, outside) {
  return (href) => {
    if (/^[a-z]+:/.test(href)) return href;
    const [path, part] = href.split("#");
    const file = posix.join(FOLDER, path);
    if (file.endsWith(".kdl")) return `#lesson=${file}`;
    const name = posix.basename(file, ".md");
    const isInCourse = posix.dirname(file) === FOLDER && (about.has(name) || name === SUMMARY);
    return isInCourse ? `#chapter=${name}` : outside(file, part);
  };
}

/** Builds the course's last page. `outside` is the same as for `course`. */
export function summary(root, outside = () => null) {
  const file = `${FOLDER}/${SUMMARY}.md`;
  const { blocks, headings, html } = markdown(
    readFileSync(join(root, file), "utf8"),
    linkResolver(contents(root), outside),
  );
  if (blocks[0]?.depth !== 1) throw new Error(`${file}: the page must start with a level-1 title`);
  return { title: headings[0].words, html: html(blocks.slice(1)) };
}

/**
 * Builds the chapters. `outside` resolves a link to another repository page, or returns null if
 * there is none.
 */
export function course(root, outside = () => null) {
  const about = contents(root);
  const link = linkResolver(about, outside);
  const chapters = [...about].map(([name, about]) => {
    const file = `${FOLDER}/${name}.md`;
    try {
      return { name, about, ...chapter(markdown(readFileSync(join(root, file), "utf8"), link)) };
    } catch (error) {
      throw new Error(`${file}: ${error.message}`, { cause: error });
    }
  });
  checkTerms(chapters);
  return chapters;
}

function chapter({ blocks, headings, html }) {
  const sections = [];
  for (const block of blocks.filter(({ type }) => type !== "space")) {
    if (block.type === "heading" && block.depth === 2) sections.push([]);
    sections.at(-1)?.push(block);
  }
  const marked = (marker) => sections.filter((section) => section.some(({ raw }) => marker.test(raw)));
  const [scenes, tasks] = [marked(SCENE), marked(TASK)];
  if (!scenes.length || tasks.length !== 1) throw new Error("a chapter needs at least one scene and exactly one task");
  const parsed = scenes.map((section) => parseScene(section, html));
  // Links and stored progress use these numbers, so a scene that is added later states its own.
  let next = 0;
  const parts = [...parsed, {}].map(({ part }) => part ?? next++);
  if (new Set(parts).size < parts.length) throw new Error("two parts have the same number");
  return {
    title: headings[0].words,
    scenes: parsed,
    parts,
    task: parseTask(tasks[0], html),
    notes: html(sections.filter((section) => !scenes.includes(section) && !tasks.includes(section)).flat()),
  };
}
