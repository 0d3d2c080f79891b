/** The course's first page: a running cluster, and the table of contents with the learner's progress. */

import { useMemo } from "preact/hooks";
import type { Engine } from "../engine/engine";
import { chapterLink, SUMMARY_LINK } from "../model/route";
import { Badge, Icon } from "../ui";
import { type Chapter, chapters } from "./chapters";
import { Demo } from "./demo";
import { progress } from "./progress";

export function Contents({ engine }: { engine: Engine }) {
  const all = useMemo(chapters, []);
  const next = all.find((chapter) => progress(chapter).includes(false));
  const isStarted = all.some((chapter) => progress(chapter).includes(true));
  return (
    <main class="page">
      <div class="gallery stack">
        <div class="course-top">
          <div class="course-hero">
            <p class="eyebrow">Interactive course</p>
            <h2 class="page-title">How Kafka keeps your records safe</h2>
            <p>
              Watch a cluster at work, predict what happens when it breaks, and then break it yourself. Every picture
              comes from running brokers, and you need no knowledge of Kafka.
            </p>
            <p class="row">
              {next && (
                <a class="button primary" href={chapterLink(next.name, next.parts[progress(next).indexOf(false)])}>
                  {isStarted ? `Continue: ${next.title}` : "Start the course"}
                  <Icon name="arrow-right" />
                </a>
              )}
              <a class="button" href="#play">
                Play with a cluster
              </a>
            </p>
          </div>
          <Demo engine={engine} />
        </div>
        <ol class="tiles" aria-label="Chapters">
          {all.map((chapter, index) => (
            <Tile key={chapter.name} chapter={chapter} number={index + 1} />
          ))}
        </ol>
        <p>
          The <a href={SUMMARY_LINK}>summary</a> has the whole course on one page.
        </p>
      </div>
    </main>
  );
}

function Tile({ chapter, number }: { chapter: Chapter; number: number }) {
  const parts = progress(chapter);
  const done = parts.filter(Boolean).length;
  return (
    <li class="card tile">
      <p class="row">
        <span class="eyebrow spacer">Chapter {number}</span>
        {done === parts.length && (
          <Badge tone="good">
            <Icon name="check" /> Complete
          </Badge>
        )}
        {done > 0 && done < parts.length && <Badge tone="accent">{`${done} of ${parts.length}`}</Badge>}
      </p>
      <h3 class="course-tile-title">
        <a href={chapterLink(chapter.name)}>{chapter.title}</a>
      </h3>
      <p class="tile-text course-about">{chapter.about}</p>
    </li>
  );
}
