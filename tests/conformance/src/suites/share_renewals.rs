//! Version 2 of ShareFetch and ShareAcknowledge: lock renewal (KIP-1222) and strict record limits
//! (KIP-1206).

use klamm_wire::messages::ShareFetchRequest;

use super::records::{TopicRef, batch};
use super::share_groups::joined;
use super::share_member::{ACCEPT, AckBatch, GAP, Member, REJECT, RELEASE, RENEW};
use super::share_records::configure;
use crate::Session;

const NAME: &str = "share-renewals";
const TOPIC: &str = "share-renewals-topic";
const RECORD_LIMIT: i8 = 1;

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    let id = s.create(TOPIC, &[&[1], &[1]], &[])?;
    s.on(1);
    let to = TopicRef(TOPIC, id);
    for count in [4, 6] {
        to.fill(s, 0, batch(count).to_bytes())?;
    }
    configure(s, "from the beginning", NAME, "share.auto.offset.reset", "earliest")?;
    s.use_coordinator(NAME)?;
    joined(s, NAME, "m-1", &[TOPIC], 2)?;
    s.on(1);

    let mut one = Member::new(NAME, "m-1", 2, id);
    let mut two = Member::new(NAME, "m-2", 2, id);
    announced(s, &one)?;
    one.fetch(s, "open", &[(0, &[])])?;
    two.fetch_empty(s, "another member", &[(0, &[])])?;
    renewed(s, &mut one, &mut two)?;
    with_a_fetch(s, to, &mut one)?;
    renewals_disabled(s, &mut one)?;
    one.acknowledge(s, "accepted in the end", &[(0, 0, &[ACCEPT]), (4, 12, &[ACCEPT])])?;
    limited(s, to, &mut one, &mut two)
}

/// Sets the fields that a renewal fetch requires.
fn for_renewals(request: ShareFetchRequest) -> ShareFetchRequest {
    request
        .with_is_renew_ack(true)
        .with_max_bytes(0)
        .with_min_bytes(0)
        .with_max_records(0)
        .with_max_wait_ms(0)
}

/// Tests renewal fetches that also request records, before a session exists.
fn announced(s: &mut Session, one: &Member) -> anyhow::Result<()> {
    let fetching = || for_renewals(one.fetch_request(&[(0, &[])]));
    for (label, request) in [
        ("bytes", fetching().with_max_bytes(1)),
        ("min bytes", fetching().with_min_bytes(1)),
        ("records", fetching().with_max_records(1)),
        ("a max wait", fetching().with_max_wait_ms(1)),
        ("a negative max wait", fetching().with_max_wait_ms(-1)),
        ("everything", one.fetch_request(&[(0, &[])]).with_is_renew_ack(true)),
    ] {
        s.at(&format!("IsRenewAck: with {label}"), 2, request)?;
    }
    s.at(
        "IsRenewAck: a renewal in the first request",
        2,
        for_renewals(one.fetch_request(&[(0, &[(0, 3, &[RENEW])])])),
    )?;
    s.at("IsRenewAck: epoch 1 without a session", 2, fetching().with_share_session_epoch(1)).map(drop)
}

/// Tests valid and invalid renewals of ten records that the first member acquired.
fn renewed(s: &mut Session, one: &mut Member, two: &mut Member) -> anyhow::Result<()> {
    let all: &[AckBatch<'_>] = &[(0, 3, &[RENEW])];
    one.acknowledge(s, "without IsRenewAck", all)?;
    one.acknowledge(s, "without IsRenewAck, alongside other types", &[(0, 3, &[RENEW]), (4, 9, &[ACCEPT])])?;
    one.version = 1;
    one.acknowledge(s, "in version 1", all)?;
    one.version = 2;
    let cases: &[(&str, &[AckBatch<'_>])] = &[
        ("a batch", all),
        ("again", all),
        ("all acquired records", &[(0, 9, &[RENEW])]),
        ("a part", &[(1, 2, &[RENEW])]),
        ("one by one", &[(0, 3, &[RENEW, RENEW, RENEW, RENEW])]),
        ("never acquired", &[(100, 101, &[RENEW])]),
        ("some of them never acquired", &[(8, 12, &[RENEW])]),
        ("below the start offset", &[(-1, 3, &[RENEW])]),
        ("reversed", &[(3, 0, &[RENEW])]),
        ("fewer types than records", &[(0, 3, &[RENEW, RENEW])]),
        ("alongside an invalid batch", &[(0, 3, &[RENEW]), (100, 101, &[RENEW])]),
        ("an unknown type", &[(0, 3, &[5])]),
        ("an unknown type among others", &[(0, 3, &[RENEW, 5, RENEW, RENEW])]),
        ("nothing", &[]),
        ("alongside an accept, a reject and a gap", &[(0, 3, &[RENEW, ACCEPT, REJECT, GAP])]),
        ("accepted records", &[(1, 1, &[RENEW])]),
        ("all, of which some were accepted", &[(0, 3, &[RENEW])]),
        ("IsRenewAck without a renewal", &[(4, 4, &[RELEASE])]),
        ("released records", &[(4, 4, &[RENEW])]),
    ];
    for (label, acks) in cases {
        let request = one.acknowledge_request(one.topic, 0, acks).with_is_renew_ack(true);
        one.send(s, &format!("renewed: {label}"), request)?;
    }
    let request = two.acknowledge_request(two.topic, 0, &[(5, 9, &[RENEW])]).with_is_renew_ack(true);
    two.send(s, "renewed: another member's records", request)?;
    let request = one.acknowledge_request(one.topic, 9, all).with_is_renew_ack(true);
    one.send(s, "renewed: an unknown partition", request)?;
    let request = one.acknowledge_request(one.topic, 1, all).with_is_renew_ack(true);
    one.send(s, "renewed: a partition without records", request)
}

/// Tests renewals that are piggybacked on a fetch, which then returns no records.
fn with_a_fetch(s: &mut Session, to: TopicRef<'_>, one: &mut Member) -> anyhow::Result<()> {
    to.fill(s, 0, batch(3).to_bytes())?;
    one.nothing_renewed(s, "with a fetch: nothing to renew", &[])?;
    one.nothing_renewed(s, "with a fetch: a renewal", &[(0, &[(0, 0, &[RENEW]), (5, 9, &[RENEW])])])?;
    one.nothing_renewed(s, "with a fetch: an invalid renewal", &[(0, &[(1, 3, &[RENEW])])])?;
    one.nothing_renewed(s, "with a fetch: of an unknown partition", &[(9, &[(0, 0, &[RENEW])])])?;
    one.fetch(s, "with a fetch: without IsRenewAck", &[(0, &[(0, 0, &[RENEW])])])?;
    one.fetch_empty(s, "with a fetch: without IsRenewAck, and no records", &[(0, &[(0, 0, &[RENEW])])])
}

impl Member {
    fn nothing_renewed(
        &mut self,
        s: &mut Session,
        label: &str,
        partitions: &[(i32, &[AckBatch<'_>])],
    ) -> anyhow::Result<()> {
        let request = for_renewals(self.fetch_request(partitions));
        self.get(s, label, request)
    }
}

/// Tests a group with renewals disabled.
fn renewals_disabled(s: &mut Session, one: &mut Member) -> anyhow::Result<()> {
    const KEY: &str = "share.renew.acknowledge.enable";
    configure(s, "an invalid value", NAME, KEY, "maybe")?;
    let renewal: &[AckBatch<'_>] = &[(5, 9, &[RENEW])];
    for (value, label) in [("false", "not enabled"), ("TRUE", "enabled again")] {
        configure(s, &format!("configured: {value}"), NAME, KEY, value)?;
        // This empty fetch gives the leader time to apply the config.
        one.fetch_empty(s, &format!("{label}: nothing new"), &[])?;
        for (what, acks) in [("a batch", renewal), ("one record", &[(0, 0, &[RENEW])])] {
            let request = one.acknowledge_request(one.topic, 0, acks).with_is_renew_ack(true);
            one.send(s, &format!("{label}: {what}"), request)?;
        }
        let request = one
            .acknowledge_request(one.topic, 0, &[(4, 4, &[ACCEPT]), (5, 9, &[RENEW])])
            .with_is_renew_ack(true);
        one.send(s, &format!("{label}: alongside an accept"), request)?;
        one.nothing_renewed(s, &format!("{label}: with a fetch"), &[(0, renewal)])?;
    }
    Ok(())
}

/// Tests strict record limits, which split the log's batches.
fn limited(s: &mut Session, to: TopicRef<'_>, one: &mut Member, two: &mut Member) -> anyhow::Result<()> {
    for count in [5, 3, 4] {
        to.fill(s, 1, batch(count).to_bytes())?;
    }
    let limited = |member: &Member, records: i32| {
        let request = member.fetch_request(&[(1, &[])]).with_max_records(records).with_max_wait_ms(5_000);
        request.with_share_acquire_mode(RECORD_LIMIT)
    };
    one.get(s, "limit: three of five", limited(one, 3))?;
    two.get(s, "limit: the rest, and one more", limited(two, 3))?;
    let request = one.acknowledge_request(one.topic, 1, &[(0, 2, &[RELEASE])]);
    one.send(s, "limit: released", request)?;
    one.get(s, "limit: two of the released records", limited(one, 2))?;
    one.get(s, "limit: the remaining and new records", limited(one, 4).with_batch_size(1))?;
    two.get(s, "limit: more than there is", limited(two, 100).with_batch_size(2))?;
    for mode in [2, -1] {
        let request = limited(one, 3).with_share_acquire_mode(mode);
        s.at(&format!("limit: mode {mode}"), 2, request)?;
        one.next(true);
    }
    let request = limited(one, 3).with_share_acquire_mode(2).with_topics(vec![]);
    s.at("limit: mode 2 of the session's partitions", 2, request)?;
    one.next(true);
    to.fill(s, 1, batch(5).to_bytes())?;
    let request = one.fetch_request(&[(1, &[])]).with_max_records(2).with_max_wait_ms(5_000);
    one.get(s, "no limit: a whole batch", request)
}
