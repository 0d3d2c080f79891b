//! A walk's plan: a list of steps with symbolic values that are valid on any cluster.
//!
//! A value names an entry in a small pool (`topic=b`) or is relative to an earlier response
//! (`epoch=stale`). A plan can therefore be generated in advance, and stays valid when steps are
//! removed. The first value of each field is the default, and is omitted from the text form.

use std::fmt;

use anyhow::{Context as _, ensure};
use klamm_common::Rng;
use klamm_wire::{Api, ApiKey, KafkaVersion};

use super::steps::KINDS;
use super::walk::Walk;

/// A step's field: its name, and its possible values with their weights.
pub(super) type Field = (&'static str, &'static [(&'static str, u64)]);

/// The weight of a value that is used only in walk files and never sampled.
pub(super) const NEVER_SAMPLED: u64 = 0;

/// A kind of step.
pub(super) struct Kind {
    /// The name used in plans.
    pub(super) name: &'static str,
    /// The feature area. Each walk focuses on a few areas.
    pub(super) area: Area,
    /// The request that it sends.
    pub(super) api: ApiKey,
    /// The version range, if it differs from the API's.
    pub(super) versions: Option<(i16, i16)>,
    /// The sampling weight within its area.
    pub(super) weight: u64,
    pub(super) fields: &'static [Field],
    pub(super) run: fn(&mut Walk, &Step) -> anyhow::Result<()>,
}

/// A feature area that groups step kinds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Area {
    Records,
    Topics,
    Classic,
    Consumer,
    Share,
    Transactions,
}

const AREAS: [Area; 6] =
    [Area::Records, Area::Topics, Area::Classic, Area::Consumer, Area::Share, Area::Transactions];

impl Kind {
    fn named(name: &str) -> Option<&'static Self> {
        KINDS.iter().find(|kind| kind.name == name)
    }

    fn versions(&self) -> (i16, i16) {
        let api = Api::of(self.api);
        self.versions.unwrap_or((api.min, api.max))
    }

    /// Returns the version range to sample from, which the newest Kafka release supports.
    fn served(&self) -> (i16, i16) {
        let (oldest, newest) = self.versions();
        let served = Api::of(self.api).versions_in(KafkaVersion::NEWEST);
        served.map_or((oldest, newest), |(min, max)| (oldest.max(min), newest.min(max)))
    }

    fn sample(&self, rng: &mut Rng) -> Step {
        let (oldest, newest) = self.served();
        // Prefer the newest version, which current clients send.
        let back = if rng.chance(0.6) { 0 } else { rng.below((newest - oldest) as u64 + 1) as i16 };
        let values = self.fields.iter().map(|(_, values)| one_of(rng, values)).collect();
        Step { kind: self.name, version: newest - back, values }
    }
}

fn one_of<T: Copy>(rng: &mut Rng, from: &[(T, u64)]) -> T {
    let mut left = rng.below(from.iter().map(|(_, weight)| weight).sum());
    for (value, weight) in from {
        match left.checked_sub(*weight) {
            Some(less) => left = less,
            None => return *value,
        }
    }
    from[0].0
}

/// One request of a walk, in symbolic form.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    kind: &'static str,
    /// The request version.
    pub(super) version: i16,
    /// One value for each field of its kind.
    values: Vec<&'static str>,
}

impl Step {
    pub(super) fn kind(&self) -> &'static Kind {
        Kind::named(self.kind).expect("every step has a known kind")
    }

    /// Returns the value of a field.
    pub(super) fn value(&self, field: &str) -> &'static str {
        let at = self.kind().fields.iter().position(|(name, _)| *name == field);
        at.and_then(|at| self.values.get(at)).copied().expect("a step kind reads only its own fields")
    }

    /// Returns whether a value names the topic: alone (`a`), with others (`a+b`) or with a
    /// partition (`a-0`).
    pub(super) fn names(&self, topic: &str) -> bool {
        self.values.iter().any(|value| value.split(['+', '-']).any(|part| part == topic))
    }

    /// Parses the value of a numeric field.
    pub(super) fn number<T: std::str::FromStr>(&self, field: &str) -> anyhow::Result<T> {
        let value = self.value(field);
        value.parse().ok().with_context(|| format!("{field}={value} is not a number"))
    }

    /// Returns a copy with the field at this index reset to its default. The index after the last
    /// field selects the newest version, and higher indexes return `None`.
    pub(super) fn simplified(&self, field: usize) -> Option<Self> {
        let kind = self.kind();
        let mut step = self.clone();
        if let Some((_, values)) = kind.fields.get(field) {
            step.values[field] = values[0].0;
        } else if field == kind.fields.len() {
            step.version = kind.versions().1;
        } else {
            return None;
        }
        Some(step)
    }

    /// Returns the features that the step covers.
    pub(super) fn traits(&self) -> impl Iterator<Item = String> {
        let fields = self.kind().fields.iter().zip(&self.values);
        let fields = fields.map(|((field, _), value)| format!("{} {field}={value}", self.kind));
        fields.chain([format!("{} v{}", self.kind, self.version)]).collect::<Vec<_>>().into_iter()
    }

    /// Parses the `Display` output.
    pub(super) fn parse(line: &str) -> anyhow::Result<Self> {
        let mut parts = line.split_whitespace();
        let name = parts.next().context("the step has no name")?;
        let kind = Kind::named(name).with_context(|| {
            let names: Vec<_> = KINDS.iter().map(|kind| kind.name).collect();
            format!("unknown step {name:?}; expected one of {}", names.join(", "))
        })?;
        let (oldest, newest) = kind.versions();
        let mut step = Self {
            kind: kind.name,
            version: newest,
            values: kind.fields.iter().map(|(_, values)| values[0].0).collect(),
        };
        for part in parts {
            if let Some(version) = part.strip_prefix('v').and_then(|version| version.parse().ok()) {
                ensure!(
                    (oldest..=newest).contains(&version),
                    "{name} supports versions {oldest} to {newest}, not {version}"
                );
                step.version = version;
                continue;
            }
            let (field, value) =
                part.split_once('=').with_context(|| format!("{part:?} is not FIELD=VALUE"))?;
            let at = kind.fields.iter().position(|(name, _)| *name == field).with_context(|| {
                let names: Vec<_> = kind.fields.iter().map(|(name, _)| *name).collect();
                format!("{name} has no field {field:?}; it has {}", names.join(", "))
            })?;
            let values = kind.fields[at].1;
            let known = values.iter().find(|(known, _)| *known == value).with_context(|| {
                let values: Vec<_> = values.iter().map(|(value, _)| *value).collect();
                format!("{field} of {name} cannot be {value:?}; expected one of {}", values.join(", "))
            })?;
            step.values[at] = known.0;
        }
        Ok(step)
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} v{}", self.kind, self.version)?;
        for ((field, values), value) in self.kind().fields.iter().zip(&self.values) {
            if *value != values[0].0 {
                write!(f, " {field}={value}")?;
            }
        }
        Ok(())
    }
}

/// The steps of a walk, in order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Plan {
    /// The steps and their numbers, which stay the same when other steps are removed.
    pub(super) steps: Vec<(usize, Step)>,
}

impl Plan {
    /// Generates a walk of `steps` steps deterministically from a seed.
    pub fn sample(seed: u64, steps: usize) -> Self {
        let mut rng = Rng::stream(seed, "walk");
        // Focus on two or three areas, so that the walk reaches deep states in each.
        let mut share = [0; AREAS.len()];
        while !share.contains(&8) {
            share = share.map(|_| one_of(&mut rng, &[(0, 2), (1, 2), (8, 3)]));
        }
        let kinds: Vec<_> = KINDS
            .iter()
            .map(|kind| {
                let area = AREAS.iter().position(|area| *area == kind.area).unwrap_or_default();
                (kind, kind.weight * share[area])
            })
            .collect();
        Self {
            steps: (1..=steps).map(|number| (number, one_of(&mut rng, &kinds).sample(&mut rng))).collect(),
        }
    }

    /// Parses a plan from a transcript's labels.
    ///
    /// # Errors
    ///
    /// Returns an error if a label is not a valid step.
    pub fn of(labels: impl Iterator<Item = String>) -> anyhow::Result<Self> {
        let mut steps: Vec<(usize, Step)> = Vec::new();
        for label in labels {
            let (number, step) =
                label.split_once(": ").with_context(|| format!("{label:?} has no number"))?;
            let number = number.parse().with_context(|| format!("{label:?} has no number"))?;
            if steps.last().is_some_and(|(last, _)| *last == number) {
                continue;
            }
            let step = step.split(" | ").next().unwrap_or(step);
            steps.push((number, Step::parse(step).with_context(|| label.clone())?));
        }
        Ok(Self { steps })
    }

    /// Returns the number of steps.
    pub fn len(&self) -> usize {
        self.steps.len()
    }

    /// Returns whether the plan has no steps.
    pub fn is_empty(&self) -> bool {
        self.steps.is_empty()
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.steps.iter().try_for_each(|(number, step)| writeln!(f, "{number}: {step}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plan_is_determined_by_seed() {
        assert_eq!(Plan::sample(7, 300), Plan::sample(7, 300));
        assert_ne!(Plan::sample(7, 300), Plan::sample(8, 300));
    }

    #[test]
    fn plan_round_trips_through_text() {
        for seed in 0..50 {
            let plan = Plan::sample(seed, 100);
            assert_eq!(Plan::of(plan.to_string().lines().map(str::to_owned)).unwrap(), plan);
        }
    }

    #[test]
    fn steps_that_are_nondeterministic_in_kafka_are_never_sampled() {
        let chance = [
            ("consumer-heartbeat", "topics=a+b"),
            ("consumer-heartbeat", "assignor=uniform"),
            ("share-fetch", "of=0+1"),
            ("share-fetch", "of=1"),
        ];
        for seed in 0..300 {
            for (number, step) in Plan::sample(seed, 200).steps {
                let line = step.to_string();
                let fields = |(kind, values): &(&str, &str)| {
                    step.kind().name == *kind && line.split(' ').any(|value| value == *values)
                };
                assert!(!chance.iter().any(fields), "seed {seed}, {number}: {line}");
                assert!(step.version >= step.kind().served().0, "seed {seed}, {number}: {line}");
            }
        }
    }

    #[test]
    fn invalid_step_error_lists_valid_values() {
        let error_of = |line: &str| format!("{:#}", Plan::of([line.to_owned()].into_iter()).unwrap_err());
        assert!(error_of("1: prodduce").contains("unknown step \"prodduce\"; expected one of produce"));
        assert!(error_of("1: produce v99").contains("versions 3 to 13, not 99"));
        assert!(error_of("1: produce colour=red").contains("produce has no field \"colour\"; it has topic"));
        assert!(
            error_of("1: produce topic=red")
                .contains("topic of produce cannot be \"red\"; expected one of a")
        );
        assert!(error_of("produce").contains("has no number"));
    }
}
