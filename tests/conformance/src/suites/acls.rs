//! Creating, describing and deleting ACLs as a super user.

use klamm_wire::messages::create_acls_request::AclCreation;
use klamm_wire::messages::delete_acls_request::DeleteAclsFilter;
use klamm_wire::messages::{CreateAclsRequest, DeleteAclsRequest, DescribeAclsRequest};

use crate::Session;
use crate::session::text;

/// Brokers and clients share one principal.
pub(super) const PROPERTIES: &[(&str, &str)] = &[
    ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
    ("super.users", "User:ANONYMOUS"),
];

const ANY: i8 = 1;
const MATCH: i8 = 2;
const LITERAL: i8 = 3;
const PREFIXED: i8 = 4;
const TOPIC: i8 = 2;
const CLUSTER: i8 = 4;
const READ: i8 = 3;
const ALLOW: i8 = 3;

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    create(s)?;
    describe(s)?;
    delete(s)
}

fn acl(pattern: i8, name: &str) -> AclCreation {
    AclCreation::default()
        .with_resource_type(TOPIC)
        .with_resource_name(text(name))
        .with_resource_pattern_type(pattern)
        .with_principal(text("User:u"))
        .with_host(text("*"))
        .with_operation(READ)
        .with_permission_type(ALLOW)
}

fn create(s: &mut Session) -> anyhow::Result<()> {
    let create = |acls: Vec<AclCreation>| CreateAclsRequest::default().with_creations(acls);
    let one = || acl(LITERAL, "acls-one");
    s.all("create an empty list", |_| create(vec![]))?;
    s.all("create duplicates", |_| create(vec![one(), one()]))?;
    s.newest(
        "create prefixed and wildcard patterns",
        create(vec![acl(PREFIXED, "acls-"), acl(LITERAL, "*")]),
    )?;
    let invalid = vec![
        one().with_resource_name(text("")),
        one().with_resource_type(CLUSTER),
        one().with_resource_type(77),
        one().with_resource_pattern_type(77),
        one().with_operation(77),
        one().with_permission_type(77),
        one().with_principal(text("u")),
        one().with_principal(text("")),
        one().with_host(text("")),
        one().with_host(text("10.0.0.0/8")),
        one().with_host(text("no address")).with_resource_name(text("acls-host")),
    ];
    s.all("create invalid ACLs", |_| create(invalid.clone()))?;
    s.newest("create with resource type ANY", create(vec![one(), one().with_resource_type(ANY)]))?;
    s.newest("create with pattern type ANY", create(vec![one().with_resource_pattern_type(ANY)]))?;
    s.newest("create with pattern type MATCH", create(vec![one().with_resource_pattern_type(MATCH)]))?;
    s.newest("create with operation ANY", create(vec![one().with_operation(ANY)]))?;
    s.newest("create with permission type ANY", create(vec![one().with_permission_type(ANY)]))?;
    s.newest("create an unknown operation", create(vec![one().with_operation(0)]))?;
    Ok(())
}

fn describe(s: &mut Session) -> anyhow::Result<()> {
    let named = |pattern: i8, name: Option<&str>| {
        DescribeAclsRequest::default()
            .with_resource_type_filter(TOPIC)
            .with_resource_name_filter(name.map(text))
            .with_pattern_type_filter(pattern)
            .with_principal_filter(None)
            .with_host_filter(None)
            .with_operation(ANY)
            .with_permission_type(ANY)
    };
    let mut record = |label: &str, request: DescribeAclsRequest| {
        // Kafka's order is unspecified.
        s.call_redacted(label, 3, &request, |response| {
            response
                .resources
                .sort_by_key(|resource| (resource.pattern_type, resource.resource_name.clone()));
        })
    };
    record("describe by resource type TOPIC", named(ANY, None))?;
    record("describe by resource name", named(ANY, Some("acls-one")))?;
    record("describe with pattern type MATCH", named(MATCH, Some("acls-one")))?;
    record("describe with pattern type PREFIXED", named(PREFIXED, None))?;
    record("describe with pattern type LITERAL", named(LITERAL, Some("acls-")))?;
    record(
        "describe by a principal without ACLs",
        named(ANY, None).with_principal_filter(Some(text("User:v"))),
    )?;
    record("describe by host", named(ANY, None).with_host_filter(Some(text("no address"))))?;
    record("describe by operation", named(ANY, None).with_operation(4))?;
    record("describe by an invalid resource type", named(ANY, None).with_resource_type_filter(77))?;
    s.all("describe one", |_| named(LITERAL, Some("acls-one")))?;
    Ok(())
}

fn delete(s: &mut Session) -> anyhow::Result<()> {
    let named = |pattern: i8, name: &str| {
        DeleteAclsFilter::default()
            .with_resource_type_filter(TOPIC)
            .with_resource_name_filter(Some(text(name)))
            .with_pattern_type_filter(pattern)
            .with_principal_filter(None)
            .with_host_filter(None)
            .with_operation(ANY)
            .with_permission_type(ANY)
    };
    let delete = |filters: Vec<DeleteAclsFilter>| DeleteAclsRequest::default().with_filters(filters);
    s.all("delete with no filters", |_| delete(vec![]))?;
    s.all("delete a nonexistent ACL", |_| delete(vec![named(ANY, "acls-two")]))?;
    s.all("delete with an invalid filter", |_| {
        let unknown = named(ANY, "acls-one").with_operation(77);
        delete(vec![named(77, "acls-one"), unknown, named(ANY, "acls-one").with_resource_type_filter(77)])
    })?;
    s.newest("delete by an unknown operation", delete(vec![named(ANY, "acls-one").with_operation(0)]))?;
    s.newest("delete one twice", delete(vec![named(LITERAL, "acls-one"), named(ANY, "acls-one")]))?;
    s.newest("delete a prefixed ACL", delete(vec![named(PREFIXED, "acls-")]))?;
    s.newest(
        "delete an already deleted ACL",
        delete(vec![named(MATCH, "acls-two").with_host_filter(Some(text("h")))]),
    )?;
    Ok(())
}
