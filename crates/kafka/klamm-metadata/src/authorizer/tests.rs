//! Tests of the rules in `StandardAuthorizerData` and `Authorizer.authorizeByResourceType`.

use klamm_common::config::{BrokerConfig, STANDARD_AUTHORIZER};
use klamm_wire::Uuid;

use super::*;
use crate::delta::MetadataDelta;
use crate::record::RemoveAccessControlEntryRecord;
use AclOperation::{
    All, Alter, AlterConfigs, Create, Delete, Describe, DescribeConfigs, IdempotentWrite, Read, Write,
};
use AclPermission::{Allow, Deny};
use PatternType::{Literal, Prefixed};
use ResourceType::{Cluster, Group, Topic, TransactionalId};

const ALICE: &str = "User:alice";

fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// Builds a topic ACL for any host.
fn acl(
    permission: AclPermission,
    principal: &str,
    operation: AclOperation,
    pattern: PatternType,
    name: &str,
) -> Acl {
    Acl {
        resource: Topic,
        pattern,
        name: text(name),
        principal: text(principal),
        host: text("*"),
        operation,
        permission,
    }
}

fn image(acls: impl IntoIterator<Item = Acl>) -> AclsImage {
    let mut image = AclsImage::default();
    for (id, acl) in (1..).zip(acls) {
        image.add(&acl.record(Uuid::from_u128(id)), &mut MetadataDelta::default()).unwrap();
    }
    image
}

fn settings(properties: &[(&str, &str)]) -> AuthorizerSettings {
    let on = ("authorizer.class.name", STANDARD_AUTHORIZER);
    let properties =
        properties.iter().chain([&on]).map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
    let read = AuthorizerSettings::read(&BrokerConfig::new(properties.collect()).unwrap());
    AuthorizerSettings::clone(&read.unwrap())
}

/// Returns the authorizer for `alice` connecting from 10.0.0.1.
fn alice(settings: &AuthorizerSettings, acls: impl IntoIterator<Item = Acl>) -> Authorizer {
    let principal = Principal::user(text("alice"));
    Authorizer::of(settings, &Arc::new(image(acls)), &principal, &text("10.0.0.1"))
}

#[test]
fn topic_acls_are_evaluated_as_in_kafka() {
    let allow = |operation, pattern, name| acl(Allow, ALICE, operation, pattern, name);
    let deny = |operation, pattern, name| acl(Deny, ALICE, operation, pattern, name);
    let from = |host: &str, acl: Acl| Acl { host: text(host), ..acl };
    // The ACLs, the operation on the topic `foobar`, and whether it is allowed.
    let rules: &[(&[Acl], AclOperation, bool)] = &[
        (&[], Read, false),
        (&[allow(Read, Literal, "foobar")], Read, true),
        (&[allow(Read, Literal, "foobar")], Write, false),
        (&[allow(All, Literal, "foobar")], Write, true),
        // Resource names.
        (&[allow(Read, Literal, "foo")], Read, false),
        (&[allow(Read, Literal, "foobarb")], Read, false),
        (&[allow(Read, Literal, "*")], Read, true),
        (&[allow(Read, Prefixed, "foo")], Read, true),
        (&[allow(Read, Prefixed, "foobar")], Read, true),
        (&[allow(Read, Prefixed, "foobarb")], Read, false),
        (&[allow(Read, Prefixed, "fox")], Read, false),
        (&[allow(Read, Prefixed, "*")], Read, false),
        (
            &[allow(Read, Prefixed, "f"), allow(Write, Prefixed, "fo"), allow(Write, Prefixed, "fob")],
            Read,
            true,
        ),
        (&[Acl { resource: Group, ..allow(Read, Literal, "foobar") }], Read, false),
        // Principals and hosts.
        (&[acl(Allow, "User:bob", Read, Literal, "foobar")], Read, false),
        (&[acl(Allow, "User:*", Read, Literal, "foobar")], Read, true),
        (&[acl(Allow, "Group:alice", Read, Literal, "foobar")], Read, false),
        (&[from("10.0.0.1", allow(Read, Literal, "foobar"))], Read, true),
        (&[from("10.0.0.2", allow(Read, Literal, "foobar"))], Read, false),
        (&[from("10.0.0.0/8", allow(Read, Literal, "foobar"))], Read, true),
        (&[from("11.0.0.0/8", allow(Read, Literal, "foobar"))], Read, false),
        // Any matching DENY wins, whichever pattern it is on.
        (&[allow(Read, Literal, "foobar"), deny(Read, Literal, "foobar")], Read, false),
        (&[allow(Read, Literal, "foobar"), deny(All, Prefixed, "f")], Read, false),
        (&[allow(Read, Literal, "foobar"), acl(Deny, "User:*", Read, Literal, "*")], Read, false),
        (&[allow(Read, Literal, "foobar"), deny(Write, Literal, "foobar")], Read, true),
        (&[allow(Read, Literal, "foobar"), from("10.0.0.2", deny(Read, Literal, "*"))], Read, true),
        // Allowing an operation implies describe, but denying it does not deny describe.
        (&[allow(Read, Literal, "foobar")], Describe, true),
        (&[allow(Write, Literal, "foobar")], Describe, true),
        (&[allow(Delete, Literal, "foobar")], Describe, true),
        (&[allow(Alter, Literal, "foobar")], Describe, true),
        (&[allow(Create, Literal, "foobar")], Describe, false),
        (&[allow(AlterConfigs, Literal, "foobar")], Describe, false),
        (&[allow(AlterConfigs, Literal, "foobar")], DescribeConfigs, true),
        (&[allow(Read, Literal, "foobar")], DescribeConfigs, false),
        (&[allow(Write, Literal, "foobar"), deny(Read, Literal, "foobar")], Describe, true),
        (&[allow(Write, Literal, "foobar"), deny(Describe, Literal, "foobar")], Describe, false),
    ];
    for (acls, operation, allowed) in rules {
        let authorizer = alice(&settings(&[]), acls.iter().cloned());
        assert_eq!(authorizer.allows(*operation, Topic, "foobar"), *allowed, "{operation:?}: {acls:#?}");
    }
}

#[test]
fn allow_everyone_if_no_acl_found_applies_only_without_acls() {
    let open = settings(&[("allow.everyone.if.no.acl.found", "true")]);
    let bobs = || [acl(Allow, "User:bob", Read, Prefixed, "bobs-")];
    assert!(alice(&open, bobs()).allows(Read, Topic, "foobar"));
    assert!(!alice(&open, bobs()).allows(Read, Topic, "bobs-topic"));
    assert!(!alice(&settings(&[]), bobs()).allows(Read, Topic, "foobar"));
}

#[test]
fn super_user_is_always_authorized() {
    let denied = || [acl(Deny, "User:*", All, Literal, "*")];
    let authorizer = alice(&settings(&[("super.users", " User:bob; User:alice;")]), denied());
    assert!(!authorizer.is_enforced());
    assert!(authorizer.allows(Read, Topic, "foobar"));
    assert!(authorizer.allows_by_resource_type(Write, Topic));
    let authorizer = alice(&settings(&[("super.users", "User:bob")]), denied());
    assert!(authorizer.is_enforced() && !authorizer.allows(Read, Topic, "foobar"));
}

#[test]
fn authorizes_by_resource_type() {
    let allow = |operation, pattern, name| acl(Allow, ALICE, operation, pattern, name);
    let deny = |operation, pattern, name| acl(Deny, ALICE, operation, pattern, name);
    let rules: &[(&[Acl], bool)] = &[
        (&[], false),
        (&[allow(Write, Literal, "a")], true),
        (&[allow(Read, Literal, "a")], false),
        (&[allow(All, Prefixed, "a")], true),
        (&[acl(Allow, "User:bob", Write, Literal, "a")], false),
        (&[allow(Write, Literal, "a"), deny(Write, Literal, "a")], false),
        (&[allow(Write, Literal, "abc"), deny(Write, Prefixed, "ab")], false),
        (&[allow(Write, Literal, "abc"), deny(Write, Prefixed, "abcd")], true),
        (&[allow(Write, Prefixed, "abc"), deny(Write, Literal, "abc")], true),
        (&[allow(Write, Prefixed, "abc"), deny(Write, Prefixed, "abc")], false),
        (&[allow(Write, Literal, "a"), deny(Write, Literal, "a"), allow(Write, Literal, "b")], true),
        (&[allow(Write, Literal, "*"), deny(Write, Prefixed, "a")], true),
        (&[allow(Write, Literal, "a"), deny(Write, Literal, "*")], false),
    ];
    for (acls, allowed) in rules {
        let authorizer = alice(&settings(&[]), acls.iter().cloned());
        assert_eq!(authorizer.allows_by_resource_type(Write, Topic), *allowed, "{acls:#?}");
    }
}

#[test]
fn authorized_operations_are_a_bit_field() {
    let authorizer = alice(&settings(&[]), [acl(Allow, ALICE, Read, Literal, "foobar")]);
    assert_eq!(authorizer.authorized_operations(Topic, "foobar"), 1 << 3 | 1 << 8);
    assert_eq!(authorizer.authorized_operations(Topic, "other"), 0);
    // Without an authorizer, all operations are authorized.
    let all = Authorizer::default();
    assert_eq!(all.authorized_operations(Topic, "foobar"), 0b1101_1111_1000);
    assert_eq!(all.authorized_operations(Group, "g"), 0b1101_0100_1000);
    assert_eq!(
        all.authorized_operations(Cluster, CLUSTER_NAME),
        crate::handlers::describe_cluster::CLUSTER_OPERATIONS
    );
    assert_eq!(all.authorized_operations(TransactionalId, "t"), 1 << 4 | 1 << 8 | 1 << 15);
    assert!(all.allows_cluster(IdempotentWrite));
}

/// Compares the indexed lookup with a linear scan over 10,000 patterns.
#[test]
fn pattern_lookup_matches_linear_scan() {
    let name = |at: u32| format!("{:b}", at.wrapping_mul(2_654_435_761) >> 16);
    let acls: Vec<Acl> = (0..10_000)
        .map(|at| {
            let pattern = if at % 2 == 0 { Prefixed } else { Literal };
            acl(Allow, &format!("User:{at}"), Read, pattern, &name(at))
        })
        .collect();
    let image = image(acls.iter().cloned());
    for resource_name in (0..200).map(|at| name(at * 7919)) {
        let is_match = |acl: &&Acl| match acl.pattern {
            Literal => *acl.name == *resource_name,
            Prefixed => resource_name.starts_with(&*acl.name),
        };
        let mut found: Vec<&Acl> = image
            .matching(Topic, &resource_name)
            .flat_map(|acls| acls.values().flatten())
            .map(|acl| &**acl)
            .collect();
        let mut expected: Vec<&Acl> = acls.iter().filter(is_match).collect();
        found.sort_unstable();
        expected.sort_unstable();
        assert_eq!(found, expected, "{resource_name}");
    }
}

#[test]
fn removing_all_acls_leaves_an_empty_image() {
    let mut image = image([acl(Allow, ALICE, Read, Literal, "a"), acl(Allow, ALICE, Write, Literal, "a")]);
    let mut delta = MetadataDelta::default();
    for id in [1, 2] {
        let record = RemoveAccessControlEntryRecord { id: Uuid::from_u128(id) };
        image.remove(&record, &mut delta).unwrap();
        assert!(image.remove(&record, &mut delta).is_err());
    }
    assert_eq!(image, AclsImage::default());
    assert_eq!(delta.acls.len(), 2);
}

#[test]
fn any_authorizer_class_enables_acls() {
    let read = |name: &str, value: &str| {
        let properties = [(name.to_owned(), value.to_owned())];
        BrokerConfig::new(properties.into()).map(|config| AuthorizerSettings::read(&config).is_some())
    };
    assert_eq!(read("authorizer.class.name", STANDARD_AUTHORIZER), Ok(true));
    assert_eq!(read("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"), Ok(true));
    assert_eq!(read("authorizer.class.name", ""), Ok(false));
    assert_eq!(read("super.users", "User:a;User:b"), Ok(false));
    let error = read("super.users", "User:a;b").unwrap_err().to_string();
    assert!(error.contains("\"b\" has no principal type"), "{error}");
}
