/** The node diagram: clients, brokers and controllers, with their status and actions. */

import { useRef } from "preact/hooks";
import type { Message } from "../engine/step_details";
import { clientName, clients, externalClients, INTERNAL_CLIENT } from "../model/clients";
import { cuts, faultLines } from "../model/faults";
import type { MessageAnimation } from "../model/messages";
import { controllerStatus, type Run } from "../model/report";
import type { Store } from "../studio";
import { Messages } from "./messages";
import { onSingleClick } from "./single_click";

interface Node {
  id: number;
  up: boolean;
  paused: boolean;
}

/** Returns the actions available for a node, as pairs of scenario keyword and label. */
function nodeActions({ up, paused }: Node): [string, string][] {
  if (!up) return [["start", "Start"]];
  const last: [string, string] = paused ? ["resume", "Resume"] : ["pause", "Pause"];
  return paused ? [["crash", "Crash"], last] : [["crash", "Crash"], ["stop", "Stop"], last];
}

interface Props {
  store: Pick<Store, "act">;
  run: Run;
  at: number;
  animation: MessageAnimation;
  /** Null while loading. */
  messages: Message[] | null;
  /** The number of partitions that each broker leads, if the run has only some of the partitions. */
  leaderCounts?: Record<number, number>;
}

export function Nodes({ store, run, at, animation, messages, leaderCounts }: Props) {
  const place = useRef<HTMLElement>(null);
  const state = run.steps[at]?.state;
  const before = run.steps[at - 1]?.state;
  const activeFaults = faultLines(run, at);
  if (!state) return null;
  const declared = clients(run, at);
  const others = externalClients(run, declared);
  const names = new Map([
    ...["", INTERNAL_CLIENT].map((id): [string, string] => [`client ${id}`, clientName(id)]),
    ...state.brokers.map(({ id }): [string, string] => [`node ${id}`, `broker ${id}`]),
    ...state.controllers.map(({ id }): [string, string] => [`node ${id}`, `controller ${id}`]),
  ]);
  const buttons = (name: string, node: Node) => (
    <span class="node-actions">
      {nodeActions(node).map(([keyword, label], index) => (
        <button
          // Keyed by index, so that a button keeps the focus when its action changes.
          key={index}
          type="button"
          class="small"
          aria-label={`${label} ${name} ${node.id}`}
          onClick={onSingleClick(() => store.act(`${keyword} ${node.id}`))}
        >
          {label}
        </button>
      ))}
    </span>
  );
  return (
    <section class="topology" aria-label="Nodes and clients" ref={place}>
      <ul class="clients" aria-label="Clients">
        {declared.map(({ name, role, settings, results }) => (
          <li key={name} data-place={`client ${name}`}>
            <b>
              {role} {name}
            </b>{" "}
            <small>{settings}</small>
            {results.map((line) => (
              <span key={line} class="client-result">
                {line}
              </span>
            ))}
          </li>
        ))}
        {others.map(({ place, name, ids }) => (
          <li key={place} data-place={place} title={ids}>
            <b>{name}</b> <small>{ids}</small>
          </li>
        ))}
      </ul>
      <ul class="brokers" aria-label="Brokers">
        {state.brokers.map((broker) => {
          const leads = leaderCounts
            ? leaderCounts[broker.id]
            : state.partitions.filter(({ leader }) => leader === broker.id).length;
          const none = broker.fenced === null ? "leadership unknown" : "leads no partitions";
          const old = before?.brokers.find(({ id }) => id === broker.id);
          return (
            <li
              key={broker.id}
              class={`node ${statusClass(broker, broker.fenced || broker.waiting)}`}
              data-place={`node ${broker.id}`}
            >
              <b>Broker {broker.id}</b>
              <span class={`node-status ${old && old.words !== broker.words ? "changed" : ""}`}>{broker.words}</span>
              <small>{leads ? `leads ${leads === 1 ? "1 partition" : `${leads} partitions`}` : none}</small>
              {buttons("broker", broker)}
            </li>
          );
        })}
      </ul>
      <ul class="controllers" aria-label="Controllers">
        {state.controllers.map((controller) => {
          const old = before?.controllers.find(({ id }) => id === controller.id);
          const status = controllerStatus(controller);
          return (
            <li
              key={controller.id}
              class={`node ${statusClass(controller, false)}`}
              data-place={`node ${controller.id}`}
            >
              <details>
                <summary>
                  <b>Controller {controller.id}</b>{" "}
                  <span class={old && controllerStatus(old) !== status ? "changed" : ""}>{status}</span>
                </summary>
                {buttons("controller", controller)}
              </details>
            </li>
          );
        })}
      </ul>
      <Messages place={place} animation={animation} messages={messages} names={names} cuts={cuts(state.faults)} />
      {activeFaults.length > 0 && (
        <div class="active-faults">
          <b>Active faults:</b>{" "}
          <ul>
            {activeFaults.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
          <button type="button" class="small" onClick={() => store.act("heal")}>
            Heal all
          </button>
        </div>
      )}
    </section>
  );
}

function statusClass({ up, paused }: Node, isOut: boolean): string {
  if (!up) return "down";
  if (paused) return "paused";
  return isOut ? "fenced" : "up";
}
