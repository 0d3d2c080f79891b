// Computes facts about a run with one partition from its snapshots, and its clients' requests and responses.
// It must not use expectations, trace events or `record_changes`, on which the feedback under test relies.

const logOf = (state, broker) => state.partitions[0]?.replicas.find((replica) => replica.broker === broker)?.log;

export class Facts {
  /** `continued` returns the facts after further steps. */
  constructor({ steps }, continued) {
    this.steps = steps;
    this.continued = continued;
    this.states = steps.map(({ state }) => state);
    this.state = this.states.at(-1);
    this.leader = this.state.partitions[0].leader;
    this.isr = this.state.partitions[0].isr;
  }

  isUp(node) {
    return [...this.state.brokers, ...this.state.controllers].some(({ id, up }) => id === node && up);
  }

  /** Returns whether a broker is running, but the controller has not admitted it yet. */
  isStarting(broker) {
    return this.state.brokers.some(({ id, waiting }) => id === broker && waiting);
  }

  /** Returns whether a broker is running and has opened its log. */
  isServing(broker) {
    return Boolean(logOf(this.state, broker));
  }

  /** Returns the records of a replica. For a broker that is down, these are the last that it had. */
  log(broker) {
    return this.states
      .map((state) => logOf(state, broker))
      .findLast(Boolean)
      .records.map(({ value }) => value);
  }

  has(broker, ...records) {
    return records.every((record) => this.log(broker).includes(record));
  }

  /** Returns the brokers that have a record, such as "1,2". */
  copies(record) {
    const brokers = this.state.brokers.map(({ id }) => id);
    return brokers.filter((broker) => this.has(broker, record)).join();
  }

  /** Returns the records that have ever been below a leader's high watermark. */
  get committed() {
    const committed = new Set();
    for (const state of this.states) {
      const log = logOf(state, state.partitions[0].leader);
      for (const { offset, value } of log?.records ?? []) {
        if (offset < log.high_watermark) committed.add(value);
      }
    }
    return [...committed];
  }

  /** Returns the matches of a pattern in the results that the clients have received. */
  responses(pattern) {
    return this.steps.flatMap((step) => step.client_results.map((result) => result.match(pattern))).filter(Boolean);
  }

  acknowledged(producer = "shop") {
    const results = this.responses(`^${producer}: "(.+)" acknowledged at offset`);
    return results.flatMap(([, names]) => names.split(/", "|" … "/));
  }

  /** Returns the records that a consumer without a group has received, such as "abab". */
  consumed(consumer) {
    const reads = this.responses(`^${consumer}: read (\\d+) records? from .* on broker (\\d+), next offset (\\d+)`);
    return reads.flatMap(([, count, broker, end]) => this.log(Number(broker)).slice(end - count, end)).join("");
  }

  /** Returns whether a step has run without an error. */
  ran(step) {
    return this.steps.some(({ text }) => text === step);
  }

  /** Returns whether a serving leader lacks one of these records. */
  leaderLacks(records) {
    return this.isServing(this.leader) && !this.has(this.leader, ...records);
  }

  /** Returns whether a broker has ever been listed as the leader while it was down. */
  ledWhileDown(broker) {
    const isDown = ({ id, up }) => id === broker && !up;
    return this.states.some(({ brokers, partitions }) => partitions[0].leader === broker && brokers.some(isDown));
  }
}
