/** Site search. The index is loaded when the search field first gets focus. */

/** A page section: its URL relative to the site root, the page title, its heading and its text. */
type Section = [address: string, title: string, heading: string, text: string];

const MAX_RESULTS = 12;
const root = document.currentScript?.dataset.root ?? ".";

/** Scores a section. Returns 0 if a search term is missing. */
function score([, title, heading, text]: Section, terms: string[]): number {
  const [head, body] = [`${title} ${heading}`.toLowerCase(), text.toLowerCase()];
  let sum = 0;
  for (const term of terms) {
    if (head.includes(term)) sum += 10;
    else if (body.includes(term)) sum += 1;
    else return 0;
  }
  return sum;
}

/** Returns an excerpt around the first match. */
function excerptOf(text: string, terms: string[]): string {
  const places = terms.map((term) => text.toLowerCase().indexOf(term)).filter((place) => place >= 0);
  const from = Math.max(0, Math.min(...places, text.length) - 40);
  return text.slice(from, from + 140);
}

function prepare(place: HTMLElement): void {
  const field = place.querySelector("input");
  const found = place.querySelector("ol");
  if (!field || !found) return;
  let sections: Section[] | undefined;
  const show = () => {
    const terms = field.value.toLowerCase().split(/\s+/).filter(Boolean);
    const scored = (sections ?? []).map((section) => ({ section, sum: terms.length ? score(section, terms) : 0 }));
    const best = scored.filter(({ sum }) => sum).sort((one, other) => other.sum - one.sum);
    found.replaceChildren(
      ...best.slice(0, MAX_RESULTS).map(({ section: [address, title, heading, text] }) => {
        const [item, link, excerpt] = ["li", "a", "small"].map((name) => document.createElement(name));
        link?.setAttribute("href", `${root}/${address}`);
        link?.append(heading && heading !== title ? `${title}: ${heading}` : title);
        excerpt?.append(excerptOf(text, terms));
        item?.append(link ?? "", excerpt ?? "");
        return item ?? "";
      }),
    );
    if (terms.length && sections && !best.length) found.append("No results.");
  };
  const fetched = (all: Section[]) => {
    sections = all;
    show();
  };
  Object.assign(window, { klammWords: fetched });
  field.addEventListener("input", show);
  const loadIndex = () => {
    const script = document.createElement("script");
    script.src = `${root}/words.js`;
    document.head.append(script);
  };
  field.addEventListener("focus", loadIndex, { once: true });
  place.hidden = false;
}

const place = document.querySelector("search");
if (place instanceof HTMLElement) prepare(place);
