// States what each task's goal and hints mean, as predicates on the `Facts` of a run.

/** Returns the records that a new consumer receives. */
const readable = async (facts) => (await facts.continued("consumer probe; consume probe")).consumed("probe");

const leaderAfterAMinute = async (facts) => (await facts.continued("advance 1m")).leader;

const hasDuplicate = (facts) => new Set(facts.log(facts.leader)).size < facts.log(facts.leader).length;

const hasQuorum = ({ state }) => state.controllers.filter(({ up }) => up).length > state.controllers.length / 2;

const bobAcquired = (facts) => facts.responses(/^bob acquires a$/).length > 0;

const bobCanAcquire = async (facts) => bobAcquired(await facts.continued("share-poll bob"));

/** Returns whether broker 1 returns as the leader, with every acknowledged record. */
async function recoversEveryRecord(facts) {
  const later = await facts.continued(facts.isUp(1) ? "advance 15s" : "start 1; advance 15s");
  return later.leader === 1 && later.isServing(1) && later.has(1, ...facts.acknowledged());
}

/** Returns whether a new `read_committed` consumer stops before a record. */
async function isBlocked(facts, record) {
  const later = await facts.continued("consumer probe isolation=read_committed; consume probe");
  const [[, nextOffset]] = later.responses(/^probe: .* next offset (\d+)/);
  return Number(nextOffset) <= facts.log(1).indexOf(record);
}

/**
 * The oracle of each chapter. The full test tries every sequence of up to `depth` actions. `examples`
 * are sequences that the quick test tries too.
 */
export const ORACLES = {
  log: {
    depth: 4,
    examples: [["Read from offset 1", "Read from offset 0"]],
    goal: (facts) => [...facts.consumed("billing")].sort().join("") === "aabb",
    hints: {
      "The consumer has not received a record yet.": (facts) => facts.consumed("billing") === "",
      "The consumer has received each record once.": (facts) => facts.consumed("billing") === "ab",
      "The consumer has received b more often than a, and every read of a returns b too.": (facts) =>
        facts.consumed("billing").split("b").length > facts.consumed("billing").split("a").length,
    },
  },
  replication: {
    depth: 4,
    goal: async (facts) => !facts.isUp(1) && !facts.isUp(2) && (await readable(facts)) === "ab",
    hints: {
      "Broker 1 is still running.": (facts) => facts.isUp(1),
      "Broker 2 is still running.": (facts) => facts.isUp(2),
      "Broker 3 is not the leader yet, because the controller needs time to notice a crash.": async (facts) =>
        !facts.isUp(facts.leader) && (await leaderAfterAMinute(facts)) === 3,
    },
  },
  "high-watermark": {
    depth: 5,
    examples: [["Block the fetches of broker 3", "Send the record c", "Unblock the fetches"]],
    goal: async (facts) => facts.has(facts.leader, "c") && (await readable(facts)) === "ab",
    hints: {
      "The leader does not have a third record yet.": (facts) => facts.log(facts.leader).length === 2,
      "Every follower has copied c, so it is committed.": (facts) =>
        facts.copies("c") === "1,2,3" && facts.committed.includes("c"),
    },
  },
  isr: {
    depth: 5,
    goal: (facts) => facts.committed.includes("c") && facts.isUp(3) && !facts.has(3, "c"),
    hints: {
      "Broker 3 is down, but it must keep running.": (facts) => !facts.isUp(3),
      "Broker 3 has copied c.": (facts) => facts.has(3, "c"),
      "The leader does not have a third record yet.": (facts) => facts.log(facts.leader).length === 2,
      "Broker 3 is still in the ISR, so the high watermark waits for it. Its lag counts from its last fetch, but the leader removes only a follower that lacks a record, and checks that every 15 seconds.":
        (facts) => facts.isr.includes(3) && facts.copies("c") === "1,2" && !facts.committed.includes("c"),
    },
  },
  acks: {
    depth: 5,
    examples: [
      [
        "Send a record",
        "Block the fetches of 2 and 3",
        "Send a record",
        "Crash broker 1",
        "Wait 15 seconds",
        "Start broker 1",
      ],
      ["Block the fetches of 2 and 3", "Send a record", "Crash broker 1", "Start broker 1", "Send a record"],
      [
        "Block the fetches of 2 and 3",
        "Send a record",
        "Wait 15 seconds",
        "Wait 15 seconds",
        "Wait 15 seconds",
        "Crash broker 1",
        "Wait 15 seconds",
      ],
    ],
    goal: (facts) => facts.leaderLacks(facts.acknowledged()),
    hints: {
      "Broker 1 has crashed, but the controller still lists it as the leader.": (facts) =>
        facts.ledWhileDown(1) && !facts.isServing(1) && facts.leader === 1,
      "Broker 1 has restarted, but cannot serve requests until the controller has noticed its crash. Until then, the controller lists it as the leader.":
        (facts) => facts.isStarting(1) && facts.leader === 1,
      "Every replica has every acknowledged record, so a crash would lose nothing.": (facts) =>
        facts.acknowledged().every((record) => facts.copies(record) === "1,2,3"),
      "Only broker 1 has the latest acknowledged record, and it is still the leader.": (facts) =>
        facts.copies(facts.acknowledged().at(-1)) === "1" && facts.leader === 1 && !facts.isStarting(1),
      "The latest acknowledged record has only one copy. But the followers have left the ISR, so neither can take over.":
        async (facts) =>
          facts.copies(facts.acknowledged().at(-1)) === "1" &&
          facts.isr.join() === "1" &&
          (await facts.continued("crash 1; advance 15s")).leader === null,
      "No follower is in the ISR, so the partition waits for broker 1, which has every acknowledged record on its disk.":
        async (facts) =>
          facts.leader === null && facts.isr.every((broker) => broker === 1) && (await recoversEveryRecord(facts)),
      "A follower has taken over, and has every acknowledged record. To try again with broker 1 as the leader, restart the task.":
        (facts) =>
          [2, 3].includes(facts.leader) &&
          facts.has(facts.leader, ...facts.acknowledged()) &&
          facts.states[0].partitions[0].leader === 1,
    },
  },
  faults: {
    depth: 4,
    examples: [["Send a record", "Drop the next response", "Send a record", "Wait 10 seconds"]],
    goal: hasDuplicate,
    hints: {
      "The log is still empty.": (facts) => facts.log(facts.leader).length === 0,
      "Each record in the log was written only once.": (facts) =>
        facts.log(facts.leader).length > 0 && !hasDuplicate(facts),
    },
  },
  elections: {
    depth: 5,
    examples: [["Crash broker 1", "Wait 15 seconds"]],
    goal: (facts) => !facts.isUp(1) && facts.isServing(facts.leader) && !facts.ledWhileDown(1),
    hints: {
      "Broker 1 is still running.": (facts) => facts.isUp(1),
      "Broker 1 has crashed, but the controller still lists it as the leader.": (facts) =>
        facts.ledWhileDown(1) && !facts.isServing(1) && facts.leader === 1,
      "Broker 2 is the leader, but the controller first had to wait for missing heartbeats.": (facts) =>
        facts.leader === 2 && facts.ledWhileDown(1),
    },
  },
  "leader-epochs": {
    depth: 5,
    goal: (facts) => facts.log(1).length > 2 && facts.log(2).length > 2 && facts.log(1)[2] !== facts.log(2)[2],
    hints: {
      "Broker 2 has copied c, so both brokers have the same record at offset 2.": (facts) =>
        facts.log(1)[2] === "c" && facts.log(2)[2] === "c",
      "Broker 2 rejected d, because it was not the leader.": (facts) =>
        facts.responses(/^shop: "d" failed with NOT_LEADER_OR_FOLLOWER/).length > 0 && !facts.has(2, "d"),
      "Broker 1 is still the only leader.": (facts) =>
        facts.states.every(({ partitions }) => partitions[0].leader === 1),
      "Broker 1 has no record at offset 2 yet.": (facts) => facts.log(1).length === 2,
      "Broker 2 has no record at offset 2 yet.": (facts) => facts.log(2).length === 2,
    },
  },
  "unclean-elections": {
    depth: 4,
    examples: [
      [
        "Send a record",
        "Block the fetches of broker 2",
        "Send a record",
        "Wait a minute",
        "Crash broker 1",
        "Wait a minute",
        "Request an unclean election",
      ],
      ["Block the fetches of broker 2", "Send a record", "Crash broker 1", "Wait a minute"],
    ],
    goal: (facts) => facts.leaderLacks(facts.committed),
    hints: {
      "Both replicas have the same records, so a crash would lose nothing.": (facts) =>
        facts.log(1).join() === facts.log(2).join(),
      "Broker 2 lacks a record. It is still in the ISR, so that record is not committed yet.": (facts) =>
        facts.isr.includes(2) && !facts.has(2, ...facts.log(1)) && facts.has(2, ...facts.committed),
      "Broker 2 lacks a committed record, but broker 1 is still running.": (facts) =>
        facts.isUp(1) && !facts.has(2, ...facts.committed),
      "Broker 1 has crashed, but the controller still lists it as the leader.": (facts) =>
        facts.ledWhileDown(1) && !facts.isServing(1) && facts.leader === 1,
      "The partition has no leader, because broker 2 is not in the ISR.": (facts) =>
        facts.leader === null && !facts.isUp(1) && !facts.isr.includes(2),
      "Broker 1 crashed while broker 2 had every committed record.": (facts) =>
        !facts.isUp(1) && facts.has(2, ...facts.committed),
    },
  },
  groups: {
    depth: 4,
    examples: [["Let bob join and read", "Crash ann", "Let bob join and read"]],
    goal: (facts) => facts.responses(/^bob: read 2 records: a b$/).length > 0,
    hints: {
      "The group has committed offset 2, so bob would start after both records.": (facts) =>
        facts.ran("commit ann") && facts.responses(/^ann: read 2 records/).length === 1,
      "The member ann still owns the partition.": async (facts) =>
        !facts.ran("kill-consumer ann") &&
        (await facts.continued("produce shop z; poll ann")).responses(/^ann: read .* z$/).length > 0,
      "The member bob has not received the records yet.": (facts) => facts.responses(/^bob: read [1-9]/).length === 0,
    },
  },
  transactions: {
    depth: 5,
    examples: [["Write a in a new transaction", "Commit the transaction"]],
    goal: async (facts) =>
      facts.acknowledged("other").some((record) => facts.committed.includes(record)) &&
      (await isBlocked(facts, facts.acknowledged("other").at(-1))),
    hints: {
      "The log is still empty.": (facts) => facts.log(1).length === 0,
      "No record follows the open transaction yet.": async (facts) =>
        facts.log(1).join() === "a" && (await isBlocked(facts, "a")),
      "No open transaction comes before b, so the consumer can read it.": async (facts) =>
        facts.has(1, "b") && !(await isBlocked(facts, "b")),
      "The transaction is committed, so it no longer blocks the consumer.": async (facts) =>
        facts.responses(/^shop: commit succeeded/).length > 0 && !(await isBlocked(facts, "a")),
    },
  },
  "share-groups": {
    depth: 5,
    goal: bobAcquired,
    hints: {
      "The record was rejected, so it is never delivered again.": async (facts) =>
        facts.ran("acknowledge ann reject") && !(await bobCanAcquire(facts)),
      "The record was accepted, so it is never delivered again.": async (facts) =>
        facts.ran("acknowledge ann accept") && !(await bobCanAcquire(facts)),
      "The record is available, but bob has not fetched it yet.": async (facts) =>
        !bobAcquired(facts) && (await bobCanAcquire(facts)),
      "The record is still locked for ann.": async (facts) =>
        !facts.steps.some(({ text }) => text.startsWith("acknowledge")) &&
        (await facts.continued("acknowledge ann accept")).steps.at(-1).passed,
    },
  },
  controller: {
    depth: 4,
    goal: (facts) => !facts.isUp(1) && facts.leader === 1 && !hasQuorum(facts),
    hints: {
      "Broker 1 is still running.": (facts) => facts.isUp(1),
      "Broker 2 has been elected.": (facts) => facts.leader === 2,
      "The controllers still have a quorum, so they will replace broker 1.": async (facts) =>
        hasQuorum(facts) && (await leaderAfterAMinute(facts)) === 2,
    },
  },
};
