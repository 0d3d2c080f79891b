//! Authorization of share group and share state requests.

use klamm_wire::messages::{
    DeleteShareGroupStateRequest, InitializeShareGroupStateRequest, ReadShareGroupStateRequest,
    ReadShareGroupStateSummaryRequest, ShareGroupDescribeRequest, WriteShareGroupStateRequest,
    delete_share_group_state_request, initialize_share_group_state_request, read_share_group_state_request,
    read_share_group_state_summary_request, write_share_group_state_request,
};

use super::{
    CLOSED, CLUSTER, Cluster, ClusterAction, Delete, Describe, Group, OPEN, Permission, Read, Topic, Topics,
    as_restricted_client, without,
};
use crate::Session;
use crate::session::group;
use crate::suites::share_groups::{altered, beat, deleted, describe_offsets_request, join_request, joined};
use crate::suites::share_member::{ACCEPT, AckBatch, Member};

const NAME: &str = "rights-shared";
const MEMBER: &str = "m-1";

pub(super) fn run(s: &mut Session, topics: Topics) -> anyhow::Result<()> {
    s.use_coordinator(NAME)?;
    let unread: &[Permission<'_>] = &[(Read, Group, NAME)];
    let hidden: &[Permission<'_>] = &[(Describe, Topic, CLOSED)];
    without(s, "share: a group", unread, |_| join_request(NAME, MEMBER, &[OPEN]))?;
    without(s, "share: a topic", hidden, |_| join_request(NAME, MEMBER, &[OPEN, CLOSED]))?;
    joined(s, NAME, MEMBER, &[OPEN, CLOSED], 2)?;
    let describe = |_| {
        ShareGroupDescribeRequest::default()
            .with_group_ids(vec![group(NAME)])
            .with_include_authorized_operations(true)
    };
    without(s, "share: described", &[(Describe, Group, NAME)], describe)?;
    without(s, "share: described with an unauthorized topic", hidden, describe)?;
    records(s, topics)?;
    s.use_coordinator(NAME)?;
    s.call_unrecorded(1, &beat(NAME, MEMBER, -1))?;
    offsets(s, unread, hidden)?;
    state(s, topics)
}

fn records(s: &mut Session, topics: Topics) -> anyhow::Result<()> {
    let coordinator = s.current_broker();
    s.on(1);
    let closed = topics.closed.1;
    let at = |epoch| Member { epoch, ..Member::new(NAME, MEMBER, 1, closed) };
    let accepted: &[AckBatch<'_>] = &[(0, 0, &[ACCEPT])];
    let unread = [(Read, Group, NAME)];
    without(s, "share: fetch for a group", &unread, |_| at(0).fetch_request(&[(0, &[])]))?;
    without(s, "share: acknowledge for a group", &unread, |_| {
        at(1).acknowledge_request(closed, 0, accepted)
    })?;
    as_restricted_client(s, &[(Read, Topic, CLOSED)], |s| {
        s.at("share: fetch a topic", 1, at(0).fetch_request(&[(0, &[])]))?;
        s.at("share: acknowledge a topic", 1, at(1).acknowledge_request(closed, 0, accepted))?;
        s.at("share: fetch and acknowledge a topic", 1, at(2).fetch_request(&[(0, accepted)])).map(drop)
    })?;
    s.on(coordinator);
    Ok(())
}

fn offsets(s: &mut Session, unread: &[Permission<'_>], hidden: &[Permission<'_>]) -> anyhow::Result<()> {
    let some: &[(&str, &[i32])] = &[(OPEN, &[0]), (CLOSED, &[0])];
    let unread_topic = [(Read, Topic, CLOSED)];
    without(s, "share offsets: altered for a group", unread, |_| altered(NAME, &[(OPEN, &[(0, 0)])]))?;
    without(s, "share offsets: altered in a topic", &unread_topic, |_| {
        altered(NAME, &[(OPEN, &[(0, 0)]), (CLOSED, &[(0, 0), (7, 0)])])
    })?;
    s.call_unrecorded(0, &altered(NAME, &[(OPEN, &[(0, 0)]), (CLOSED, &[(0, 0)])]))?;
    without(s, "share offsets: described for a group", &[(Describe, Group, NAME)], |_| {
        let mut request = describe_offsets_request(NAME, Some(some));
        request.groups.append(&mut describe_offsets_request("rights-nobody", None).groups);
        request
    })?;
    without(s, "share offsets: described in a topic", hidden, |_| {
        describe_offsets_request(NAME, Some(some))
    })?;
    without(s, "share offsets: described in every topic", hidden, |_| describe_offsets_request(NAME, None))?;
    without(s, "share offsets: deleted for a group", &[(Delete, Group, NAME)], |_| deleted(NAME, &[OPEN]))?;
    without(s, "share offsets: deleted in a topic", &unread_topic, |_| deleted(NAME, &[OPEN, CLOSED]))
}

/// Tests the inter-broker share state APIs.
fn state(s: &mut Session, topics: Topics) -> anyhow::Result<()> {
    let id = topics.open.1;
    let denied = [(ClusterAction, Cluster, CLUSTER)];
    macro_rules! asks {
        ($($label:literal $request:ident $module:ident $topic:ident;)*) => {
            $(without(s, $label, &denied, |_| {
                let partition = $module::PartitionData::default();
                let topic = $module::$topic::default().with_topic_id(id).with_partitions(vec![partition]);
                $request::default().with_group_id(crate::session::text(NAME)).with_topics(vec![topic])
            })?;)*
        };
    }
    asks! {
        "state: initialized" InitializeShareGroupStateRequest initialize_share_group_state_request InitializeStateData;
        "state: read" ReadShareGroupStateRequest read_share_group_state_request ReadStateData;
        "state: written" WriteShareGroupStateRequest write_share_group_state_request WriteStateData;
        "state: deleted" DeleteShareGroupStateRequest delete_share_group_state_request DeleteStateData;
        "state: summary read" ReadShareGroupStateSummaryRequest read_share_group_state_summary_request ReadStateSummaryData;
    }
    Ok(())
}
