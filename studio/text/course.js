/**
 * Builds the course from the chapters in `docs/concepts/`, in the order of its README.
 *
 * Each scenario output becomes a playable scene. A task's scenario is split where the learner's
 * steps go.
 */

import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { markdown } from "./markdown.js";

export const FOLDER = "docs/concepts";
export const SCENE = /^<!-- scenario (\S+)(.*) -->\s*$/;
const END = /^<!-- end -->\s*$/;
export const TASK = /^<!-- task -->\s*$/;
/** Matches the line of a task where the learner's steps go. */
const HERE = /^\/\/ Your steps .*$/m;

/** Returns each chapter's file name, without `.md`, and its description. */
function contents(root) {
  const text = readFileSync(join(root, FOLDER, "README.md"), "utf8");
  return new Map([...text.matchAll(/^\d+\. \[.*?\]\(([\w-]+)\.md\): (.*)$/gm)].map(([, name, about]) => [name, about]));
}

/**
 * Builds the chapters. `outside` resolves a link to another repository page, or returns null if
 * there is none.
 */
export function course(root, outside = () => null) {
  const about = contents(root);
  const names = [...about.keys()];
  const texts = names.map((name) => readFileSync(join(root, FOLDER, `${name}.md`), "utf8"));
  const first = new Map(names.map((name, index) => [name, texts[index].match(/<!-- scenario (\S+)/)?.[1]]));
  const link = (href) => {
    if (/^[a-z]+:/.test(href)) return href;
    const [path, part] = href.split("#");
    const file = posix.join(FOLDER, path);
    if (file.endsWith(".kdl")) return `#lesson=${file}`;
    const name = posix.basename(file, ".md");
    if (posix.dirname(file) === FOLDER && first.has(name)) return chapterLink(name, first.get(name));
    return outside(file, part);
  };
  return names.map((name, index) => {
    const { blocks, headings, html } = markdown(texts[index], link);
    const rest = blocks.filter(({ type, depth }) => !(type === "heading" && depth === 1));
    const href = (scene) => chapterLink(name, first.get(name), scene);
    return { name, title: headings[0].words, about: about.get(name), href: href(), parts: parts(rest, html, href) };
  });
}

/** Returns the URL fragment of a chapter or one of its scenes, including the lesson to open. */
export function chapterLink(name, file, scene) {
  const which = scene === undefined ? "" : `&scene=${scene}`;
  return `#chapter=${name}${which}&lesson=scenarios/${file}`;
}

/** Returns an attribute of a marker comment. */
function attribute(mark, name) {
  return mark.match(new RegExp(` ${name}="([^"]*)"`))?.[1];
}

function parts(blocks, html, href) {
  const made = [];
  let text = [];
  const flush = () => {
    const rendered = html(text).trim();
    if (rendered) made.push({ kind: "text", html: rendered });
    text = [];
  };
  for (let at = 0; at < blocks.length; at += 1) {
    const { type, raw } = blocks[at];
    const scene = type === "html" && raw.match(SCENE);
    if (scene) {
      flush();
      const [, file, rest] = scene;
      const [run, from, to, ask] = ["run", "from", "to", "ask"].map((name) => attribute(rest, name));
      // A chapter link opens the chapter's first lesson, but a scene opens its own.
      const link = href(made.length).replace(/lesson=.*/, `lesson=scenarios/${file}`);
      made.push({ kind: "scene", href: link, file: `scenarios/${file}`, run, from, to, asks: ask !== "no" });
      while (!END.test(blocks[at].raw)) at += 1;
    } else if (type === "html" && TASK.test(raw)) {
      flush();
      while (blocks[at].type !== "code") at += 1;
      const [begins, goal] = blocks[at].text.split(HERE);
      made.push({ kind: "task", text: `${begins.trimEnd()}\n`, goal: goal.trim() });
    } else text.push(blocks[at]);
  }
  flush();
  return made;
}
