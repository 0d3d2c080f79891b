//! Spreads the replicas of new partitions evenly over brokers and racks (`StripedReplicaPlacer`).
//!
//! First replicas are assigned to brokers round-robin, to spread the leaders. The other replicas
//! are assigned to racks round-robin, preferring unfenced brokers within a rack. Each partition
//! starts one position further on.

use klamm_common::{NodeId, Rng};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

/// A broker that can be assigned replicas.
#[derive(Debug, Clone)]
pub(crate) struct UsableBroker {
    pub(crate) id: NodeId,
    pub(crate) rack: Option<StrBytes>,
    pub(crate) fenced: bool,
}

/// Brokers that are picked round-robin, from an offset that advances with each epoch.
#[derive(Debug, Default)]
struct BrokerList {
    brokers: Vec<NodeId>,
    index: usize,
    offset: usize,
    epoch: usize,
}

impl BrokerList {
    fn initialize(&mut self, rng: &mut Rng) {
        if !self.brokers.is_empty() {
            self.brokers.sort();
            self.offset = rng.below(self.brokers.len() as u64) as usize;
        }
    }

    fn next(&mut self, epoch: usize) -> Option<NodeId> {
        if self.brokers.is_empty() {
            return None;
        }
        if self.epoch != epoch {
            self.epoch = epoch;
            self.index = 0;
            self.offset = (self.offset + 1) % self.brokers.len();
        }
        if self.index >= self.brokers.len() {
            return None;
        }
        let broker = self.brokers[(self.index + self.offset) % self.brokers.len()];
        self.index += 1;
        Some(broker)
    }
}

#[derive(Debug, Default)]
struct Rack {
    unfenced: BrokerList,
    fenced: BrokerList,
}

impl Rack {
    fn next(&mut self, epoch: usize) -> Option<NodeId> {
        self.unfenced.next(epoch).or_else(|| self.fenced.next(epoch))
    }
}

/// The racks, sorted by name, with the unnamed rack first.
struct RackList {
    racks: Vec<Rack>,
    total: usize,
    unfenced: usize,
    epoch: usize,
    offset: usize,
}

impl RackList {
    fn new(brokers: impl Iterator<Item = UsableBroker>, rng: &mut Rng) -> Self {
        let mut by_name: SortedMap<Option<StrBytes>, Rack> = SortedMap::new();
        let (mut total, mut unfenced) = (0, 0);
        for broker in brokers {
            let rack = by_name.entry(broker.rack).or_default();
            if broker.fenced {
                rack.fenced.brokers.push(broker.id);
            } else {
                rack.unfenced.brokers.push(broker.id);
                unfenced += 1;
            }
            total += 1;
        }
        let mut racks: Vec<Rack> = by_name.into_values().collect();
        for rack in &mut racks {
            rack.fenced.initialize(rng);
            rack.unfenced.initialize(rng);
        }
        let offset = if racks.is_empty() { 0 } else { rng.below(racks.len() as u64) as usize };
        Self { racks, total, unfenced, epoch: 0, offset }
    }

    /// Places the replicas of one partition. Both loops terminate only if there is an unfenced
    /// broker and `replicas` does not exceed the broker count; the caller checks this.
    fn place(&mut self, replicas: usize, rng: &mut Rng) -> Vec<NodeId> {
        // Every unfenced broker has been a leader once. Shuffle, so that the next round does not
        // repeat the same replica sets. This is pointless with a single unfenced broker.
        if self.epoch == self.unfenced && self.unfenced > 1 {
            shuffle(&mut self.racks, rng);
            for rack in &mut self.racks {
                shuffle(&mut rack.fenced.brokers, rng);
                shuffle(&mut rack.unfenced.brokers, rng);
            }
            self.epoch = 0;
        }
        if self.offset == self.racks.len() {
            self.offset = 0;
        }
        let mut chosen = Vec::with_capacity(replicas);
        let mut first_rack = self.offset;
        loop {
            if let Some(broker) = self.racks[first_rack].unfenced.next(self.epoch) {
                chosen.push(broker);
                break;
            }
            first_rack = (first_rack + 1) % self.racks.len();
        }
        // Skip the leader's rack once, since it already has a replica.
        let mut skip = Some(first_rack);
        let mut rack = self.offset;
        while chosen.len() < replicas {
            if skip == Some(rack) {
                skip = None;
            } else if let Some(broker) = self.racks[rack].next(self.epoch) {
                chosen.push(broker);
            }
            rack = (rack + 1) % self.racks.len();
        }
        self.epoch += 1;
        self.offset += 1;
        chosen
    }
}

fn shuffle<T>(items: &mut [T], rng: &mut Rng) {
    for i in (1..items.len()).rev() {
        items.swap(i, rng.below(i as u64 + 1) as usize);
    }
}

/// Returns the replicas for `partitions` new partitions, or the message for an
/// `INVALID_REPLICATION_FACTOR` error.
pub(crate) fn place(
    partitions: usize,
    replicas: i16,
    brokers: impl Iterator<Item = UsableBroker>,
    rng: &mut Rng,
) -> Result<Vec<Vec<NodeId>>, String> {
    let mut racks = RackList::new(brokers, rng);
    let replication_factor = usize::try_from(replicas).unwrap_or(0);
    if replication_factor == 0 {
        return Err(format!(
            "Invalid replication factor {replicas}: the replication factor must be positive."
        ));
    }
    if racks.unfenced == 0 {
        return Err(
            "All brokers are currently fenced, or have all their log directories cordoned.".to_owned()
        );
    }
    if replication_factor > racks.total {
        return Err(format!(
            "The target replication factor of {replicas} cannot be reached because only {} broker(s) are \
             registered or some brokers have all their log directories cordoned.",
            racks.total
        ));
    }
    Ok((0..partitions).map(|_| racks.place(replication_factor, rng)).collect())
}
