//! Which functions a cluster runs through, and how often: `cargo xtask bench --layout`. The linker
//! puts them side by side (`crates/klamm-cli/build.rs`).

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::Path;

use anyhow::{Context, Result};

use crate::callgrind::profile;
use crate::cluster;
use crate::coordinators::{classic, commits, consumer_protocol, transactions};
use crate::load::{self, Flow, Shape};

const TOPIC: &str = "layout";
const PARTITIONS: i32 = 6;

/// Runs `klamm` under callgrind, once for each load, and writes the names of its functions down:
/// those of the first load come first, and of each load those that are called most.
pub(crate) fn record(klamm: &Path, list: &Path) -> Result<()> {
    let mut seen = BTreeSet::new();
    let mut text = String::from(
        "# The functions that a cluster runs through, the busiest first. Written by `cargo xtask bench --layout`.\n",
    );
    for load in [single_records as fn(&str) -> Result<()>, everything_else] {
        let mut calls: Vec<_> = calls_in(&profile(klamm, load)?).into_iter().collect();
        calls.sort_by_key(|(_, count)| Reverse(*count));
        for (name, _) in calls {
            if seen.insert(name.clone()) {
                writeln!(text, "{name}")?;
            }
        }
    }
    std::fs::write(list, text).with_context(|| format!("cannot write {}", list.display()))
}

/// What most tests do most of the time: a record is written, somebody waits for it and reads it.
fn single_records(bootstrap: &str) -> Result<()> {
    cluster::create_topic(bootstrap, TOPIC, 1, 3)?;
    let leaders = cluster::leaders(bootstrap, TOPIC, 1)?;
    let (address, _) = leaders.first_key_value().context("a topic without a leader")?;
    Flow { value: 1024, per_second: 100, count: 400 }.consumed(address, TOPIC)?;
    Ok(())
}

fn everything_else(bootstrap: &str) -> Result<()> {
    cluster::create_topic(bootstrap, TOPIC, PARTITIONS, 3)?;
    let leaders = cluster::leaders(bootstrap, TOPIC, usize::try_from(PARTITIONS)?)?;
    let shape = Shape { value: 1024, records: 16, acks: -1, window: 8 };
    load::produce(&leaders, TOPIC, shape, 600)?;
    load::consume(&leaders, TOPIC, 1_000)?;
    commits::commit(bootstrap, TOPIC, 300)?;
    transactions::commit(bootstrap, &leaders, TOPIC, 100)?;
    classic::rebalance(bootstrap, TOPIC, 5)?;
    consumer_protocol::stable_group(bootstrap, TOPIC, usize::try_from(PARTITIONS)?, 5)?()?;
    cluster::delete_topic(bootstrap, TOPIC)
}

/// The calls of each function of ours in a profile. A function has a number, and its name stands
/// where the number comes first.
fn calls_in(profile: &str) -> BTreeMap<String, u64> {
    let mut names = BTreeMap::new();
    let mut calls = BTreeMap::new();
    let mut callee = None;
    for line in profile.lines() {
        if let Some(called) = line.strip_prefix("cfn=") {
            callee = name_of(called, &mut names);
        } else if let Some(function) = line.strip_prefix("fn=") {
            if let Some(name) = name_of(function, &mut names) {
                calls.entry(name.to_owned()).or_insert(0);
            }
        } else if let Some(count) = line.strip_prefix("calls=")
            && let Some(name) = callee
        {
            let count = count.split(' ').next().and_then(|count| count.parse().ok()).unwrap_or(0);
            *calls.entry(name.to_owned()).or_insert(0) += count;
        }
    }
    calls.retain(|name, _| is_linked_in(name));
    calls
}

fn name_of<'a>(text: &'a str, names: &mut BTreeMap<&'a str, &'a str>) -> Option<&'a str> {
    let (number, name) = text.split_once(')')?;
    if !name.is_empty() {
        // What calls itself is told apart by how deep it is in itself: `name'2`.
        names.insert(number, name.trim().split('\'').next()?);
    }
    names.get(number).copied()
}

/// Whether a function is of the program and not of the system's libraries: Rust's mangled names,
/// and the allocator's.
fn is_linked_in(name: &str) -> bool {
    ["_ZN", "_R", "mi_", "_mi_"].iter().any(|prefix| name.starts_with(prefix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_are_counted_by_name() {
        let profile = "fn=(1) main\ncfn=(2) _ZN1a17h0E\ncalls=3 0\n0 7\nfn=(2)\n0 1\ncfn=(3) _ZN1b17h1E'2\ncalls=4 0\n0 5\n\
                       cfn=(3)\ncalls=1 0\n0 5\ncfn=(4) malloc\ncalls=9 0\n0 5\nfn=(5) _ZN1c17h2E\n0 3\n";
        let expected = [("_ZN1a17h0E", 3), ("_ZN1b17h1E", 5), ("_ZN1c17h2E", 0)];
        assert_eq!(calls_in(profile), expected.map(|(name, calls)| (name.to_owned(), calls)).into());
    }
}
