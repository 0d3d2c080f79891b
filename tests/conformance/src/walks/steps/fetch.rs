//! Fetch steps, with and without sessions (KIP-227).

use klamm_wire::ApiKey;
use klamm_wire::messages::fetch_request::ForgottenTopic;
use klamm_wire::messages::{FetchRequest, fetch_request::FetchTopic};

use super::{Area, Kind, Step, Walk};
use crate::session::topic;
use crate::suites::requests::{TopicRef, fetch as request, partition};

pub(crate) const FETCH: Kind = Kind {
    name: "fetch",
    area: Area::Records,
    api: ApiKey::Fetch,
    versions: None,
    weight: 10,
    fields: &[
        ("of", PARTITIONS),
        ("offset", &[("0", 8), ("2", 3), ("3", 3), ("7", 2), ("100", 1), ("-1", 1)]),
        ("session", &[("none", 5), ("s1", 6), ("s2", 3)]),
        ("epoch", &[("next", 20), ("again", 1), ("ahead", 1), ("new", 2), ("closed", 1), ("-5", 1)]),
        ("forget", &[("nothing", 12), ("a-0", 2), ("b-0", 1), ("none-0", 1)]),
        ("isolation", &[("0", 3), ("1", 2)]),
        ("bytes", &[("1000000", 8), ("1", 1), ("100", 1), ("0", 1)]),
    ],
    run: fetch,
};

/// The partitions of one request. Broker 1 leads all that exist, except `b-1`.
const PARTITIONS: &[(&str, u64)] = &[
    ("a-0", 6),
    ("a-0+a-1", 3),
    ("a-0+b-0+c-0", 3),
    ("b-0", 2),
    ("nothing", 4),
    ("a-0+b-1", 1),
    ("a-9+a-1", 1),
    ("none-0+a-0", 1),
];

/// A fetch session: its id, and the epoch of its next request.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct FetchSession {
    id: i32,
    epoch: i32,
}

/// Parses a value such as `a-0+a-1` into topics and partitions.
fn parse_partitions(symbol: &'static str) -> Vec<(&'static str, i32)> {
    let parse_partitions = symbol.split('+').filter_map(|place| place.split_once('-'));
    parse_partitions.filter_map(|(topic, partition)| Some((topic, partition.parse().ok()?))).collect()
}

fn fetch(w: &mut Walk, step: &Step) -> anyhow::Result<()> {
    let offset: i64 = step.number("offset")?;
    let mut topics: Vec<FetchTopic> = Vec::new();
    for (symbol, index) in parse_partitions(step.value("of")) {
        let (name, id) = w.topic(symbol)?;
        let fetch_request = request(step.version, TopicRef(&name, id), vec![partition(index, offset)]).topics;
        for one in fetch_request {
            match topics.iter_mut().find(|known| known.topic == one.topic && known.topic_id == one.topic_id) {
                Some(known) => known.partitions.extend(one.partitions),
                None => topics.push(one),
            }
        }
    }
    let bytes = step.number("bytes")?;
    let mut fetch_request = request(step.version, TopicRef("", klamm_wire::Uuid::nil()), vec![])
        .with_topics(topics)
        .with_isolation_level(step.number("isolation")?)
        .with_max_bytes(bytes);
    w.s.on(1);
    let named = step.value("session");
    if named == "none" || step.version < 7 {
        return w.call(step, fetch_request).map(drop);
    }
    for (symbol, index) in parse_partitions(step.value("forget")) {
        let (name, id) = w.topic(symbol)?;
        let forgotten = ForgottenTopic::default().with_partitions(vec![index]);
        fetch_request.forgotten_topics_data.push(if step.version < 13 {
            forgotten.with_topic(topic(&name))
        } else {
            forgotten.with_topic_id(id)
        });
    }
    let mut session = w.sessions.get(named).copied().unwrap_or_default();
    let epoch = match step.value("epoch") {
        "again" => session.epoch - 1,
        "ahead" => session.epoch + 5,
        "new" => 0,
        "closed" => -1,
        "-5" => -5,
        _ => session.epoch,
    };
    let response = w.call(step, fetch_request.with_session_id(session.id).with_session_epoch(epoch))?;
    if let Some(response) = response.filter(|response| response.error_code == 0) {
        session = match (epoch, response.session_id) {
            (-1, _) | (_, 0) => FetchSession::default(),
            (0, id) => FetchSession { id, epoch: 1 },
            (epoch, id) => FetchSession { id, epoch: epoch + 1 },
        };
        w.sessions.insert(named, session);
    }
    Ok(())
}

/// Closes the open sessions, because a broker has only 1,000 slots.
pub(crate) fn close(w: &mut Walk) -> anyhow::Result<()> {
    for session in std::mem::take(&mut w.sessions).into_values().filter(|session| session.id != 0) {
        let request: FetchRequest =
            request(12, TopicRef("", klamm_wire::Uuid::nil()), vec![]).with_topics(vec![]);
        w.s.on(1).call_unrecorded(12, &request.with_session_id(session.id).with_session_epoch(-1))?;
    }
    Ok(())
}
