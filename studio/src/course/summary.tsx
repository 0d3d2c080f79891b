/** The course's last page. */

import { useEffect, useMemo } from "preact/hooks";
import { summary } from "./chapters";
import { Prose } from "./prose";

export function SummaryPage() {
  const { title, html } = useMemo(summary, []);
  useEffect(() => {
    document.title = `${title} (klamm studio)`;
  }, [title]);
  return (
    <main class="page">
      <div class="card course-notes course-summary">
        <h2 class="page-title">{title}</h2>
        <Prose html={html} />
        <p class="row">
          <a class="button primary" href="#play">
            Play with a cluster
          </a>
          <a class="button" href="#course">
            All chapters
          </a>
        </p>
      </div>
    </main>
  );
}
