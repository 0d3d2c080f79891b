/** Renders the texts of the course and of lessons. */

import type { FunctionComponent } from "preact";
import { NoteText, paragraphs } from "../view/note_text";

/** The components that render a caption, and a text within a line. */
export interface Markup {
  Block: FunctionComponent<{ text: string }>;
  Inline: FunctionComponent<{ text: string }>;
}

/** Renders HTML that was generated from the repository's Markdown. Never pass it a user's text. */
export function Prose({ html }: { html: string }) {
  return <div class="course-prose" dangerouslySetInnerHTML={{ __html: html }} />;
}

/** The markup of the course, which is trusted HTML. */
export const COURSE_MARKUP: Markup = {
  Block: ({ text }) => <Prose html={text} />,
  Inline: ({ text }) => <span class="course-prose" dangerouslySetInnerHTML={{ __html: text }} />,
};

/** The markup of a scenario's notes, which is safe for a user's text. */
export const NOTE_MARKUP: Markup = {
  Block: ({ text }) => (
    <div class="course-prose course-note">
      {paragraphs(text).map((paragraph, index) => (
        <p key={index}>
          <NoteText text={paragraph} />
        </p>
      ))}
    </div>
  ),
  Inline: ({ text }) => (
    <span class="course-prose">
      <NoteText text={text} />
    </span>
  ),
};
