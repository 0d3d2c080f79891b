/**
 * A partition's replicas as a student would track them: from the fields of the displayed messages,
 * with Kafka's rules. Only a restart or retention, which are local events, give it a new offset.
 */

/** `replica.lag.time.max.ms` */
const MAX_LAG_MS = 30_000;

export class Replicas {
  /** For each broker: the epoch of each offset, the high watermark, and the applied metadata. */
  #replicas = new Map();

  constructor(name) {
    this.name = name;
  }

  /** Returns a broker's log end offset and high watermark. */
  offsets(broker) {
    const { epochs, highWatermark } = this.#of(broker);
    return { end: epochs.length, high_watermark: highWatermark };
  }

  /** Sets the roles in a cluster that has just started. */
  start({ leader, leader_epoch, isr, replicas }) {
    for (const { broker } of replicas) this.#applyMetadata(broker, { leader, leader_epoch, isr });
  }

  /** Applies a shot. `partition` is the one on the stage after it. */
  apply({ message, events, at_ms, state }, partition) {
    this.now = at_ms;
    this.brokers = state.brokers;
    // The fetches of a broker's former process no longer count.
    for (const { id, fenced, up, waiting } of state.brokers) {
      if (!fenced || (up && !waiting)) continue;
      for (const replica of this.#replicas.values()) forgetCatchingUp(replica, id);
    }
    this.minIsr = Math.min(partition.min_insync_replicas, partition.replicas.length);
    for (const { kind, node } of events) {
      if (kind === "NodeStopped") Object.assign(this.#of(node), { leader: null, epoch: null, hasRestarted: true });
    }
    for (const { broker, log, role } of partition.replicas) {
      const replica = this.#of(broker);
      if (!role) continue;
      if (replica.hasRestarted) {
        // The stage shows what the broker has recovered from its disk.
        replica.epochs.length = Math.min(replica.epochs.length, log.end);
        Object.assign(replica, { highWatermark: log.high_watermark, hasRestarted: false });
      }
      const hasDeleted = events.some(({ kind, node }) => kind === "SegmentsDeleted" && node === broker);
      if (hasDeleted) replica.highWatermark = Math.max(replica.highWatermark, log.start);
    }
    const isDelivered = message?.delivery === "arrives" && message.to !== null;
    for (const part of isDelivered ? message.parts : []) {
      if (part.partition === this.name) this.#receive(message, part);
    }
    // The leader can reject the records, recognize a retry, or first ask the transaction coordinator.
    for (const { kind, node, replication } of events) {
      if (kind === "Appended" && replication.partition === this.name) this.#appendLastReceived(node);
    }
  }

  #appendLastReceived(broker) {
    const leader = this.#of(broker);
    if (leader.leader !== broker) return;
    leader.epochs.push(...Array(leader.lastReceived).fill(leader.epoch));
    this.#advanceIfLeading(broker);
  }

  #of(broker) {
    if (!this.#replicas.has(broker)) this.#replicas.set(broker, { epochs: [], highWatermark: 0, leader: null });
    return this.#replicas.get(broker);
  }

  #receive({ from, to }, part) {
    const replica = this.#of(to);
    const leadership = () => JSON.stringify([replica.leader, replica.epoch, replica.isr]);
    const before = leadership();
    const isStarting = this.brokers.some(({ id, waiting }) => id === to && waiting);
    if (isStarting && part.kind === "fetch") return;
    switch (part.kind) {
      case "produce":
      case "marker":
        replica.lastReceived = part.records?.count ?? 1;
        break;
      case "fetch":
        if (from !== null) this.#onFollowerFetch(to, from, part);
        break;
      case "fetch-result":
        if (replica.leader === from && !part.error) this.#onFetchResult(replica, this.#of(from), part);
        break;
      case "isr-proposal":
        for (const id of this.#of(from).isr ?? []) if (!part.isr.includes(id)) forgetCatchingUp(this.#of(from), id);
        break;
      case "isr-result":
        if (!part.error) replica.isr = part.isr;
        break;
      case "metadata":
        this.#applyMetadata(to, part);
        break;
    }
    // A leader does not recompute its high watermark when it learns only that a follower is fenced.
    const isPartitionChange = part.kind === "metadata" && leadership() !== before;
    if (part.kind === "isr-result" || isPartitionChange) this.#advanceIfLeading(to);
  }

  #applyMetadata(broker, { leader, leader_epoch, isr, inactive = [] }) {
    const replica = this.#of(broker);
    if (replica.leader !== broker || replica.epoch !== leader_epoch) replica.followers = new Map();
    Object.assign(replica, { leader, epoch: leader_epoch, isr, inactive });
  }

  #onFollowerFetch(broker, follower, { offset, last_epoch }) {
    const leader = this.#of(broker);
    if (leader.leader !== broker || leader.epoch !== this.#of(follower).epoch) return;
    const diverges = last_epoch !== null && leader.epochs[offset - 1] !== last_epoch;
    if (diverges) return;
    const previous = leader.followers.get(follower);
    let caughtUpAt = previous?.caughtUpAt;
    if (offset >= leader.epochs.length) caughtUpAt = this.now;
    else if (previous && offset >= previous.leaderEnd) caughtUpAt = previous.fetchedAt;
    leader.followers.set(follower, { offset, caughtUpAt, fetchedAt: this.now, leaderEnd: leader.epochs.length });
    this.#advanceIfLeading(broker);
  }

  #onFetchResult(replica, leader, { records, high_watermark, diverging }) {
    if (diverging) {
      const ownEnd = replica.epochs.findLastIndex((epoch) => epoch <= diverging.epoch) + 1;
      replica.epochs.length = Math.min(ownEnd, diverging.end_offset);
      replica.highWatermark = Math.min(replica.highWatermark, replica.epochs.length);
      return;
    }
    for (let offset = replica.epochs.length; offset < (records.next_offset ?? 0); offset += 1) {
      replica.epochs.push(records.first.find((record) => record.offset === offset)?.epoch ?? leader.epochs[offset]);
    }
    replica.highWatermark = Math.min(high_watermark, replica.epochs.length);
  }

  #advanceIfLeading(broker) {
    const leader = this.#of(broker);
    if (leader.leader !== broker || leader.isr.length < this.minIsr) return;
    const offsets = [leader.epochs.length];
    for (const { id } of this.brokers.filter(({ id }) => id !== broker)) {
      const follower = leader.followers.get(id);
      // The leader also waits for a follower that is about to rejoin the ISR, as far as it knows.
      const isRejoining = !leader.inactive.includes(id) && this.now - follower?.caughtUpAt <= MAX_LAG_MS;
      if (leader.isr.includes(id) || isRejoining) offsets.push(follower?.offset ?? -1);
    }
    leader.highWatermark = Math.max(leader.highWatermark, Math.min(...offsets));
  }
}

function forgetCatchingUp(leader, id) {
  const follower = leader.followers?.get(id);
  if (follower) follower.caughtUpAt = undefined;
}
