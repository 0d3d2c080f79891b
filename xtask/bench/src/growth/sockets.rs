//! Generates each dimension as the requests of external clients, for a cluster with the topic `t`.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use serde_json::value::RawValue;

use crate::cases::SMALL_BATCHES;
use crate::cluster::{self, Leaders};
use crate::coordinators::{classic, transactions};
use crate::load;
use crate::wire::Connection;

const TOPIC: &str = "t";
/// The group that the dimensions with a single one use.
pub(super) const GROUP: &str = "g0";

/// A running cluster.
pub(super) struct Cluster<'a> {
    pub(super) bootstrap: &'a str,
    /// The address of the control API.
    pub(super) http: &'a str,
}

impl Cluster<'_> {
    /// Sends a request to the control API, and returns the body of its response.
    pub(super) fn request(&self, line: &str, body: &str) -> Result<Vec<u8>> {
        let response = klamm_tests::http::request(self.http, line, "", body.as_bytes())?;
        ensure!(response.status == 200, "{line}: {}", String::from_utf8_lossy(&response.body));
        Ok(response.body)
    }

    /// Runs steps, and returns the size of the response.
    pub(super) fn run(&self, steps: &str) -> Result<usize> {
        let response = self.request("POST /v1/steps", steps)?;
        let result: BTreeMap<&str, &RawValue> = serde_json::from_slice(&response)?;
        ensure!(result["passed"].get() == "true", "a step failed: {:?}", result.get("message"));
        Ok(response.len())
    }

    fn leader(&self) -> Result<String> {
        cluster::leader(self.bootstrap, TOPIC)
    }

    fn create(&self, topic: &str, partitions: usize) -> Result<Leaders> {
        cluster::create_topic(self.bootstrap, topic, i32::try_from(partitions)?, 3)?;
        cluster::leaders(self.bootstrap, topic, partitions)
    }
}

/// Writes records to each partition of a topic, and reads them.
fn write_and_read(leaders: &Leaders, topic: &str, records: usize) -> Result<()> {
    let partitions: usize = leaders.values().map(Vec::len).sum();
    load::produce(leaders, topic, SMALL_BATCHES, records * partitions)?;
    load::consume(leaders, topic, i64::try_from(records)?).map(drop)
}

pub(super) fn records(cluster: &Cluster<'_>, count: usize) -> Result<()> {
    write_and_read(&cluster::leaders(cluster.bootstrap, TOPIC, 1)?, TOPIC, count)
}

pub(super) fn topics(cluster: &Cluster<'_>, count: usize) -> Result<()> {
    for topic in (0..count).map(|number| format!("t{number}")) {
        write_and_read(&cluster.create(&topic, 1)?, &topic, 1)?;
    }
    Ok(())
}

pub(super) fn partitions(cluster: &Cluster<'_>, count: usize) -> Result<()> {
    write_and_read(&cluster.create("wide", count)?, "wide", 1)
}

/// Each client has its own `client.id`, writes the same value, fetches the first record, and stays
/// connected until all have done so.
pub(super) fn clients(cluster: &Cluster<'_>, count: usize) -> Result<()> {
    let (leader, mut connections) = (cluster.leader()?, Vec::new());
    for number in 0..count {
        let connection = connections.push_mut(Connection::named(&leader, &format!("c{number}"))?);
        load::produce_on(connection, TOPIC)?;
        load::fetch_first(connection, TOPIC)?;
    }
    Ok(())
}

/// The members pass through one group, one after another.
pub(super) fn members(cluster: &Cluster<'_>, count: usize) -> Result<()> {
    consume_in_groups(cluster, count, |_| GROUP.to_owned())
}

pub(super) fn groups(cluster: &Cluster<'_>, count: usize) -> Result<()> {
    consume_in_groups(cluster, count, |number| format!("g{number}"))
}

fn consume_in_groups(cluster: &Cluster<'_>, count: usize, group: fn(usize) -> String) -> Result<()> {
    let leader = cluster.leader()?;
    load::produce_once(&leader, TOPIC, 0)?;
    for number in 0..count {
        let client_id = format!("c{number}");
        let fetch = || load::fetch_first(&mut Connection::named(&leader, &client_id)?, TOPIC);
        classic::consume_alone(cluster.bootstrap, &group(number), &client_id, TOPIC, fetch)?;
    }
    Ok(())
}

pub(super) fn transactions(cluster: &Cluster<'_>, count: usize) -> Result<()> {
    let leaders = cluster::leaders(cluster.bootstrap, TOPIC, 1)?;
    transactions::commit(cluster.bootstrap, &leaders, TOPIC, count).map(drop)
}

pub(super) fn faults(cluster: &Cluster<'_>, count: usize) -> Result<()> {
    let leader = cluster.leader()?;
    for _ in 0..count {
        let mut connection = Connection::open(&leader)?;
        cluster.run("reject-produce t")?;
        load::produce_on(&mut connection, TOPIC).err().context("the fault did not fire")?;
        load::produce_on(&mut connection, TOPIC)?;
        cluster.run("lose-ack t")?;
        load::produce_on(&mut connection, TOPIC).err().context("the connection is still open")?;
    }
    Ok(())
}

pub(super) fn restarts(cluster: &Cluster<'_>, count: usize) -> Result<()> {
    for _ in 0..count {
        cluster.run("restart 3\nadvance 1s")?;
        load::produce_once(&cluster.leader()?, TOPIC, 0)?;
    }
    Ok(())
}

/// Each step is a request of its own, between those of a client.
pub(super) fn mixed(cluster: &Cluster<'_>, count: usize) -> Result<()> {
    let mut connection = Connection::open(&cluster.leader()?)?;
    for _ in 0..count {
        load::produce_on(&mut connection, TOPIC)?;
        cluster.run("advance 10ms")?;
    }
    Ok(())
}
