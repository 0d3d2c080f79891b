/** The layout and navigation around the content of a site page. */

import { posix } from "node:path";
import { escaped } from "../text/markdown.js";
import { relativeUrl, STUDIO, to, url } from "./pages.js";

const MANUAL = "docs/README.md";

/** The sidebar's sections, and the directory of each. */
const SECTIONS = [
  ["Guides", "docs/guides"],
  ["Concepts", "docs/concepts"],
  ["Reference", "docs/reference"],
  ["Internals", "docs/internals"],
];

/**
 * Returns the pages linked from the first cell of each table row and the first link of each list
 * item, in order.
 */
function named({ path, blocks }, pages) {
  const links = (tokens) =>
    tokens?.flatMap((token) => (token.type === "link" ? [token] : (links(token.tokens) ?? []))) ?? [];
  const rows = blocks.flatMap((block) => {
    if (block.type === "table") return block.rows.map(([first]) => links(first.tokens));
    if (block.type === "list") return block.items.map((item) => links(item.tokens).slice(0, 1));
    return [];
  });
  return rows.flat().flatMap(({ href, text }) => {
    const there = pages.get(posix.join(posix.dirname(path), href.split("#")[0]));
    return there ? [{ page: there, words: text }] : [];
  });
}

/**
 * Returns a section's pages in the order in which `docs/README.md` links to them. A directory that has a README is
 * represented by that page alone.
 */
function sectionPages(directory, pages) {
  const index = pages
    .get(MANUAL)
    .blocks.map(({ raw }) => raw)
    .join("");
  const position = ({ path }) => {
    const at = index.indexOf(`](${posix.relative("docs", path)}`);
    return at < 0 ? index.length : at;
  };
  const isListed = ({ path }) => {
    const readme = posix.join(posix.dirname(path), "README.md");
    return path.startsWith(`${directory}/`) && path.endsWith(".md") && (path === readme || !pages.has(readme));
  };
  return [...pages.values()].filter(isListed).sort((one, other) => position(one) - position(other));
}

function list(items) {
  return `<ul>\n${items.map((item) => `<li>${item}</li>\n`).join("")}</ul>\n`;
}

export function frame(page, pages) {
  const here = url(page.path);
  const link = ({ path }, words) => {
    const current = path === page.path ? ' aria-current="page"' : "";
    return `<a href="${to(here, path)}"${current}>${escaped(words)}</a>`;
  };
  const folder = pages.get(posix.join(posix.dirname(page.path), "README.md"));
  const inFolder = folder && !["README.md", MANUAL].includes(folder.path) ? named(folder, pages) : [];
  const siblings = inFolder.filter((one) => posix.dirname(one.page.path) === posix.dirname(page.path));
  const entry = (one) => {
    const below = one === folder ? list(siblings.map(({ page, words }) => link(page, words))) : "";
    return link(one, one.title) + below;
  };
  const contents = SECTIONS.map(
    ([name, directory]) => `<b>${name}</b>${list(sectionPages(directory, pages).map(entry))}`,
  );
  const at = siblings.findIndex((one) => one.page === page);
  const turns = [
    [siblings[at - 1], "Previous"],
    [siblings[at + 1], "Next"],
  ].flatMap(([one, words]) => (one && (at >= 0 || page === folder) ? [`${words}: ${link(one.page, one.words)}`] : []));
  const parts = page.headings.filter(({ depth }) => depth === 2 || depth === 3);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${escaped(page.title === "klamm" ? "klamm" : `${page.title} (klamm)`)}</title>
<link rel="stylesheet" href="${relativeUrl(here, "site.css")}">
<script src="${relativeUrl(here, "search.js")}" data-root="${relativeUrl(here, ".") || "."}" defer></script>
</head>
<body>
<a class="skip" href="#text">Skip to content</a>
<header>
<a class="name" href="${relativeUrl(here, "index.html")}">klamm</a>
<nav aria-label="Site">
<a href="${relativeUrl(here, STUDIO)}#course">Course</a>
<a href="${relativeUrl(here, STUDIO)}#play">Studio</a>
<a href="${to(here, MANUAL)}">Docs</a>
<a class="small" href="#pages">Pages</a>
</nav>
<search hidden>
<label>Search <input type="search" autocomplete="off"></label>
<ol></ol>
</search>
</header>
<div class="columns">
<main id="text">
${page.html}${turns.length ? `<p class="turns">${turns.join("\n")}</p>\n` : ""}</main>
<nav id="pages" aria-label="Pages">
${list(contents)}</nav>
<nav class="parts" aria-label="On this page">
${parts.length > 1 ? list(parts.map(({ name, words }) => `<a href="#${name}">${escaped(words)}</a>`)) : ""}</nav>
</div>
</body>
</html>
`;
}
