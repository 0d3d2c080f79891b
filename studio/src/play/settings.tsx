/** The cluster's settings on the stage, and the dialog that changes them. */

import { useState } from "preact/hooks";
import type { Partition, State } from "../model/report";
import { Dialog, Field } from "../ui";
import { alterStep, type ClusterSettings, needsNewCluster } from "./cluster_settings";

/** The size of the largest cluster that is legible on the stage. */
const [MAX_BROKERS, MAX_PARTITIONS] = [5, 6];

interface SummaryProps {
  settings: ClusterSettings;
  /** Null for a cluster that cannot be changed. */
  onEdit: (() => void) | null;
}

export function SettingsSummary({ settings, onEdit }: SummaryProps) {
  return (
    <>
      <p class="play-settings">
        {settings.partitions > 1 && (
          <span>
            Partitions <b>{settings.partitions}</b>
          </span>
        )}
        <span>
          Replication factor <b>{settings.replicationFactor}</b>
        </span>
        <span>
          min.insync.replicas <b>{settings.minInsyncReplicas}</b>
        </span>
        <span>
          Unclean elections <b>{settings.uncleanElection ? "on" : "off"}</b>
        </span>
      </p>
      {onEdit && (
        <button type="button" class="small" onClick={onEdit}>
          Settings
        </button>
      )}
    </>
  );
}

interface ElectionProps {
  state: State;
  partition: Partition;
  act: (steps: string) => void;
}

/** Offers the unclean election that a partition waits for. Enabling the setting does not trigger one. */
export function PendingUncleanElection({ state, partition, act }: ElectionProps) {
  const hasCandidate = state.brokers.some(
    ({ id, up, fenced }) => up && !fenced && partition.replicas.some(({ broker }) => broker === id),
  );
  if (partition.leader !== null || !partition.unclean_election || !hasCandidate) return null;
  return (
    <p class="row play-election">
      By default, the controller checks for unclean elections every 5 minutes.
      <button type="button" class="small" onClick={() => act(`elect unclean ${partition.name}`)}>
        Elect a leader now
      </button>
    </p>
  );
}

interface DialogProps {
  topic: string;
  current: ClusterSettings;
  act: (steps: string) => void;
  onNewCluster: (settings: ClusterSettings) => void;
  onClose: () => void;
}

type Count = Exclude<keyof ClusterSettings, "uncleanElection">;

export function SettingsDialog({ topic, current, act, onNewCluster, onClose }: DialogProps) {
  const [draft, setDraft] = useState(current);
  const replicationFactor = Math.min(draft.replicationFactor, draft.brokers);
  const isNew = needsNewCluster(current, { ...draft, replicationFactor });
  const maxInsync = isNew ? replicationFactor : Math.max(replicationFactor, current.minInsyncReplicas);
  const wanted = { ...draft, replicationFactor, minInsyncReplicas: Math.min(draft.minInsyncReplicas, maxInsync) };
  const step = alterStep(topic, current, wanted);
  const count = (label: string, key: Count, max: number) => (
    <Field label={label}>
      <select
        value={wanted[key]}
        onChange={(event) => setDraft({ ...draft, [key]: Number(event.currentTarget.value) })}
      >
        {Array.from({ length: max }, (_, index) => (
          <option key={index}>{index + 1}</option>
        ))}
      </select>
    </Field>
  );
  const submit = (event: Event) => {
    event.preventDefault();
    if (isNew) onNewCluster(wanted);
    else if (step) act(step);
    onClose();
  };
  return (
    <Dialog title="Settings" class="play-settings-dialog" onClose={onClose}>
      <form class="stack" onSubmit={submit}>
        <fieldset>
          <legend>Cluster</legend>
          <p class="quiet">A change replaces this cluster and its steps with a new cluster.</p>
          {count("Brokers", "brokers", Math.max(MAX_BROKERS, current.brokers))}
          {count("Partitions", "partitions", Math.max(MAX_PARTITIONS, current.partitions))}
          {count("Replication factor", "replicationFactor", wanted.brokers)}
        </fieldset>
        <fieldset>
          <legend>Topic {!isNew && topic}</legend>
          <p class="quiet">These settings can change while the cluster runs.</p>
          {count("min.insync.replicas", "minInsyncReplicas", maxInsync)}
          <Field label="Unclean elections">
            <select
              value={wanted.uncleanElection ? "on" : "off"}
              onChange={(event) => setDraft({ ...draft, uncleanElection: event.currentTarget.value === "on" })}
            >
              <option>off</option>
              <option>on</option>
            </select>
          </Field>
        </fieldset>
        <div class="row">
          <button type="submit" class="primary" disabled={!isNew && !step}>
            {isNew ? "Start a new cluster" : "Apply"}
          </button>
          <button type="button" onClick={onClose}>
            Cancel
          </button>
        </div>
      </form>
    </Dialog>
  );
}
