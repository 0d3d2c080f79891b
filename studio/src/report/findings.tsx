/** The findings. The first and the selected one show their record, their cause and the usual fix. */

import { useState } from "preact/hooks";
import { Badge, Callout, Card } from "../ui";
import { count, seconds, sentence } from "./format";
import { isConfiguration } from "./highlight";
import type { Finding, Overview } from "./history";
import { findingStep, type Step } from "./steps";

/** The number of findings to list until the user requests all. */
const FIRST = 3;

interface Props {
  overview: Overview;
  lanes: string[];
  selected: Finding | null;
  onSelect: (step: Step) => void;
}

export function Findings({ overview: { findings, facts, incomplete }, lanes, selected, onSelect }: Props) {
  const [showsAll, setShowsAll] = useState(false);
  const steps = findings.map((finding, index) => ({ finding, step: findingStep(finding, index, lanes) }));
  const hasFacts = Boolean(facts?.length);
  // What healthy runs have too follows the facts, without a cause or a fix until it is selected.
  const problems = steps.filter(({ finding }) => !isConfiguration(finding));
  const isOpen = (finding: Finding, index: number) => (index === 0 && !finding.is_weak) || finding === selected;
  const first = steps.filter((entry) => problems.slice(0, FIRST).includes(entry) || entry.finding === selected);
  const listed = showsAll ? steps : first;
  const more = steps.length - first.length;
  const onlyNotes = steps.every((entry) => first.includes(entry) || entry.finding.severity === "note");
  return (
    <Card
      title="Findings"
      class="report-findings"
      flush
      actions={
        more > 0 && (
          <button type="button" class="small ghost" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? "Show fewer" : `Show ${count(more, onlyNotes ? "more note" : "more finding")}`}
          </button>
        )
      }
    >
      {incomplete && <Callout tone="warn">Findings may be missing: {incomplete}.</Callout>}
      {problems.length === 0 && !incomplete && (
        <p class="report-no-findings">
          <b>No findings</b>
          <span class="quiet">No record of your clients was lost, duplicated, skipped or redelivered.</span>
        </p>
      )}
      {hasFacts && (
        <ul class="report-facts" aria-label="Facts of the run">
          {facts?.map((fact) => (
            <li key={fact}>{sentence(fact)}</li>
          ))}
        </ul>
      )}
      <ul aria-label="Findings">
        {listed.map(({ finding, step }, index) => (
          <li key={step.id} class={`tone-${step.tone}`}>
            <button
              type="button"
              aria-expanded={isOpen(finding, index)}
              aria-current={finding === selected || undefined}
              onClick={() => onSelect(step)}
            >
              <Badge tone={step.tone}>{step.label}</Badge>
              <span>
                <span class="visually-hidden">{finding.severity}: </span>
                {finding.message}
              </span>
              <time class="quiet">{seconds(finding.at_ms)}</time>
            </button>
            {isOpen(finding, index) && <Explanation finding={finding} />}
          </li>
        ))}
      </ul>
    </Card>
  );
}

function Explanation({ finding }: { finding: Finding }) {
  const { record, cause, fault, fix } = finding;
  const names = [finding.client, finding.group, finding.topic, finding.transactional_id];
  const facts = [
    ["Record", record && <code class="report-excerpt">{record}</code>],
    ["Cause", cause && sentence(cause, names)],
    ["Fault", fault && sentence(`${fault.description}, at ${seconds(fault.at_ms)}`)],
    ["Usual fix", fix && sentence(fix, names)],
  ] as const;
  return (
    <dl class="facts">
      {facts.flatMap(([name, value]) =>
        value ? [<dt key={name}>{name}</dt>, <dd key={`${name} value`}>{value}</dd>] : [],
      )}
    </dl>
  );
}
