//! Combines the services of a compose project into a cluster, its registry and its setup.

use std::path::PathBuf;

use klamm_common::Difference;

use crate::compose::cluster::{Broker, Cluster};
use crate::compose::image::Image;
use crate::compose::loader::Project;
use crate::compose::role::Role;
use crate::compose::schema_registry::{self, SchemaRegistry};
use crate::compose::script::{Kind, Script};
use crate::compose::{Options, klamm_image, redpanda, volumes};

/// Returns the cluster in a compose project.
pub(crate) fn read(paths: &[PathBuf], options: &Options) -> Result<Cluster, String> {
    let project = Project::load(paths, &options.variables)?;
    let active = project
        .services
        .iter()
        .filter(|(_, service)| project.is_selected(service) && service.replicas.as_deref() != Some("0"));
    let roles: Vec<_> = active.map(|(name, service)| Role::new(name, service)).collect();
    let nodes = nodes(&roles);
    let (mut brokers, mut controllers, mut klamm_options) = (Vec::new(), Vec::new(), Vec::new());
    let (mut log_volume, mut differences) = (None, project.differences.clone());
    for role in &nodes {
        let in_service = |reason| format!("service {}: {reason}", role.name);
        let node = role.node(options).map_err(in_service)?;
        let broker = Broker { name: role.name, service: role.service.clone(), node };
        let mut further = Vec::new();
        let mut own_options = klamm_image::options(&role.script.variables);
        if role.image == Image::Klamm {
            further = klamm_image::further_brokers(&broker).map_err(in_service)?;
        } else {
            // The classes for Testcontainers have no other way to pass this option.
            own_options.retain(|(name, _)| name == "--accept");
        }
        klamm_options.extend(own_options);
        differences.extend(role.skipped_init_script());
        if log_volume.is_none() && broker.node.has_role("broker") {
            log_volume = volumes::of_logs(&project, &broker, role.image);
        }
        if broker.node.has_role("broker") { &mut brokers } else { &mut controllers }.push(broker);
        brokers.extend(further);
    }
    if brokers.is_empty() {
        return Err(no_broker(&project));
    }
    klamm_options.retain(|(name, _)| name != "--brokers" && name != "--config");

    let mut warnings = project.warnings.clone();
    let registry = roles.iter().find(|role| schema_registry::is_registry(role.service));
    let mut used = Vec::from_iter(nodes.iter().copied().chain(registry).map(|role| role.name));
    let mut scripts = Vec::new();
    for role in start_order(&roles, &nodes) {
        let Role { name, service, .. } = *role;
        let mut own = hooks(role);
        if role.is_setup(nodes.iter().any(|node| node.name == name)) {
            own.insert(0, role.script.clone());
        }
        match &service.error {
            Some(error) if !own.is_empty() || role.image != Image::Other => {
                let message = format!("service {name} is skipped: {error}");
                if own.iter().any(|script| script.dry_run().changes > 0) {
                    differences.push(Difference { name: name.to_owned(), message });
                } else {
                    warnings.push(message);
                }
            }
            _ if own.is_empty() => continue,
            _ => scripts.extend(own),
        }
        if !used.contains(&name) && !service.unset_variables.is_empty() {
            let names = Vec::from_iter(service.unset_variables.iter().map(String::as_str));
            warnings.push(format!(
                "service {name}: not set, so replaced by an empty string: {}",
                names.join(", ")
            ));
        }
        used.push(name);
    }
    for Role { name, service, .. } in roles.iter().filter(|role| used.contains(&role.name)) {
        for key in &service.unknown_keys {
            warnings.push(format!(
                "service {name}: `{key}` is ignored, because Compose has no such key; check its spelling and indentation"
            ));
        }
    }
    let skipped =
        Vec::from_iter(project.services.keys().map(String::as_str).filter(|name| !used.contains(name)));
    if !skipped.is_empty() {
        warnings.insert(0, format!("skipped services: {}", skipped.join(", ")));
    }
    let schema_registry = read_registry(registry, nodes[0], options, &mut warnings);
    let mut cluster = Cluster::from_services(brokers, &controllers, warnings, options)?;
    cluster.differences.extend(differences);
    Ok(Cluster { scripts, klamm_options, schema_registry, log_volume, ..cluster })
}

/// Returns the services that are Kafka nodes.
fn nodes<'a>(roles: &'a [Role<'a>]) -> Vec<&'a Role<'a>> {
    let has_certain = roles.iter().any(Role::starts_node);
    let is_node = |role: &&Role<'_>| {
        let depends_on_node = || {
            role.service
                .depends_on
                .iter()
                .any(|name| roles.iter().any(|other| other.name == name && other.starts_node()))
        };
        role.starts_node()
            || role.may_start_node() && !(has_certain && role.service.ports.is_empty() && depends_on_node())
    };
    let mut nodes: Vec<_> = roles.iter().filter(is_node).collect();
    let best = nodes.iter().map(|role| role.image.rank()).min();
    nodes.retain(|role| Some(role.image.rank()) == best);
    nodes
}

/// Returns the nodes and then the other services, each after those in its `depends_on`.
fn start_order<'a>(roles: &'a [Role<'a>], nodes: &[&'a Role<'a>]) -> Vec<&'a Role<'a>> {
    let mut order = nodes.to_vec();
    let mut waiting =
        Vec::from_iter(roles.iter().filter(|role| nodes.iter().all(|node| node.name != role.name)));
    while !waiting.is_empty() {
        let is_ready = |role: &&Role<'_>| {
            role.service.depends_on.iter().all(|name| waiting.iter().all(|other| other.name != name))
        };
        order.push(waiting.remove(waiting.iter().position(is_ready).unwrap_or(0)));
    }
    order
}

/// Returns the hooks and the health check of a service that may change the cluster.
fn hooks(Role { name, service, image, .. }: &Role<'_>) -> Vec<Script> {
    let hooks = service.hooks.iter().map(|hook| (Kind::Hook, hook));
    let scripts = hooks.chain([(Kind::HealthCheck, &service.health_check)]).filter_map(|(kind, command)| {
        let script = Script::new(name, service, kind, command.clone());
        let report = script.dry_run();
        let is_unknown = kind == Kind::Hook && *image != Image::Other && !report.problems.is_empty();
        (report.changes > 0 || is_unknown).then_some(script)
    });
    scripts.collect()
}

/// Returns the registry of its own service, or else the one that is built into Redpanda.
fn read_registry(
    registry: Option<&Role<'_>>,
    node: &Role<'_>,
    options: &Options,
    warnings: &mut Vec<String>,
) -> Option<Result<SchemaRegistry, String>> {
    let Role { name, service, .. } = registry.unwrap_or(node);
    let result = match (registry, &service.error) {
        (Some(_), Some(error)) => Err(error.clone()),
        (Some(_), None) => schema_registry::read(name, service, options, warnings),
        (None, _) if node.image == Image::Redpanda => {
            redpanda::schema_registry(name, service, node.redpanda_arguments())?
        }
        (None, _) => return None,
    };
    Some(result.map_err(|reason| format!("cannot start service {name}: {reason}")))
}

/// Explains why a project has no broker.
fn no_broker(project: &Project) -> String {
    for (name, service) in &project.services {
        if let Some(profile) = service.profiles.first().filter(|_| !project.is_selected(service))
            && Role::new(name, service).starts_node()
        {
            return format!("service {name} is in an inactive profile; set COMPOSE_PROFILES={profile}");
        }
        if let Some(error) = service.error.as_ref().filter(|_| service.image.is_empty()) {
            return format!("found no Kafka broker, and cannot read service {name}: {error}");
        }
    }
    let names = Vec::from_iter(project.services.keys().map(String::as_str));
    let found = if names.is_empty() {
        "no services".to_owned()
    } else {
        format!("no Kafka broker among {}", names.join(", "))
    };
    let missing_files = project.differences.iter().map(|difference| &difference.message);
    let notes = project.warnings.iter().chain(missing_files).map(|note| format!(" ({note})"));
    format!(
        "found {found}{}; pass a file with a service that uses a Kafka or Redpanda image, such as apache/kafka, \
         or that sets KAFKA_ADVERTISED_LISTENERS",
        String::from_iter(notes)
    )
}
