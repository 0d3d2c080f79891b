//! Fetching from deleted and recreated topics.

use klamm_wire::Uuid;
use klamm_wire::messages::delete_topics_request::DeleteTopicState;
use klamm_wire::messages::{DeleteTopicsRequest, FetchRequest};

use super::fetch::{partition, request};
use super::records::{TopicRef, batch};
use crate::Session;
use crate::session::topic;

const NAME: &str = "fetch-deleted";
/// Partitions led by the broker under test, and one led by another broker.
const PARTITIONS: &[&[i32]] = &[&[1], &[1], &[2]];

fn delete(s: &mut Session) -> anyhow::Result<()> {
    let state = DeleteTopicState::default().with_name(Some(topic(NAME)));
    let request = DeleteTopicsRequest::default().with_timeout_ms(30_000).with_topics(vec![state]);
    let response = s.call_unrecorded(6, &request)?;
    anyhow::ensure!(response.responses.iter().all(|topic| topic.error_code == 0), "{response:?}");
    Ok(())
}

fn create(s: &mut Session) -> anyhow::Result<Uuid> {
    let id = s.create(NAME, PARTITIONS, &[])?;
    s.on(1);
    TopicRef(NAME, id).fill(s, 0, batch(1).to_bytes())?;
    Ok(id)
}

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    for version in [12, 13, 18] {
        in_a_session(s, version)?;
    }
    Ok(())
}

fn in_a_session(s: &mut Session, version: i16) -> anyhow::Result<()> {
    let a = TopicRef(NAME, create(s)?);
    let in_session =
        |request: FetchRequest, id: i32, epoch: i32| request.with_session_id(id).with_session_epoch(epoch);
    let all = || request(version, a, vec![partition(0, 0), partition(2, 0), partition(1, 0)]);
    let nothing = |id, epoch| in_session(request(version, a, vec![]).with_topics(vec![]), id, epoch);
    let label = |what: &str| format!("v{version}: {what}");
    let opened = s.at(&label("a session"), version, in_session(all(), 0, 0))?;
    let Some(id) = opened.map(|response| response.session_id) else { anyhow::bail!("no session") };
    delete(s)?;
    s.wait_for_deletion(NAME)?;
    s.on(1);
    s.at(&label("the topic is deleted"), version, nothing(id, 1))?;
    s.at(&label("the topic is still deleted"), version, nothing(id, 2))?;
    s.at(&label("requested again in the session"), version, in_session(all(), id, 3))?;
    s.at(&label("outside of the session"), version, all())?;
    create(s)?;
    s.at(&label("the topic is recreated"), version, nothing(id, 4))?;
    s.at(&label("the recreated topic is requested again"), version, in_session(all(), id, 5))?;
    s.at(&label("outside of the session again"), version, all())?;
    delete(s)?;
    s.wait_for_deletion(NAME)
}
