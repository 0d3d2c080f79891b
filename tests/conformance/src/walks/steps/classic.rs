//! Classic group steps: JoinGroup, SyncGroup, Heartbeat and LeaveGroup, including requests that
//! block on other members.

use std::collections::BTreeMap;

use bytes::Bytes;
use klamm_wire::messages::leave_group_request::MemberIdentity;
use klamm_wire::messages::{
    DeleteGroupsRequest, DescribeGroupsRequest, JoinGroupRequest, JoinGroupResponse, ListGroupsRequest,
    SyncGroupRequest,
};
use klamm_wire::{ApiKey, ErrorCode};

use super::{Area, BROKER, Kind, Step, Waiting, Walk};
use crate::session::{Pending, group, text};
use crate::suites::requests::{heartbeat, join, leave, sync};

const GROUPS: &[(&str, u64)] = &[("g1", 12), ("g2", 2), ("g3", 1), ("g4", 1)];
const MEMBERS: &[(&str, u64)] = &[("m1", 6), ("m2", 4), ("m3", 1), ("nobody", 1)];
const GENERATION: &[(&str, u64)] = &[("right", 15), ("older", 1), ("newer", 1), ("-1", 1)];
const INSTANCE: &[(&str, u64)] = &[("none", 10), ("i1", 2)];

/// A version 0 subscription to the nonexistent topic `t`, which consumer groups can also parse.
const SUBSCRIPTION: Bytes = Bytes::from_static(b"\0\0\0\0\0\x01\0\x01t\xff\xff\xff\xff");

/// A session timeout longer than any walk.
const SESSION_MS: i32 = 300_000;

/// The state of classic group members, and their pending requests.
#[derive(Default)]
pub(crate) struct Groups {
    members: BTreeMap<(&'static str, &'static str), Member>,
    waiting: Vec<Parked>,
}

/// A member's state from its last JoinGroup response.
#[derive(Debug, Clone, Default)]
pub(crate) struct Member {
    pub(crate) id: String,
    pub(crate) generation: i32,
    protocol: Option<String>,
    /// The members to assign partitions to, if this member is the leader.
    others: Vec<String>,
}

impl Member {
    /// Returns the generation that a step selects.
    pub(crate) fn generation(&self, step: &Step) -> i32 {
        match step.value("generation") {
            "older" => self.generation - 1,
            "newer" => self.generation + 1,
            "-1" => -1,
            _ => self.generation,
        }
    }
}

impl Groups {
    /// Returns a member by its symbolic name. `nobody` is always an unknown member.
    pub(crate) fn member(&self, of: &'static str, symbol: &'static str) -> Member {
        if symbol == "nobody" {
            return Member { id: symbol.to_owned(), generation: 1, ..Member::default() };
        }
        self.members.get(&(of, symbol)).cloned().unwrap_or_default()
    }

    fn waits(&self, of: &str, symbol: &str) -> bool {
        self.waiting.iter().any(|parked| parked.group == of && parked.member == symbol)
    }
}

/// A request that waits for other members.
struct Parked {
    group: &'static str,
    member: &'static str,
    request: PendingRequest,
}

enum PendingRequest {
    Join(Pending<JoinGroupRequest>),
    Sync(Pending<SyncGroupRequest>),
}

pub(crate) const JOIN: Kind = Kind {
    name: "join",
    area: Area::Classic,
    api: ApiKey::JoinGroup,
    versions: None,
    weight: 8,
    fields: &[
        ("group", GROUPS),
        ("member", MEMBERS),
        ("protocols", &[("range", 8), ("range+sticky", 4), ("sticky", 1), ("none", 1)]),
        ("type", &[("consumer", 20), ("connect", 1)]),
        ("instance", INSTANCE),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let (of, symbol) = (step.value("group"), step.value("member"));
        let name = at(w, step)?;
        if w.classic.waits(of, symbol) {
            w.note(&"still waits");
            return Ok(());
        }
        let member = w.classic.member(of, symbol);
        let protocols: Vec<_> = step.value("protocols").split('+').filter(|name| *name != "none").collect();
        let mut request = join(step.version, &name, &member.id, &protocols)
            .with_session_timeout_ms(SESSION_MS)
            .with_protocol_type(text(step.value("type")));
        request.protocols.iter_mut().for_each(|protocol| protocol.metadata = SUBSCRIPTION);
        if step.version >= 1 {
            request.rebalance_timeout_ms = SESSION_MS;
        }
        if step.version >= 5 {
            request.group_instance_id = instance(step);
        }
        match w.may_wait(step, &request)? {
            Waiting::Done(response) => joined(w, of, symbol, response),
            Waiting::Blocked(pending) => {
                w.note(&"waits");
                let request = PendingRequest::Join(pending);
                w.classic.waiting.push(Parked { group: of, member: symbol, request });
            }
        }
        poll_pending(w, of)
    },
};

pub(crate) const SYNC: Kind = Kind {
    name: "sync",
    area: Area::Classic,
    api: ApiKey::SyncGroup,
    versions: None,
    weight: 8,
    fields: &[
        ("group", GROUPS),
        ("member", MEMBERS),
        ("generation", GENERATION),
        ("instance", INSTANCE),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let (of, symbol) = (step.value("group"), step.value("member"));
        let name = at(w, step)?;
        if w.classic.waits(of, symbol) {
            w.note(&"still waits");
            return Ok(());
        }
        let member = w.classic.member(of, symbol);
        let others: Vec<&str> = member.others.iter().map(String::as_str).collect();
        let mut request = sync(&name, member.generation(step), &member.id, &others);
        if step.version >= 3 {
            request.group_instance_id = instance(step);
        }
        if step.version >= 5 {
            request.protocol_type = Some(text("consumer"));
            request.protocol_name = Some(text(member.protocol.as_deref().unwrap_or("range")));
        }
        match w.may_wait(step, &request)? {
            Waiting::Done(response) => {
                reset_if_fenced(w, of, symbol, response.map(|response| response.error_code))
            }
            Waiting::Blocked(pending) => {
                w.note(&"waits");
                let request = PendingRequest::Sync(pending);
                w.classic.waiting.push(Parked { group: of, member: symbol, request });
            }
        }
        poll_pending(w, of)
    },
};

pub(crate) const BEAT: Kind = Kind {
    name: "heartbeat",
    area: Area::Classic,
    api: ApiKey::Heartbeat,
    versions: None,
    weight: 5,
    fields: &[
        ("group", GROUPS),
        ("member", MEMBERS),
        ("generation", GENERATION),
        ("instance", INSTANCE),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let (of, symbol) = (step.value("group"), step.value("member"));
        let name = at(w, step)?;
        let member = w.classic.member(of, symbol);
        let mut request = heartbeat(&name, member.generation(step), &member.id);
        if step.version >= 3 {
            request.group_instance_id = instance(step);
        }
        let response = w.call(step, request)?;
        reset_if_fenced(w, of, symbol, response.map(|response| response.error_code));
        Ok(())
    },
};

pub(crate) const LEAVE: Kind = Kind {
    name: "leave",
    area: Area::Classic,
    api: ApiKey::LeaveGroup,
    versions: None,
    weight: 2,
    fields: &[
        ("group", GROUPS),
        ("member", MEMBERS),
        ("with", &[("nobody", 8), ("m2", 1), ("m1", 1)]),
        ("instance", INSTANCE),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let (of, symbol) = (step.value("group"), step.value("member"));
        let name = at(w, step)?;
        let mut request = leave(step.version, &name, &w.classic.member(of, symbol).id);
        if step.version >= 3 {
            request.members.iter_mut().for_each(|member| member.group_instance_id = instance(step));
            let with = step.value("with");
            if with != "nobody" {
                let id = w.classic.member(of, with).id;
                request.members.push(MemberIdentity::default().with_member_id(text(&id)));
            }
        }
        w.call(step, request)?;
        poll_pending(w, of)
    },
};

pub(crate) const DESCRIBE: Kind = Kind {
    name: "describe-group",
    area: Area::Classic,
    api: ApiKey::DescribeGroups,
    versions: None,
    weight: 3,
    fields: &[("group", GROUPS), ("broker", BROKER)],
    run: |w, step| {
        let name = at(w, step)?;
        w.call(step, DescribeGroupsRequest::default().with_groups(vec![group(&name)])).map(drop)
    },
};

pub(crate) const LIST: Kind = Kind {
    name: "list-groups",
    area: Area::Classic,
    api: ApiKey::ListGroups,
    versions: None,
    weight: 1,
    fields: &[
        ("group", GROUPS),
        ("states", &[("any", 4), ("Stable", 1), ("Empty", 1), ("PreparingRebalance", 1), ("Dead", 1)]),
        ("types", &[("any", 4), ("classic", 1), ("consumer", 1), ("share", 1)]),
    ],
    run: |w, step| {
        let name = w.resource_name(step.value("group"));
        w.at_coordinator(false, &name)?;
        let filter_of =
            |field| Some(step.value(field)).filter(|symbol| *symbol != "any").map(text).into_iter().collect();
        let mut request = ListGroupsRequest::default();
        if step.version >= 4 {
            request.states_filter = filter_of("states");
        }
        if step.version >= 5 {
            request.types_filter = filter_of("types");
        }
        let mut response = w.s.call_unrecorded(step.version, &request)?;
        // Other groups belong to other walks, or have a different coordinator in each cluster.
        response.groups.retain(|found| *found.group_id.0 == *name);
        w.note(&response);
        Ok(())
    },
};

pub(crate) const DELETE: Kind = Kind {
    name: "delete-group",
    area: Area::Classic,
    api: ApiKey::DeleteGroups,
    versions: None,
    weight: 1,
    fields: &[("group", GROUPS), ("broker", BROKER)],
    run: |w, step| {
        let name = at(w, step)?;
        w.call(step, DeleteGroupsRequest::default().with_groups_names(vec![group(&name)])).map(drop)
    },
};

/// Switches to the coordinator of a step's group, and returns the group id.
fn at(w: &mut Walk, step: &Step) -> anyhow::Result<String> {
    let name = w.resource_name(step.value("group"));
    w.at_group(step, &name)?;
    Ok(name)
}

fn instance(step: &Step) -> Option<klamm_wire::StrBytes> {
    Some(step.value("instance")).filter(|symbol| *symbol != "none").map(text)
}

/// Updates a member from its JoinGroup response.
fn joined(w: &mut Walk, of: &'static str, symbol: &'static str, response: Option<JoinGroupResponse>) {
    let Some(response) = response.filter(|_| symbol != "nobody") else { return };
    let given = response.error_code == 0 || response.error_code == ErrorCode::MemberIdRequired.code();
    if !given {
        return reset_if_fenced(w, of, symbol, Some(response.error_code));
    }
    w.s.mask_as(&response.member_id, &format!("{of} {symbol}"));
    let member = w.classic.members.entry((of, symbol)).or_default();
    member.id = response.member_id.to_string();
    if response.error_code == 0 {
        member.generation = response.generation_id;
        member.protocol = response.protocol_name.map(|name| name.to_string());
        member.others = response.members.iter().map(|member| member.member_id.to_string()).collect();
    }
}

/// Clears the id of an unknown or fenced member, as clients do before they rejoin. Kafka returns
/// `UNKNOWN_SERVER_ERROR` when a member joins with an instance id that it did not have before,
/// which is a [known difference](super::super::KnownWalkDifference).
fn reset_if_fenced(w: &mut Walk, of: &'static str, symbol: &'static str, error: Option<i16>) {
    let fatal = [ErrorCode::UnknownMemberId, ErrorCode::FencedInstanceId, ErrorCode::UnknownServerError];
    let fatal = fatal.map(ErrorCode::code);
    if error.is_some_and(|error| fatal.contains(&error))
        && let Some(member) = w.classic.members.get_mut(&(of, symbol))
    {
        member.id.clear();
    }
}

/// Polls the group's pending requests.
fn poll_pending(w: &mut Walk, of: &'static str) -> anyhow::Result<()> {
    for parked in std::mem::take(&mut w.classic.waiting) {
        if parked.group != of {
            w.classic.waiting.push(parked);
            continue;
        }
        let symbol = parked.member;
        let still = match parked.request {
            PendingRequest::Join(pending) => match w.poll(pending, symbol)? {
                Waiting::Done(response) => {
                    joined(w, of, symbol, response);
                    None
                }
                Waiting::Blocked(pending) => Some(PendingRequest::Join(pending)),
            },
            PendingRequest::Sync(pending) => match w.poll(pending, symbol)? {
                Waiting::Done(response) => {
                    reset_if_fenced(w, of, symbol, response.map(|response| response.error_code));
                    None
                }
                Waiting::Blocked(pending) => Some(PendingRequest::Sync(pending)),
            },
        };
        if let Some(request) = still {
            w.classic.waiting.push(Parked { group: of, member: symbol, request });
        }
    }
    Ok(())
}
