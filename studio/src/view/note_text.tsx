/** Renders a scenario's notes. They come from the user, so only `code` and **bold** are interpreted. */

import type { ComponentChildren } from "preact";

/** Splits a text into plain parts and, at the odd indexes, marked ones. */
const MARKED = /(`[^`]+`|\*\*(?:`[^`]+`|[^*`])+\*\*)/;

export function NoteText({ text }: { text: string }) {
  const parts: ComponentChildren[] = [];
  for (const [index, part] of text.split(MARKED).entries()) {
    if (index % 2 === 0) parts.push(part);
    else if (part.startsWith("`")) parts.push(<code>{part.slice(1, -1)}</code>);
    else {
      parts.push(
        <strong>
          <NoteText text={part.slice(2, -2)} />
        </strong>,
      );
    }
  }
  return <>{parts}</>;
}

export const paragraphs = (text: string): string[] => text.split(/\n\s*\n/);
