/** The overview of an exploration: its failures, and a row for each fault. */

import { useEffect } from "preact/hooks";
import { Badge, Callout, Card, CopyButton, Icon, PageHeader, Table } from "../ui";
import { link, sentence, title } from "./format";
import { byOutcome, outcomeOf, type Run, totalsOf } from "./outcomes";

interface Failure {
  class: string;
  test: string | null;
  tokens: string[];
  explanation: string[];
  /** The usual fix, and the index of its sentence in `explanation`. */
  fix: { index: number; text: string } | null;
  reproduce: string | null;
  snippet: string | null;
  /** The names of files in the same directory. */
  report: string | null;
  output: string | null;
}

/** The output of `klamm explore --json`, with the sentences of each fault. */
export interface ExplorationData {
  command: string;
  /** The parts of the summary's first line. */
  headline: { verdict: string; coverage: string };
  coverage: { gaps: string[] };
  runs: Run[];
  skipped: Pick<Run, "token" | "test" | "faults">[];
  failures: Failure[];
  undecided: Failure[];
  caused_by_test: Failure[];
  flaky: Failure[];
  warnings: { finding: { message: string }; tokens: string[] }[];
  notes: string[];
}

export function Exploration({ data }: { data: ExplorationData }) {
  useEffect(() => {
    document.title = `${data.command} (klamm explore)`;
  }, [data]);
  const skipped = data.skipped.map((plan): Run => ({ ...plan, verdict: "skipped", ending: "it was not tried" }));
  const runs = byOutcome([...data.runs, ...skipped]);
  const { verdict, coverage } = data.headline;
  const cards = (failures: Failure[], name: string) =>
    failures.map((failure, index) => (
      <FailureCard key={`${name} ${index}`} failure={failure} name={`${name} ${index + 1}`} />
    ));
  return (
    <div class="report">
      <PageHeader view="explore">
        <code class="report-name">{data.command}</code>
      </PageHeader>
      <main class="page stack report-exploration">
        <div class="row">
          <h2 class="report-verdict">{verdict}</h2>
          <span class="spacer" />
          {totalsOf(runs).map(({ name, tone, total }) => (
            <Badge key={name} tone={tone}>
              {total} {name.toLowerCase()}
            </Badge>
          ))}
        </div>
        <p class="quiet">{coverage}</p>
        {cards(data.failures, "failure")}
        {cards(data.undecided, "undecided failure")}
        {data.coverage.gaps.map((gap) => (
          <Callout key={gap} tone="warn" title="Not covered">
            {gap}
          </Callout>
        ))}
        {runs.length > 0 && <Faults runs={runs} />}
        {cards(data.caused_by_test, "test's own failure")}
        {cards(data.flaky, "flaky failure")}
        {data.warnings.length > 0 && (
          <Card title="Warnings from runs that passed">
            <ul class="stack">
              {data.warnings.map(({ finding, tokens }) => (
                <li key={finding.message}>
                  {finding.message}
                  <div class="quiet mono">{tokens.length ? `With ${tokens.join(", ")}` : "Without any fault"}</div>
                </li>
              ))}
            </ul>
          </Card>
        )}
        {data.notes.map((note) => (
          <Callout key={note}>{note}</Callout>
        ))}
      </main>
    </div>
  );
}

function Faults({ runs }: { runs: Run[] }) {
  const hasTests = new Set(runs.map(({ test }) => test)).size > 1;
  return (
    <Card title="Faults" flush>
      <Table label="Faults and their outcomes" class="report-faults">
        <thead>
          <tr>
            <th scope="col">Outcome</th>
            <th scope="col">What happened</th>
          </tr>
        </thead>
        <tbody>
          {runs.map((run) => (
            <tr key={`${run.test} ${run.token}`}>
              <td>
                <Outcome run={run} />
              </td>
              <td>
                {run.faults.join(" ")} {endingOf(run)}
                <small class="quiet mono">
                  {run.token}
                  {hasTests && ` in ${run.test}`}
                </small>
              </td>
            </tr>
          ))}
        </tbody>
      </Table>
    </Card>
  );
}

/** Returns a sentence about the end of a run, unless its outcome implies that. */
function endingOf({ verdict, ending }: Run): string {
  if (verdict === "passed" || verdict === "skipped") return "";
  return sentence(verdict === "never-fired" ? ending : `then ${ending}`);
}

function Outcome({ run }: { run: Run }) {
  const { name, tone, icon } = outcomeOf(run);
  const index = run.failure ?? -1;
  const numbered = `${run.verdict === "failed" ? "Failure" : "Timed out: failure"} ${index + 1}`;
  const badge = (
    <Badge tone={tone}>
      {icon && <Icon name={icon} />}
      {index < 0 ? name : numbered}
    </Badge>
  );
  return run.report ? <a href={link(run.report)}>{badge}</a> : badge;
}

function FailureCard({ failure, name }: { failure: Failure; name: string }) {
  const { test, explanation, fix, tokens, reproduce, snippet, report, output } = failure;
  return (
    <Card
      title={`${title(name)}: ${failure.class}`}
      class="report-exploration-failure"
      actions={
        <>
          {output && (
            <a class="button small" href={link(output)} aria-label={`Test output of ${name}`}>
              Test output
            </a>
          )}
          {report && (
            <a class="button small primary" href={link(report)} aria-label={`Open report of ${name}`}>
              Open report <Icon name="arrow-right" />
            </a>
          )}
        </>
      }
    >
      <ol>
        {explanation
          .filter((_, index) => index !== fix?.index)
          .map((line) => (
            <li key={line}>{line}</li>
          ))}
      </ol>
      {fix && (
        <p class="report-exploration-fix">
          <b>Usual fix: </b>
          {fix.text}
        </p>
      )}
      <dl class="facts">
        {test && (
          <>
            <dt>Test</dt>
            <dd class="mono">{test}</dd>
          </>
        )}
        {reproduce && (
          <>
            <dt>Reproduce</dt>
            <dd>
              <code>{reproduce}</code> <CopyButton text={reproduce} label={`Copy the command of ${name}`} />
            </dd>
          </>
        )}
        {snippet && (
          <>
            <dt>In a test</dt>
            <dd>
              <code>{snippet}</code>
            </dd>
          </>
        )}
        {tokens.length > 1 && (
          <>
            <dt>Same cause</dt>
            <dd class="mono">{tokens.slice(1).join(", ")}</dd>
          </>
        )}
      </dl>
    </Card>
  );
}
