/** The seed and the release of a run, and the commands that repeat it. */

import type { RecordedStart } from "../engine/start";
import { CopyButton } from "../ui";

/** The kinds of findings for which `klamm scenario from` writes a scenario. */
const SCENARIO_KINDS = ["record-lost", "record-duplicated", "records-skipped", "records-redelivered"];

/** Quotes a word for a POSIX shell, if necessary. */
const quote = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** Returns the name of the report's file, or a placeholder if the URL does not have it. */
const fileName = (): string => /\/([\w.-]+\.html)$/.exec(location.pathname)?.[1] ?? "REPORT";

function Command({ label, text }: { label: string; text: string }) {
  return (
    <span class="report-command">
      <span class="quiet">{label}</span>
      <code title={text}>{text}</code>
      <CopyButton text={text} />
    </span>
  );
}

/** `isBranch` is set in the studio, which cannot export a recording as a scenario itself. */
export function Rerun({ start: { rerun, overview }, isBranch }: { start: RecordedStart; isBranch?: boolean }) {
  const { seed, release, command, token } = rerun;
  // The seed alone does not inject an exploration's faults.
  const needsToken = Boolean(token) && command.length === 0;
  const hasScenario = overview.findings.some(({ kind }) => SCENARIO_KINDS.includes(kind));
  return (
    <div class="report-rerun">
      <span class="quiet">
        Seed {seed}
        {release && `, klamm ${release}`}
      </span>
      {!needsToken && (
        <Command
          label={command.length ? "Rerun:" : "Rerun with:"}
          text={[`KLAMM_SEED=${seed}`, ...command.map(quote)].join(" ")}
        />
      )}
      {token && <Command label="Replay token:" text={token} />}
      {hasScenario && <Command label="Scenario file:" text={`klamm scenario from ${fileName()}`} />}
      {!hasScenario && isBranch && (
        <span class="quiet">
          <code>klamm scenario from</code> writes a scenario file for a lost, duplicated, skipped or redelivered record,
          but this run has none.
        </span>
      )}
    </div>
  );
}
