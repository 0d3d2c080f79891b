/** Renders Markdown as HTML. */

import { Marked } from "marked";

/** Returns a heading's anchor, in the format that code hosts use. */
function slug(text) {
  const kept = text.toLowerCase().replace(/[^\p{L}\p{N}\s_-]/gu, "");
  return kept.trim().replace(/\s/g, "-");
}

export function escaped(text) {
  const names = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" };
  return text.replace(/[&<>"]/g, (letter) => names[letter]);
}

/** Returns the plain text of Markdown tokens. */
export function plain(tokens) {
  return tokens.map((token) => (token.tokens ? plain(token.tokens) : (token.text ?? ""))).join("");
}

/**
 * Parses a page. `link` resolves each link, and returns null if it has no target.
 *
 * Returns the blocks, the headings, and a function that renders any of the blocks as HTML.
 */
export function markdown(text, link) {
  const headings = [];
  const renderer = {
    link({ href, tokens }) {
      const to = link(href);
      const words = this.parser.parseInline(tokens);
      return to === null ? words : `<a href="${escaped(to)}">${words}</a>`;
    },
    heading({ tokens, depth }) {
      const { name } = headings.find((heading) => heading.tokens === tokens);
      return `<h${depth} id="${escaped(name)}">${this.parser.parseInline(tokens)}</h${depth}>\n`;
    },
    table(token) {
      const row = (cells, tag) =>
        `<tr>${cells
          .map(({ tokens, align }) => {
            const place = align ? ` class="${align}"` : "";
            return `<${tag}${place}>${this.parser.parseInline(tokens)}</${tag}>`;
          })
          .join("")}</tr>\n`;
      const rows = token.rows.map((cells) => row(cells, "td")).join("");
      return `<div class="table"><table>\n<thead>${row(token.header, "th")}</thead>\n<tbody>${rows}</tbody></table></div>\n`;
    },
  };
  const marked = new Marked({ renderer });
  const blocks = marked.lexer(text);
  const known = new Map();
  for (const { type, tokens, depth } of blocks) {
    if (type !== "heading") continue;
    const words = plain(tokens);
    const name = slug(words);
    const times = known.get(name) ?? 0;
    known.set(name, times + 1);
    headings.push({ tokens, depth, words, name: times ? `${name}-${times}` : name });
  }
  return { blocks, headings, html: (some) => marked.parser(some) };
}
