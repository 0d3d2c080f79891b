//! The cluster and workload of a run, generated from the seed.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use klamm_common::Rng;
use klamm_common::legacy_behavior::LegacyBehaviors;
use klamm_sorted::SortedMap;
use klamm_world::{LinkSettings, ProducerSpec, TransactionalSpec, WatcherSpec};

use crate::cleanup_policy::CleanupPolicy;
use crate::fault_kind::FaultKind;
use crate::members::Member;
use crate::{strict, transactions};

/// A preset that determines the clusters, workloads and faults to generate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Profile {
    /// All kinds of clusters, workloads and faults. Some runs have group members, some have
    /// transactional producers, some have both, and some use every kind of fault.
    #[default]
    Default,
    /// Like [`Profile::Default`], without groups and transactions, and without request, breakpoint
    /// and coordinator faults.
    Replication,
    /// No faults, so any violation is a bug in normal operation.
    Calm,
    /// One small topic under many faults.
    Small,
    /// Like [`Profile::Small`], with two brokers, `min.insync.replicas=2`, and producers that may
    /// not use `acks=all`. Each broker is often elected while it lacks records of the other.
    Pair,
    /// Like [`Profile::Replication`], with unclean elections enabled and producers that may not use
    /// `acks=all`. Most data loss is expected.
    Lossy,
    /// Like [`Profile::Default`], with transactional producers and every kind of fault in every
    /// run.
    Transactions,
    /// Like [`Profile::Replication`], with three controllers, and voters that are added and
    /// removed.
    Voters,
    /// Production settings, groups, transactions and compaction, under the faults that Kafka
    /// promises to survive. Kafka's known defects are repaired, and no loss is expected.
    Strict,
}

impl Profile {
    /// All profiles.
    pub const ALL: [Self; 9] = [
        Self::Default,
        Self::Replication,
        Self::Calm,
        Self::Small,
        Self::Pair,
        Self::Lossy,
        Self::Transactions,
        Self::Voters,
        Self::Strict,
    ];

    /// Whether the profile has a single topic with a single partition.
    const fn is_small(self) -> bool {
        matches!(self, Self::Small | Self::Pair)
    }

    /// Returns the name used on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Default => "default",
            Self::Replication => "replication",
            Self::Calm => "calm",
            Self::Small => "small",
            Self::Pair => "pair",
            Self::Lossy => "lossy",
            Self::Transactions => "transactions",
            Self::Voters => "voters",
            Self::Strict => "strict",
        }
    }
}

/// The error for an unknown profile name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown profile {0:?}; expected one of {names}", names = Profile::ALL.map(Profile::name).join(", "))]
pub struct UnknownProfile(pub String);

impl FromStr for Profile {
    type Err = UnknownProfile;

    fn from_str(name: &str) -> Result<Self, UnknownProfile> {
        Self::ALL.into_iter().find(|p| p.name() == name).ok_or_else(|| UnknownProfile(name.to_owned()))
    }
}

/// An inclusive range of seeds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SeedRange {
    pub first: u64,
    pub last: u64,
}

/// An error from parsing a seed range.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SeedRangeError {
    /// The first seed is greater than the last.
    #[error("seed range {first}..{last} is reversed; did you mean {last}..{first}?")]
    Reversed { first: u64, last: u64 },
    /// The last seed is `u64::MAX`, which leaves no room for an exclusive end.
    #[error("the last seed must be at most {}", u64::MAX - 1)]
    TooLarge,
    /// The string is not a range.
    #[error("invalid seed range {0:?}; expected a range such as 1..1000, or a single seed such as 7")]
    Malformed(String),
}

impl FromStr for SeedRange {
    type Err = SeedRangeError;

    fn from_str(text: &str) -> Result<Self, SeedRangeError> {
        let number =
            |part: &str| part.trim().parse::<u64>().map_err(|_| SeedRangeError::Malformed(text.to_owned()));
        let (first, last) = match text.split_once("..") {
            Some((first, last)) => (number(first)?, number(last.strip_prefix('=').unwrap_or(last))?),
            None => (number(text)?, number(text)?),
        };
        if first > last {
            return Err(SeedRangeError::Reversed { first, last });
        }
        if last == u64::MAX {
            return Err(SeedRangeError::TooLarge);
        }
        Ok(Self { first, last })
    }
}

/// The parameters from which a plan is generated, in addition to the seed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlanParams {
    pub profile: Profile,
    /// The kinds of faults to inject, or `None` for those of the profile.
    pub faults: Option<Vec<FaultKind>>,
    /// The length of the fault phase, in simulated minutes.
    pub minutes: u64,
    /// The legacy behaviors to enable.
    pub legacy: LegacyBehaviors,
    /// The maximum `transaction.version` of transactional producers. At 0, leaders do not verify
    /// with the coordinator before they append. Below 2, producers abort without waiting for
    /// in-flight batches, which is the case that the newer versions make safe.
    pub transaction_version: u8,
    /// The keys of the repairs that [`Profile::Strict`] leaves off.
    pub disabled_repairs: Vec<&'static str>,
    /// Whether each broker is also a controller.
    pub combined: bool,
}

impl Default for PlanParams {
    fn default() -> Self {
        Self {
            profile: Profile::Default,
            faults: None,
            minutes: 2,
            legacy: LegacyBehaviors::NEWEST,
            transaction_version: 2,
            disabled_repairs: Vec::new(),
            combined: false,
        }
    }
}

/// The clients of a run in addition to plain producers and consumers, and whether every kind of
/// fault is enabled.
struct WorkloadMix {
    members: bool,
    transactions: bool,
    every_fault: bool,
}

impl WorkloadMix {
    fn random(rng: &mut Rng, profile: Profile) -> Self {
        match profile {
            Profile::Default => {
                let roll = rng.below(8);
                Self {
                    members: matches!(roll, 3 | 4 | 7),
                    transactions: matches!(roll, 5..=7),
                    every_fault: rng.chance(0.6),
                }
            }
            Profile::Transactions => Self { members: false, transactions: true, every_fault: true },
            Profile::Strict => Self { members: true, transactions: true, every_fault: true },
            _ => Self { members: false, transactions: false, every_fault: false },
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Topic {
    pub name: String,
    /// The number of partitions.
    pub partitions: i32,
    /// The replication factor.
    pub replicas: i16,
    /// `min.insync.replicas`
    pub min_isr: i32,
    /// `unclean.leader.election.enable`
    pub unclean: bool,
    /// The segment size in bytes. It is below the minimum of `segment.bytes`, so that small logs
    /// have several segments.
    pub segment_bytes: Option<i32>,
}

/// The cluster and workload of a run: everything in a plan except its faults.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// The seed of the world's random streams.
    pub seed: u64,
    /// The profile that the options were generated from.
    pub profile: Profile,
    /// The legacy behaviors that are enabled.
    pub legacy: LegacyBehaviors,
    /// Whether the faults have their effects of 0.3.0, as in the plan files of 0.4.0 and earlier.
    pub has_former_faults: bool,
    /// The length of the fault phase.
    pub duration: Duration,
    /// The number of brokers. Their ids start at 1.
    pub brokers: i32,
    /// The number of controllers. Their ids start at 100.
    pub controllers: i32,
    /// Whether the controllers run in the processes of the first brokers.
    pub combined: bool,
    /// The latency and jitter of every link.
    pub link: LinkSettings,
    /// Server properties.
    pub config: SortedMap<String, String>,
    pub topics: Vec<Topic>,
    /// The cleanup policies of the topics that have retention or compaction.
    pub cleanup_policies: SortedMap<String, CleanupPolicy>,
    pub producers: Vec<ProducerSpec>,
    pub transactional: Vec<TransactionalSpec>,
    /// The topics to consume, with one consumer per entry.
    pub consumers: Vec<String>,
    /// The topics that have a `read_committed` consumer.
    pub readers: Vec<String>,
    /// Clients that poll the end offsets of partitions.
    pub watchers: Vec<WatcherSpec>,
    /// The members of the consumer group.
    pub members: Vec<Member>,
    /// The relative frequency of each kind of fault. Kinds that are not listed never occur.
    pub weights: SortedMap<FaultKind, u64>,
    /// The mean time between faults.
    pub mean_fault_interval: Duration,
}

impl Options {
    /// Generates the options for a seed.
    pub fn from_seed(seed: u64, params: &PlanParams) -> Self {
        let stream = |name: &str| Rng::stream(seed, &format!("sim {name}"));
        let duration = Duration::from_secs(params.minutes * 60);
        let mut topology = stream("topology");
        let brokers = match params.profile {
            Profile::Small => 3,
            Profile::Pair => 2,
            Profile::Strict => i32::from(strict::REPLICAS) + topology.below(3) as i32,
            _ => 1 + topology.below(5) as i32,
        };
        let several = topology.chance(0.4) || params.profile == Profile::Voters;
        let controllers = if params.combined {
            brokers
        } else if several {
            3
        } else {
            1
        };
        let link = LinkSettings {
            latency: Duration::from_micros([0, 100, 1_000, 5_000][topology.below(4) as usize]),
            jitter: Duration::from_micros([0, 500, 3_000, 20_000][topology.below(4) as usize]),
        };
        let mut tuning = stream("config");
        let mut config = SortedMap::new();
        let mut set = |key: &str, value: u64| config.insert(key.to_owned(), value.to_string());
        set("replica.lag.time.max.ms", [2_000, 5_000, 30_000][tuning.below(3) as usize]);
        set("replica.fetch.wait.max.ms", [50, 500][tuning.below(2) as usize]);
        set("broker.session.timeout.ms", [3_000, 9_000][tuning.below(2) as usize]);
        set("broker.heartbeat.interval.ms", [500, 1_000][tuning.below(2) as usize]);
        set("offsets.topic.num.partitions", 2);
        set("offsets.topic.replication.factor", brokers.min(3) as u64);
        set("leader.imbalance.check.interval.seconds", [10, 60, 300][tuning.below(3) as usize]);
        let segment_bytes = [Some(16 << 10), None][tuning.below(2) as usize];
        set("log.flush.interval.messages", [1, 50, i64::MAX as u64][tuning.below(3) as usize]);
        config.insert("log.cleaner.enable".to_owned(), "false".to_owned());
        let topics = Self::random_topics(&mut stream("topics"), params.profile, brokers, segment_bytes);
        let cleanup_policies = Self::random_cleanup_policies(&stream, params.profile, &topics, &mut config);
        let producers = Self::random_producers(&mut stream("producers"), params, &topics);
        let mix = WorkloadMix::random(&mut stream("company"), params.profile);
        let mut transactional = Vec::new();
        if mix.transactions {
            let mut transactions = stream("transactions");
            transactions::configure(&mut transactions, params, brokers, &mut config);
            transactional = transactions::random_producers(&mut transactions, params, &topics);
        }
        let consumers: Vec<_> = topics.iter().map(|topic| topic.name.clone()).collect();
        let readers = if transactional.is_empty() { Vec::new() } else { consumers.clone() };
        let watchers = Self::random_watchers(&mut stream("watchers"), &topics);
        let mut members = Vec::new();
        if mix.members {
            members = Self::random_members(&mut stream("members"), &topics, duration);
            Self::set_random_group_config(&mut stream("group config"), &mut config);
        }
        let mut swarm = stream("swarm");
        let kinds: Vec<_> = match &params.faults {
            Some(kinds) => kinds.clone(),
            None if params.profile == Profile::Calm => Vec::new(),
            None if mix.every_fault => FaultKind::ALL[..FaultKind::EXTENDED_COUNT].to_vec(),
            None => FaultKind::ALL[..FaultKind::BASIC_COUNT].to_vec(),
        };
        let explicit_faults = params.faults.is_some();
        let weigh = |kind| {
            (
                kind,
                if explicit_faults { 1 + swarm.below(4) } else { [0, 1, 1, 2, 8][swarm.below(5) as usize] },
            )
        };
        let mut weights: SortedMap<_, _> =
            kinds.into_iter().map(weigh).filter(|(_, weight)| *weight > 0).collect();
        if params.profile == Profile::Voters && !explicit_faults {
            // About one in three faults, regardless of the other weights.
            weights.insert(FaultKind::Voters, 2 + weights.values().sum::<u64>() / 2);
        }
        let mean_fault_interval = Duration::from_millis([500, 2_000, 5_000, 15_000][swarm.below(4) as usize]);
        let mut options = Self {
            seed,
            profile: params.profile,
            legacy: params.legacy,
            has_former_faults: false,
            duration,
            brokers,
            controllers,
            combined: params.combined,
            link,
            config,
            topics,
            cleanup_policies,
            producers,
            transactional,
            consumers,
            readers,
            watchers,
            members,
            weights,
            mean_fault_interval,
        };
        if params.profile == Profile::Strict {
            strict::restrict_options(&mut options);
        }
        options.config.retain(|key, _| !params.disabled_repairs.contains(&key.as_str()));
        options
    }

    /// Returns the number of simulated clients.
    pub fn clients(&self) -> usize {
        let readers = self.consumers.len() + self.readers.len() + self.watchers.len();
        self.producers.len() + self.transactional.len() + readers + self.members.len()
    }

    fn random_topics(
        rng: &mut Rng,
        profile: Profile,
        brokers: i32,
        segment_bytes: Option<i32>,
    ) -> Vec<Topic> {
        let small = profile.is_small();
        let count = if small { 1 } else { 1 + rng.below(2) };
        let topic = |i| {
            let max_replicas = brokers.min(3) as i16;
            let replicas = if small { max_replicas } else { 1 + rng.below(max_replicas as u64) as i16 };
            let replicas = if rng.chance(0.6) { max_replicas } else { replicas };
            Topic {
                name: format!("t{i}"),
                partitions: if small { 1 } else { 1 + rng.below(4) as i32 },
                replicas,
                min_isr: match profile {
                    Profile::Pair => 2,
                    _ => (1 + rng.below(2) as i32).min(i32::from(replicas)),
                },
                unclean: match profile {
                    Profile::Pair => false,
                    _ => rng.chance(if profile == Profile::Lossy { 0.7 } else { 0.1 }),
                },
                segment_bytes,
            }
        };
        (0..count).map(topic).collect()
    }

    fn random_cleanup_policies(
        stream: &dyn Fn(&str) -> Rng,
        profile: Profile,
        topics: &[Topic],
        config: &mut SortedMap<String, String>,
    ) -> SortedMap<String, CleanupPolicy> {
        if profile.is_small() {
            return SortedMap::new();
        }
        let cleanup = |topic: &Topic| {
            Some((topic.name.clone(), CleanupPolicy::random(&mut stream(&format!("life {}", topic.name)))?))
        };
        let cleanup_policies: SortedMap<_, _> = topics.iter().filter_map(cleanup).collect();
        if !cleanup_policies.is_empty() {
            config.insert("log.retention.check.interval.ms".to_owned(), "3000".to_owned());
        }
        if cleanup_policies.values().any(|cleanup| cleanup.compact) {
            config.insert("log.cleaner.enable".to_owned(), "true".to_owned());
            config.insert("log.cleaner.backoff.ms".to_owned(), "2000".to_owned());
        }
        cleanup_policies
    }

    fn random_producers(rng: &mut Rng, params: &PlanParams, topics: &[Topic]) -> Vec<ProducerSpec> {
        let count = 1 + rng.below(3);
        let producer = |i: u64| {
            let topic = &topics[(i as usize) % topics.len()];
            let idempotent = rng.chance(if params.profile == Profile::Pair { 0.3 } else { 0.6 });
            let strict = !matches!(params.profile, Profile::Lossy | Profile::Pair) && rng.chance(0.7);
            let acks = if idempotent || strict { -1 } else { [0, 1, -1][rng.below(3) as usize] };
            let interval = Duration::from_millis([5, 20, 100, 400][rng.below(4) as usize]);
            let span = Duration::from_secs(params.minutes * 60).as_millis() / interval.as_millis().max(1);
            let batch = 1 + rng.below(5) as u32;
            let batches = u64::try_from(span).unwrap_or(u64::MAX).min(3_000);
            ProducerSpec {
                topic: topic.name.clone().into(),
                acks,
                idempotent,
                records: batches * u64::from(batch),
                batch,
                interval,
                in_flight: 1 + rng.below(5) as usize,
            }
        };
        (0..count).map(producer).collect()
    }

    fn random_watchers(rng: &mut Rng, topics: &[Topic]) -> Vec<WatcherSpec> {
        let watcher = |topic: &Topic| {
            let interval = Duration::from_millis([20, 200, 1_000][rng.below(3) as usize]);
            WatcherSpec { topic: topic.name.clone().into(), interval }
        };
        topics.iter().map(watcher).collect()
    }
}

impl fmt::Display for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "seed {} profile {} for {:?}", self.seed, self.profile.name(), self.duration)?;
        writeln!(
            f,
            "brokers {} controllers {}{} link {:?} +{:?}",
            self.brokers,
            self.controllers,
            if self.combined { " (combined)" } else { "" },
            self.link.latency,
            self.link.jitter
        )?;
        if self.legacy != LegacyBehaviors::NEWEST {
            writeln!(f, "legacy behaviors {}", self.legacy)?;
        }
        for (key, value) in &self.config {
            writeln!(f, "config {key}={value}")?;
        }
        for t in &self.topics {
            writeln!(
                f,
                "topic {} partitions {} replicas {} min.insync.replicas {}{}{}",
                t.name,
                t.partitions,
                t.replicas,
                t.min_isr,
                if t.unclean { " unclean" } else { "" },
                t.segment_bytes.map(|bytes| format!(", segments of {bytes} bytes")).unwrap_or_default()
            )?;
        }
        for (topic, cleanup) in &self.cleanup_policies {
            writeln!(f, "cleanup policy for {topic}: {cleanup}")?;
        }
        for p in &self.producers {
            writeln!(
                f,
                "producer to {} acks {}{} {} records, {} every {:?}, {} in flight",
                p.topic,
                p.acks,
                if p.idempotent { " idempotent" } else { "" },
                p.records,
                p.batch,
                p.interval,
                p.in_flight
            )?;
        }
        for spec in &self.transactional {
            writeln!(f, "{}", transactions::describe(spec))?;
        }
        for topic in &self.consumers {
            writeln!(f, "consumer of {topic}")?;
        }
        for topic in &self.readers {
            writeln!(f, "read_committed consumer of {topic}")?;
        }
        for w in &self.watchers {
            writeln!(f, "offset poller for {} every {:?}", w.topic, w.interval)?;
        }
        for m in &self.members {
            writeln!(f, "{m}")?;
        }
        let weights: Vec<_> = self.weights.iter().map(|(kind, weight)| format!("{kind}×{weight}")).collect();
        writeln!(
            f,
            "faults about every {:?}: {}",
            self.mean_fault_interval,
            if weights.is_empty() { "none".to_owned() } else { weights.join(" ") }
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seed_ranges_parse_or_return_helpful_errors() {
        assert_eq!("1..20".parse(), Ok(SeedRange { first: 1, last: 20 }));
        assert_eq!("3..=4".parse(), Ok(SeedRange { first: 3, last: 4 }));
        assert_eq!("7".parse(), Ok(SeedRange { first: 7, last: 7 }));
        let error = "20..1".parse::<SeedRange>().unwrap_err();
        assert_eq!(error.to_string(), "seed range 20..1 is reversed; did you mean 1..20?");
        assert!("a..b".parse::<SeedRange>().unwrap_err().to_string().contains("1..1000"));
        assert!("defualt".parse::<Profile>().unwrap_err().to_string().contains("default, replication"));
    }

    #[test]
    fn generated_broker_configs_are_valid() {
        for seed in 0..100 {
            let config = Options::from_seed(seed, &PlanParams::default()).config;
            assert!(klamm_common::config::BrokerConfig::new(config.clone()).is_ok(), "{config:?}");
        }
    }

    #[test]
    fn same_seed_generates_same_options() {
        let params = PlanParams::default();
        assert_eq!(Options::from_seed(7, &params), Options::from_seed(7, &params));
        assert_ne!(Options::from_seed(7, &params).to_string(), Options::from_seed(8, &params).to_string());
    }
}
