//! The steps to run for each keyword that changes the cluster.

use klamm_scenario::syntax::grammar::{Keyword, Scope, keywords};

/// The topic that receives the load.
pub(super) const TOPIC: &str = "t replicas=\"1,2,3\" min.insync.replicas=2";

/// The steps that neither change the cluster nor operate a client.
const PASSIVE: [&str; 5] = ["at", "repeat", "expect", "expect-eventually", "expect-always"];

/// The keywords whose case deletes or loses acknowledged records on purpose.
const DELETES_RECORDS: [&str; 3] = ["delete-topic", "recreate-topic", "delete-records"];

const AUTHORIZER: &[(&str, &str)] = &[
    ("authorizer.class.name", klamm::security::STANDARD_AUTHORIZER),
    ("allow.everyone.if.no.acl.found", "true"),
];

/// A keyword, and the steps that use it.
pub(super) struct Case {
    pub(super) keyword: &'static str,
    pub(super) steps: String,
    pub(super) controllers: u16,
    /// The broker configuration of a live cluster. A scenario derives it from its steps.
    pub(super) config: &'static [(&'static str, &'static str)],
    /// The options of `klamm serve` that the keyword needs.
    pub(super) serve_options: &'static [&'static str],
    pub(super) deletes_records: bool,
}

pub(super) fn cases() -> Vec<Case> {
    let changes_cluster = |keyword: &&Keyword| {
        keyword.scope == Scope::Step
            && keyword.is_live()
            && keyword.client_position().is_none()
            && !keyword.name.starts_with("share-")
            && !PASSIVE.contains(&keyword.name)
    };
    Vec::from_iter(keywords().filter(changes_cluster).map(case))
}

fn case(keyword: &Keyword) -> Case {
    // The load provides records, so a consumer need not poll for a fixed time.
    let steps = steps(keyword).replace("poll m within=10s", "poll m stop-after=1");
    assert!(steps.contains(keyword.name), "the case of `{}` does not use it", keyword.name);
    Case {
        keyword: keyword.name,
        steps: format!("producer p java-defaults=#true\n{steps}"),
        controllers: if keyword.name == "remove-voter" { 3 } else { 1 },
        config: match keyword.name {
            "create-acl" | "delete-acl" => AUTHORIZER,
            "delete-topic" => &[("auto.create.topics.enable", "false")],
            _ => &[],
        },
        serve_options: match keyword.name {
            "wrong-certificate" => &["--secure=ssl", "--listener=PLAIN=127.0.0.1:0"],
            "schema-registry-fault" => &["--schema-registry=0"],
            _ => &[],
        },
        deletes_records: DELETES_RECORDS.contains(&keyword.name),
    }
}

/// Returns the keyword's example, unless that assumes that it is the only writer, describes its own
/// cluster, or leaves the cluster unable to recover.
fn steps(keyword: &Keyword) -> &'static str {
    match keyword.name {
        "abort-transaction" => {
            "create-topic u\nproducer tp transactional-id=T\ntransaction tp init\ntransaction tp begin\n\
             produce tp a to=u-0\nabort-transaction u-0 start=0"
        }
        "add-broker" => "add-broker 4\nreassign t-0 to=\"4,1,2\"\nsettle",
        "alter-quota" => "alter-quota client-id=p producer_byte_rate=1000",
        "alter-user" => "alter-user alice password=changed",
        "await-fired" => "fault Produce nth=1 delay=100ms as=late\nawait-fired late",
        "breakpoint" => "breakpoint held after_append_before_ack node=1\nawait-fired held\nheal held",
        "compact" => {
            "create-topic u cleanup.policy=compact\nproduce p a b key=k to=u-0\nroll u-0\ncompact u-0"
        }
        "crash" => "crash 1 2\nstart 1 2",
        "create-acl" => "create-acl allow \"*\" Read topic=u",
        "delete-acl" => "create-acl allow \"*\" Read topic=u\ndelete-acl allow \"*\" Read topic=u",
        "delete-topic" => "delete-topic t\ncreate-topic t replicas=\"1,2,3\"",
        "disk" => "disk 1 full=#true as=full\nawait-fired full\nheal\nrestart 1",
        "fault" => "fault Produce to=1 nth=1 do=close-after as=lost\nawait-fired lost",
        "limit-api-version" => {
            "limit-api-version 1 Produce 3 as=old may-not-fire=#true\nadvance 1s\nheal old"
        }
        "lose-ack" => "lose-ack t as=lost\nawait-fired lost",
        "lose-unreplicated-records" => "lose-unreplicated-records t-0 as=lost\nawait-fired lost",
        // After a rolling restart, the last broker is no coordinator.
        "move-coordinator" => {
            "consumer m group=g\nsubscribe m t\npoll m stop-after=1\nrolling-restart\nmove-coordinator g 3"
        }
        "not-enough-replicas" => "not-enough-replicas t as=few\nawait-fired few\nheal",
        "pause" => "pause 1\nadvance 1s\nresume 1",
        "reassign" => "reassign t-0 to=\"2,3\"\nexpect-eventually { partition t-0 replicas=\"2,3\"; }",
        "reject-produce" => "reject-produce t as=rejected\nawait-fired rejected",
        "remove-leader" => "remove-leader t-0\nadvance 1s\nheal\nsettle",
        "remove-voter" => "upgrade-feature kraft.version 1\nremove-voter 102",
        "replace-disk" => "replace-disk 3\nstart 3\nadvance 10s\nsettle",
        "skip-offsets" => "skip-offsets t-0 3000000000",
        _ => keyword.example,
    }
}
