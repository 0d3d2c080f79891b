//! The keywords for users and ACLs.

use super::{DEFAULTS, Keyword, Kind, Prop, Scope, arg, prop, some};

/// The SASL properties of a client.
pub(super) const USER: Prop =
    prop("user", Kind::Text, "authenticate as this user with SASL (default: connect without authentication)");
pub(super) const PASSWORD: Prop =
    prop("password", Kind::Text, "the password (default: the user's password at this point of the scenario)");
pub(super) const MECHANISM: Prop = prop(
    "mechanism",
    Kind::Text,
    "`sasl.mechanism`: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default: SCRAM-SHA-256)",
);
pub(super) const RENEWS: Prop = prop(
    "renews",
    Kind::Flag,
    "re-authenticate before the session expires, as clients do since Kafka 2.2 (default: #true)",
);

const TOPIC: Prop = prop("topic", Kind::Text, "apply to this topic, or \"*\" for all topics");
const GROUP: Prop = prop("group", Kind::Text, "apply to this group");
const TRANSACTIONAL_ID: Prop = prop("transactional-id", Kind::Text, "apply to this transactional id");
const CLUSTER: Prop = prop("cluster", Kind::Flag, "apply to the cluster resource");
const PREFIXED: Prop = prop(
    "prefixed",
    Kind::Flag,
    "match all resources whose names start with the given name (default: #false)",
);
const HOST: Prop =
    prop("host", Kind::Text, "apply only to clients from this address or network (default: any host)");
const ERROR: Prop = prop("error", Kind::Error, "the expected error (default: NONE)");
/// The properties that select an ACL's resource and host.
const ACL: &[Prop] = &[TOPIC, GROUP, TRANSACTIONAL_ID, CLUSTER, PREFIXED, HOST];
const ACL_STEP: &[Prop] = &[TOPIC, GROUP, TRANSACTIONAL_ID, CLUSTER, PREFIXED, HOST, ERROR];

pub(super) const KEYWORDS: &[Keyword] = &[
    Keyword {
        name: "user",
        scope: Scope::Head,
        args: &[arg("name", Kind::Text)],
        props: &[prop("password", Kind::Text, "the password (required); it is hidden in reports")],
        doc: "Creates a user before the first step, for both PLAIN and SCRAM. Clients authenticate \
             with `user=`.",
        example: "user alice password=secret\nproducer a user=alice",
        ..DEFAULTS
    },
    Keyword {
        name: "acl",
        scope: Scope::Head,
        args: &[arg("permission", Kind::Text), arg("user", Kind::Text), some("operation", Kind::Text)],
        props: ACL,
        doc: "Creates one ACL per operation before the first step. The arguments are `allow` or \
             `deny`, a user or \"*\", and operations as named by `kafka-acls`: Read, Write, Create, \
             Delete, Alter, Describe, DescribeConfigs, AlterConfigs, IdempotentWrite, ClusterAction, \
             TwoPhaseCommit, All. A scenario with ACLs enables Kafka's authorizer. Admin steps \
             are always authorized, and so are unauthenticated clients unless `super.users` is set.",
        example: "user alice password=secret\nacl allow alice Read Write topic=t\nacl deny alice Write topic=orders- prefixed=#true",
        ..DEFAULTS
    },
    Keyword {
        name: "alter-user",
        args: &[arg("user", Kind::Text)],
        props: &[prop("password", Kind::Text, "the new password (required); it is hidden in reports"), ERROR],
        doc: "Sets a user's SCRAM password, creating the user if necessary. Existing clients keep \
             their old password, and PLAIN keeps the passwords that the cluster started with.",
        example: "alter-user alice password=changed\nproducer b user=alice",
        ..DEFAULTS
    },
    Keyword {
        name: "delete-user",
        args: &[arg("user", Kind::Text)],
        props: &[ERROR],
        doc: "Deletes a user's SCRAM credentials. Authenticated connections remain valid until their \
             sessions expire.",
        example: "alter-user bob password=secret\ndelete-user bob",
        ..DEFAULTS
    },
    Keyword {
        name: "create-acl",
        args: &[arg("permission", Kind::Text), arg("user", Kind::Text), some("operation", Kind::Text)],
        props: ACL_STEP,
        doc: "Creates ACLs, with the same syntax as `acl`.",
        example: "create-acl allow \"*\" Read topic=t",
        ..DEFAULTS
    },
    Keyword {
        name: "delete-acl",
        args: &[arg("permission", Kind::Text), arg("user", Kind::Text), some("operation", Kind::Text)],
        props: ACL_STEP,
        doc: "Deletes existing ACLs. Specify them exactly as they were created.",
        example: "create-acl allow \"*\" Read Write topic=t\ndelete-acl allow \"*\" Write topic=t",
        ..DEFAULTS
    },
];
