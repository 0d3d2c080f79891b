/** The action panel: send, read, advance time, cut a link, or enter any step. */

import { useEffect, useState } from "preact/hooks";
import type { Keyword } from "../engine/engine";
import { clients, freshRecord } from "../model/clients";
import type { Run } from "../model/report";
import type { Store } from "../studio";
import { InlineCode } from "./inline_code";

type Actor = Pick<Store, "act">;

interface Props {
  store: Pick<Store, "act" | "engine">;
  run: Run;
  at: number;
  text: string;
}

export function Play({ store, run, at, text }: Props) {
  const state = run.steps[at]?.state;
  const known = clients(run, at);
  const producers = known.filter(({ role, settings }) => role === "producer" && !settings.includes("transactional"));
  const consumers = known.filter(({ role, settings }) => role === "consumer" && !settings.includes("group="));
  const partitions = state?.partitions.map(({ name }) => name) ?? [];
  const [chosen, setChosen] = useState("");
  const [keywords, setKeywords] = useState<Keyword[]>([]);
  useEffect(() => {
    // The step input also works without the grammar.
    store.engine.keywords().then(setKeywords, () => {});
  }, [store.engine]);
  const partition = partitions.includes(chosen) ? chosen : (partitions[0] ?? "");
  const only = partitions.length === 1;
  const send = () => {
    const producer = producers[0]?.name ?? "sender";
    const declaration = producers.length ? "" : "producer sender\n";
    return store.act(`${declaration}send ${producer} ${freshRecord(text)}${only ? "" : ` to=${partition}`}`);
  };
  const read = () => {
    const consumer = consumers[0]?.name ?? "reader";
    const declaration = consumers.length ? "" : "consumer reader\n";
    return store.act(`${declaration}consume ${consumer}${only ? "" : ` ${partition}`}`);
  };
  return (
    <section class="actions" aria-label="Actions">
      <div class="quick">
        {partitions.length > 1 && (
          <label>
            <span class="visually-hidden">Partition</span>
            <select value={partition} onChange={(event) => setChosen(event.currentTarget.value)}>
              {partitions.map((name) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          </label>
        )}
        <button type="button" disabled={!partition} onClick={send}>
          Send a record
        </button>
        <button type="button" disabled={!partition} onClick={read}>
          Read
        </button>
        <Advance store={store} />
        <Cut store={store} nodes={[...(state?.brokers ?? []), ...(state?.controllers ?? [])]} text={text} />
        <Topic store={store} partitions={partitions} brokers={state?.brokers.filter(({ up }) => up).length ?? 0} />
      </div>
      <StepInput store={store} grammar={keywords} />
    </section>
  );
}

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
  const [from, setFrom] = useState("1");
  const [to, setTo] = useState("2");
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

/** The partition counts offered for a new topic. */
const SIZES = ["1", "3", "6", "12"];

function Topic({ store, partitions, brokers }: { store: Actor; partitions: string[]; brokers: number }) {
  const [size, setSize] = useState("3");
  const create = () => {
    const topics = new Set(partitions.map((name) => name.replace(/-\d+$/, "")));
    let number = 1;
    while (topics.has(`topic${number}`)) number += 1;
    return store.act(`create-topic topic${number} partitions=${size} replication-factor=${Math.min(3, brokers)}`);
  };
  return (
    <span class="button-group">
      <button type="button" disabled={!brokers} onClick={create}>
        New topic
      </button>
      <select
        aria-label="Partition count"
        title="Partitions"
        value={size}
        onChange={(event) => setSize(event.currentTarget.value)}
      >
        {SIZES.map((size) => (
          <option key={size}>{size}</option>
        ))}
      </select>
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
