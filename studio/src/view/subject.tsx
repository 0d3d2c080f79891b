/**
 * The banner with the test's failure message, any warnings, and a button to return to the initial
 * content.
 */

import type { Store } from "../studio";

/** The number of lines, and of characters per line, in the preview of a failure message. */
const [LINES, LETTERS] = [6, 200];

/**
 * Returns the start of a failure message, where most frameworks put the expected and actual values.
 */
function beginning(said: string): string {
  const lines = said.trimEnd().split("\n");
  const isLong = (line: string) => line.length > LETTERS;
  if (lines.length <= LINES + 3 && !lines.some(isLong)) return said;
  return lines
    .filter((line) => line.trim())
    .flatMap((line) => (isLong(line) ? line.split(/ (?=but (?:was|found)\b)/) : line))
    .slice(0, LINES)
    .map((line) => (isLong(line) ? `${line.slice(0, LETTERS)}…` : line))
    .join("\n");
}

export function Subject({ studio, home }: Pick<Store, "studio" | "home">) {
  const { said, notes = [] } = studio ?? {};
  if (!home && !said && !notes.length) return null;
  const first = beginning(said ?? "");
  return (
    <section class="subject" aria-label="Run status">
      {home && (
        <button type="button" onClick={home.open}>
          Back to {home.name}
        </button>
      )}
      {said && (
        <div class="said">
          <b>{studio?.name} failed:</b>
          <pre>{first}</pre>
          {first !== said && (
            <details>
              <summary>Full message</summary>
              <pre>{said}</pre>
            </details>
          )}
        </div>
      )}
      {notes.map((note) => (
        <p key={note} role="status">
          {note}
        </p>
      ))}
    </section>
  );
}
