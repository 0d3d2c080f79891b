//! `kafka-acls` (`AclCommand`).

use anyhow::{Context as _, bail, ensure};
use clap::{ArgGroup, Parser, ValueEnum};
use klamm_metadata::acl::{CLUSTER_NAME, WILDCARD};
use klamm_metadata::{AclOperation, AclPermission, PatternType, ResourceType};
use klamm_sorted::SortedSet;
use klamm_wire::messages::create_acls_request::AclCreation;
use klamm_wire::messages::delete_acls_request::DeleteAclsFilter;
use klamm_wire::messages::{CreateAclsRequest, DeleteAclsRequest, DescribeAclsRequest};

use super::admin::{AdminOptions, string};
use super::session::Session;
use crate::client::{Cluster, check_error};

/// The code of `ANY` in the enums of a filter.
const ANY: i8 = 1;

/// Add, remove or list ACLs
#[derive(Parser)]
#[command(group(ArgGroup::new("action").required(true)))]
pub(super) struct Arguments {
    #[command(flatten)]
    admin: AdminOptions,
    /// Add ACLs
    #[arg(long, group = "action")]
    add: bool,
    /// Remove ACLs; requires --force
    #[arg(long, group = "action", requires = "force")]
    remove: bool,
    /// List the ACLs of the given resources, or all
    #[arg(long, group = "action")]
    list: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    force: bool,
    /// Topic, or * for all; can be repeated
    #[arg(long)]
    topic: Vec<String>,
    /// Group, or * for all; can be repeated
    #[arg(long)]
    group: Vec<String>,
    /// Transactional id, or * for all; can be repeated
    #[arg(long, value_name = "ID")]
    transactional_id: Vec<String>,
    /// Use the cluster as a resource
    #[arg(long, value_name = "IGNORED", num_args = 0..=1, default_missing_value = "")]
    cluster: Option<String>,
    /// How the names of the resources match
    #[arg(long, value_name = "TYPE", default_value = "literal", ignore_case = true)]
    resource_pattern_type: Pattern,
    /// Operation, such as Read or DescribeConfigs; can be repeated
    #[arg(long, default_value = "All", value_parser = operation, conflicts_with_all = ["producer", "consumer"])]
    operation: Vec<AclOperation>,
    /// Use the operations of a producer on the topics and transactional ids
    #[arg(long, requires = "topic")]
    producer: bool,
    /// With --producer, also use IdempotentWrite on the cluster
    #[arg(long, requires = "producer")]
    idempotent: bool,
    /// Use the operations of a consumer on the topics and groups
    #[arg(long, requires_all = ["topic", "group"])]
    consumer: bool,
    /// Principal to allow, such as User:alice; can be repeated
    #[arg(long, value_name = "PRINCIPAL")]
    allow_principal: Vec<String>,
    /// Principal to deny; can be repeated
    #[arg(long, value_name = "PRINCIPAL")]
    deny_principal: Vec<String>,
    /// Address of the allowed principals; can be repeated
    #[arg(long, value_name = "HOST", default_value = WILDCARD)]
    allow_host: Vec<String>,
    /// Address of the denied principals; can be repeated
    #[arg(long, value_name = "HOST", default_value = WILDCARD)]
    deny_host: Vec<String>,
    /// List only the ACLs of this principal; can be repeated
    #[arg(long, requires = "list")]
    principal: Vec<String>,
}

/// `PatternType`, with the values that only filters have.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Pattern {
    Any = 1,
    Match,
    Literal,
    Prefixed,
}

/// A resource's type, name and pattern type.
type Resource = (ResourceType, String, i8);
/// A principal, a host, an operation and a permission.
type Entry = (String, String, AclOperation, AclPermission);

pub(super) fn run(arguments: Arguments, session: &mut Session<'_>) -> anyhow::Result<()> {
    let result =
        arguments.admin.connect(session).and_then(|mut cluster| arguments.execute(&mut cluster, session));
    result.inspect_err(|error| drop(session.line(&format!("Error while executing ACL command: {error:#}"))))
}

impl Arguments {
    fn execute(&self, cluster: &mut Cluster, session: &mut Session<'_>) -> anyhow::Result<()> {
        let resources = self.resources();
        if self.list {
            return self.print(cluster, &resources, session);
        }
        ensure!(
            !resources.is_empty(),
            "give at least one resource: --topic, --group, --transactional-id or --cluster"
        );
        let changes = resources.iter().map(|resource| Ok((resource, self.entries(resource.0)?)));
        for (resource, entries) in changes.collect::<anyhow::Result<Vec<_>>>()? {
            match entries {
                None => {}
                Some(entries) if self.add => add(cluster, resource, entries, session)?,
                Some(entries) => remove(cluster, resource, &entries)?,
            }
        }
        Ok(())
    }

    fn resources(&self) -> Vec<Resource> {
        let pattern = self.resource_pattern_type as i8;
        let named = [
            (ResourceType::Topic, &self.topic),
            (ResourceType::Group, &self.group),
            (ResourceType::TransactionalId, &self.transactional_id),
        ];
        let named = named
            .into_iter()
            .flat_map(|(kind, names)| names.iter().map(move |name| (kind, name.trim().to_owned(), pattern)));
        let has_cluster =
            self.idempotent || self.cluster.is_some() && self.resource_pattern_type == Pattern::Literal;
        named
            .chain(
                has_cluster.then(|| (ResourceType::Cluster, CLUSTER_NAME.to_owned(), Pattern::Literal as i8)),
            )
            .collect()
    }

    /// Returns the entries for a type of resource, or `None` if the roles do not use that type.
    fn entries(&self, kind: ResourceType) -> anyhow::Result<Option<SortedSet<Entry>>> {
        use AclOperation::{All, Create, Describe, IdempotentWrite, Read, Write};
        let by_role: [(bool, ResourceType, &[AclOperation]); 6] = [
            (!self.producer && !self.consumer, kind, &self.operation),
            (self.producer, ResourceType::Topic, &[Write, Describe, Create]),
            (self.producer, ResourceType::TransactionalId, &[Write, Describe]),
            (self.idempotent, ResourceType::Cluster, &[IdempotentWrite]),
            (self.consumer, ResourceType::Topic, &[Read, Describe]),
            (self.consumer, ResourceType::Group, &[Read]),
        ];
        let operations = by_role
            .iter()
            .filter(|(applies, of, _)| *applies && *of == kind)
            .flat_map(|(.., operations)| *operations);
        let mut entries = None::<SortedSet<_>>;
        for &operation in operations {
            ensure!(
                operation == All || kind.operations().contains(&operation),
                "ResourceType {} does not support the operation {}",
                kind.name(),
                operation.name()
            );
            let entries = entries.get_or_insert_default();
            for (principals, hosts, permission) in [
                (&self.allow_principal, &self.allow_host, AclPermission::Allow),
                (&self.deny_principal, &self.deny_host, AclPermission::Deny),
            ] {
                for principal in principals {
                    ensure!(
                        principal.contains(':'),
                        "invalid principal {principal:?}: expected TYPE:NAME, such as User:alice"
                    );
                    entries.extend(hosts.iter().map(|host| {
                        (principal.trim().to_owned(), host.trim().to_owned(), operation, permission)
                    }));
                }
            }
        }
        Ok(entries)
    }

    fn print(
        &self,
        cluster: &mut Cluster,
        resources: &[Resource],
        session: &mut Session<'_>,
    ) -> anyhow::Result<()> {
        let mut found = SortedSet::new();
        for filter in resources.iter().map(Some).chain(resources.is_empty().then_some(None)) {
            found.extend(describe(cluster, filter)?);
        }
        for principal in self.principal.iter().map(Some).chain(self.principal.is_empty().then_some(None)) {
            principal
                .map_or(Ok(()), |principal| session.line(&format!("ACLs for principal `{principal}`")))?;
            let listed = Vec::from_iter(
                found.iter().filter(|(_, entry)| principal.is_none_or(|principal| *principal == entry.0)),
            );
            for group in listed.chunk_by(|a, b| a.0 == b.0) {
                let entries =
                    String::from_iter(group.iter().map(|(_, entry)| format!("\t{}\n", entry_text(entry))));
                session.line(&format!(
                    "Current ACLs for resource `{}`:\n{entries}",
                    resource_text(&group[0].0)
                ))?;
            }
        }
        Ok(())
    }
}

/// Parses an operation such as `DescribeConfigs`, in any case.
fn operation(text: &str) -> Result<AclOperation, &'static str> {
    let name = text.trim().to_uppercase().replace('_', "");
    let mut all = (0..i8::MAX).filter_map(AclOperation::from_code);
    all.find(|operation| operation.name().replace('_', "") == name).ok_or("unknown operation")
}

/// Returns the ACLs of the resources that match a filter, or of all resources.
fn describe(cluster: &mut Cluster, filter: Option<&Resource>) -> anyhow::Result<Vec<(Resource, Entry)>> {
    let request = DescribeAclsRequest::default()
        .with_resource_type_filter(filter.map_or(ANY, |(kind, ..)| kind.code()))
        .with_resource_name_filter(filter.map(|(_, name, _)| string(name)))
        .with_pattern_type_filter(filter.map_or(ANY, |(.., pattern)| *pattern))
        .with_principal_filter(None)
        .with_host_filter(None)
        .with_operation(ANY)
        .with_permission_type(ANY);
    let response = cluster.retry(|cluster| cluster.send(3, &request))?;
    check_error(response.error_code, response.error_message.as_deref())?;
    let acls = response.resources.iter().flat_map(|resource| {
        resource.acls.iter().map(|acl| {
            let kind = ResourceType::from_code(resource.resource_type)?;
            let (operation, permission) =
                (AclOperation::from_code(acl.operation)?, AclPermission::from_code(acl.permission_type)?);
            let entry = (acl.principal.to_string(), acl.host.to_string(), operation, permission);
            Some(((kind, resource.resource_name.to_string(), resource.pattern_type), entry))
        })
    });
    acls.collect::<Option<_>>().context("the broker has an ACL with an unknown type")
}

fn add(
    cluster: &mut Cluster,
    resource: &Resource,
    mut entries: SortedSet<Entry>,
    session: &mut Session<'_>,
) -> anyhow::Result<()> {
    let (kind, name, pattern) = resource;
    if entries.is_empty() || PatternType::from_code(*pattern).is_none() {
        bail!("--add requires --allow-principal or --deny-principal, and a literal or prefixed pattern type");
    }
    for (_, existing) in describe(cluster, Some(resource))? {
        if entries.remove(&existing) {
            session.line(&format!(
                "Acl (pattern={}, entry={}) already exists.",
                resource_text(resource),
                entry_text(&existing)
            ))?;
        }
    }
    if entries.is_empty() {
        return Ok(());
    }
    let lines = String::from_iter(entries.iter().map(|entry| format!("\t{}\n", entry_text(entry))));
    session.line(&format!("Adding ACLs for resource `{}`: \n {lines}", resource_text(resource)))?;
    let creations = entries.iter().map(|(principal, host, operation, permission)| {
        AclCreation::default()
            .with_resource_type(kind.code())
            .with_resource_name(string(name))
            .with_resource_pattern_type(*pattern)
            .with_principal(string(principal))
            .with_host(string(host))
            .with_operation(operation.code())
            .with_permission_type(permission.code())
    });
    let request = CreateAclsRequest::default().with_creations(creations.collect());
    cluster.retry(|cluster| {
        let results = cluster.send(3, &request)?.results;
        results.iter().try_for_each(|result| check_error(result.error_code, result.error_message.as_deref()))
    })
}

/// Removes these entries from a resource, or all of its entries if there are none.
fn remove(
    cluster: &mut Cluster,
    (kind, name, pattern): &Resource,
    entries: &SortedSet<Entry>,
) -> anyhow::Result<()> {
    let filters = entries.iter().map(Some).chain(entries.is_empty().then_some(None)).map(|entry| {
        DeleteAclsFilter::default()
            .with_resource_type_filter(kind.code())
            .with_resource_name_filter(Some(string(name)))
            .with_pattern_type_filter(*pattern)
            .with_principal_filter(entry.map(|(principal, ..)| string(principal)))
            .with_host_filter(entry.map(|(_, host, ..)| string(host)))
            .with_operation(entry.map_or(ANY, |(_, _, operation, _)| operation.code()))
            .with_permission_type(entry.map_or(ANY, |(.., permission)| permission.code()))
    });
    let request = DeleteAclsRequest::default().with_filters(filters.collect());
    cluster.retry(|cluster| {
        let results = cluster.send(3, &request)?.filter_results;
        results.iter().try_for_each(|result| check_error(result.error_code, result.error_message.as_deref()))
    })
}

/// Formats a resource as `ResourcePattern` does.
fn resource_text((kind, name, pattern): &Resource) -> String {
    let pattern = PatternType::from_code(*pattern).map_or("UNKNOWN", PatternType::name);
    format!("ResourcePattern(resourceType={}, name={name}, patternType={pattern})", kind.name())
}

/// Formats an entry as `AccessControlEntry` does.
fn entry_text((principal, host, operation, permission): &Entry) -> String {
    format!(
        "(principal={principal}, host={host}, operation={}, permissionType={})",
        operation.name(),
        permission.name()
    )
}
