//! A data directory, recordings, a trace and a simulator plan written by 084698b3.
//!
//! | File | Contents |
//! |---|---|
//! | `data` | Combined nodes 11, 25 and 27, with two transactions and a commit above offset 2^31 |
//! | `combined.rec` | The same nodes, with skipped offsets, a disk capacity, a crash, `fail-over` and `rolling-restart` |
//! | `compact.rec` | `compact` with an expired tombstone, and `apply-retention` directly after a write |
//! | `groups.rec` | A consumer of librdkafka, with `rebalance-mid-batch`, `redeliver` and `lose-ack` |
//! | `transactions.rec` | Transactions of librdkafka that time out or get an injected `PRODUCER_FENCED` |
//! | `recipes.rec` | Groups of both protocols and transactions, then `rolling-restart`, `fail-over` and `recreate-topic` |
//! | `run.trace` | The run of `recipes.rec` |
//! | `plan.sim` | A plan with `faults="0.5"` that loses a record with `truncate_to_hw` |

use klamm::NodeId;
use klamm::state::World;
use klamm_server::{Extent, replay_run};

use crate::support::unpack;
use crate::transcript;

/// Replays a recording, and requires that it matches the recorded run.
fn replay(name: &str) -> World {
    let replayed = replay_run(&unpack().path().join(name), Extent::All).unwrap();
    // `klamm_server` does not export `Fidelity`, so its variant cannot be named.
    assert_eq!(format!("{:?}", replayed.fidelity), "Same");
    replayed.world
}

/// Returns the offsets in a broker's log of a topic's first partition.
fn offsets(world: &World, broker: i32, topic: &str) -> Vec<i64> {
    let records = world.records(NodeId(broker), topic, 0, 0, usize::MAX).unwrap();
    records.iter().map(|record| record.offset).collect()
}

#[test]
fn stored_files_keep_their_contents() {
    transcript::run("stored.txt");
}

#[test]
fn combined_nodes_replay_identically() {
    let world = replay("combined.rec");
    for broker in [11, 25, 27] {
        assert_eq!(offsets(&world, broker, "t"), [3_000_000_000, 3_000_000_001, 3_000_000_002]);
    }
    let mut states = Vec::from_iter(world.quorum().values().map(|view| view.state));
    states.sort_unstable();
    assert_eq!(states, ["Follower", "Follower", "Leader"]);
}

#[test]
fn forced_compaction_and_retention_replay_identically() {
    let world = replay("compact.rec");
    for broker in [1, 2, 3] {
        assert_eq!(offsets(&world, broker, "t"), [2]);
        assert_eq!(offsets(&world, broker, "u"), [2]);
    }
}

#[test]
fn group_faults_replay_identically() {
    let billing = replay("groups.rec").group("billing").unwrap();
    assert_eq!((billing.group.state, billing.committed("orders", 0)), ("Empty", Some(5)));
}

#[test]
fn transaction_faults_replay_identically() {
    assert_eq!(replay("transactions.rec").partition("t", 0).unwrap().high_watermark(), Some(8));
}

#[test]
fn recipes_replay_identically() {
    let world = replay("recipes.rec");
    for (name, kind, state) in
        [("classic", "classic", "Stable"), ("modern", "consumer", "Stable"), ("relay", "classic", "Empty")]
    {
        let status = world.group(name).unwrap();
        assert_eq!((status.group.kind, status.group.state), (kind, state));
        assert_eq!(status.committed("orders", 0), Some(2));
    }
    assert_eq!(world.partition("orders", 0).unwrap().high_watermark(), Some(7));
    // The recreated topic has lost the record of its first partition.
    assert_eq!(world.partition("t", 0).unwrap().high_watermark(), Some(0));
    assert_eq!(world.partition("t", 1).unwrap().high_watermark(), Some(1));
}
