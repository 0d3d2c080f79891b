/** The actions that free play and the console share: advance time, cut a link, or enter any step. */

import { useState } from "preact/hooks";
import type { Keyword } from "../engine/engine";
import type { Store } from "../studio";
import { InlineCode } from "./inline_code";

type Actor = Pick<Store, "act">;

export function Advance({ store }: { store: Actor }) {
  return (
    <span class="button-group">
      {["1s", "10s", "30s"].map((span) => (
        <button key={span} type="button" onClick={() => store.act(`advance ${span}`)}>
          +{span.replace("s", " s")}
        </button>
      ))}
    </span>
  );
}

/** Cuts a link. If the fault is added to a scenario's `text`, it gets a name. */
export function Cut({ store, nodes, text }: { store: Actor; nodes: { id: number }[]; text?: string }) {
  const [chosenFrom, setFrom] = useState<string>();
  const [chosenTo, setTo] = useState<string>();
  const ids = nodes.map(({ id }) => String(id));
  const from = ids.find((id) => id === chosenFrom) ?? ids[0] ?? "";
  const to = ids.find((id) => id === chosenTo) ?? ids[1] ?? from;
  const choice = (label: string, value: string, onChoice: (value: string) => void) => (
    <select aria-label={label} value={value} onChange={(event) => onChoice(event.currentTarget.value)}>
      {nodes.map(({ id }) => (
        <option key={id}>{id}</option>
      ))}
    </select>
  );
  const cut = () => {
    // A fault name cannot be reused.
    const name = text === undefined ? "" : ` as=cut${(text.match(/\bas=cut\d+/g)?.length ?? 0) + 1}`;
    return store.act(`cut ${from} ${to}${name} may-not-fire=#true`);
  };
  return (
    <span class="button-group">
      <button type="button" disabled={from === to} onClick={cut}>
        Cut link
      </button>
      {choice("from node", from, setFrom)}
      {choice("to node", to, setTo)}
    </span>
  );
}

/** The step input, with completion and help from the scenario grammar. */
export function StepInput({ store, grammar }: { store: Actor; grammar: Keyword[] }) {
  const [line, setLine] = useState("");
  const keywords = grammar.filter(({ live, place }) => live && ["step", "head"].includes(place));
  const first = line.trimStart().split(/\s/)[0];
  const keyword = keywords.find(({ name }) => name === first);
  return (
    <form
      onSubmit={async (event) => {
        event.preventDefault();
        if (line.trim() && (await store.act(line.trim()))) setLine("");
      }}
    >
      <label>
        <span class="visually-hidden">Scenario step</span>
        <input
          list="keywords"
          placeholder="or enter a step, such as hold-fetches 3"
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          value={line}
          onInput={(event) => setLine(event.currentTarget.value)}
        />
      </label>
      <datalist id="keywords">
        {keywords.map(({ name, place, doc }) => (
          <option key={`${place} ${name}`} value={name}>
            {doc.split(". ")[0]}
          </option>
        ))}
      </datalist>
      <button type="submit" disabled={!line.trim()}>
        Run
      </button>
      {keyword && <Help keyword={keyword} />}
    </form>
  );
}

function Help({ keyword }: { keyword: Keyword }) {
  return (
    <div class="help" aria-live="polite">
      <p>
        <InlineCode text={keyword.doc} />
      </p>
      <pre>{keyword.example}</pre>
      {keyword.args.length + keyword.props.length > 0 && (
        <dl>
          {keyword.args.map(({ name, is }) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{is}</dd>
            </div>
          ))}
          {keyword.props.map(({ name, doc }) => (
            <div key={name}>
              <dt>{name}=</dt>
              <dd>
                <InlineCode text={doc} />
              </dd>
            </div>
          ))}
        </dl>
      )}
    </div>
  );
}
