/** Site search. The index is loaded when the search field first gets focus. */

/** A page section: its URL relative to the site root, the page title, its heading and its text. */
type Section = [address: string, title: string, words: string, text: string];

const MAX_RESULTS = 12;
const root = document.currentScript?.dataset.root ?? ".";

/** Scores a section. Returns 0 if a search term is missing. */
function fit([, title, words, text]: Section, wanted: string[]): number {
  const [head, body] = [`${title} ${words}`.toLowerCase(), text.toLowerCase()];
  let sum = 0;
  for (const word of wanted) {
    if (head.includes(word)) sum += 10;
    else if (body.includes(word)) sum += 1;
    else return 0;
  }
  return sum;
}

/** Returns an excerpt around the first match. */
function around(text: string, wanted: string[]): string {
  const places = wanted.map((word) => text.toLowerCase().indexOf(word)).filter((place) => place >= 0);
  const from = Math.max(0, Math.min(...places, text.length) - 40);
  return text.slice(from, from + 140);
}

function prepare(place: HTMLElement): void {
  const field = place.querySelector("input");
  const found = place.querySelector("ol");
  if (!field || !found) return;
  let sections: Section[] | undefined;
  const show = () => {
    const wanted = field.value.toLowerCase().split(/\s+/).filter(Boolean);
    const fits = (sections ?? []).map((section) => ({ section, sum: wanted.length ? fit(section, wanted) : 0 }));
    const best = fits.filter(({ sum }) => sum).sort((one, other) => other.sum - one.sum);
    found.replaceChildren(
      ...best.slice(0, MAX_RESULTS).map(({ section: [address, title, words, text] }) => {
        const [row, link, excerpt] = ["li", "a", "small"].map((name) => document.createElement(name));
        link?.setAttribute("href", `${root}/${address}`);
        link?.append(words && words !== title ? `${title}: ${words}` : title);
        excerpt?.append(around(text, wanted));
        row?.append(link ?? "", excerpt ?? "");
        return row ?? "";
      }),
    );
    if (wanted.length && sections && !best.length) found.append("No results.");
  };
  const fetched = (all: Section[]) => {
    sections = all;
    show();
  };
  Object.assign(window, { klammWords: fetched });
  field.addEventListener("input", show);
  const fetchWords = () => {
    const script = document.createElement("script");
    script.src = `${root}/words.js`;
    document.head.append(script);
  };
  field.addEventListener("focus", fetchWords, { once: true });
  place.hidden = false;
}

const place = document.querySelector("search");
if (place instanceof HTMLElement) prepare(place);
