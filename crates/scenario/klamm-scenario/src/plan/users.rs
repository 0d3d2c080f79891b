//! Plans users, client credentials and ACLs.

use klamm_common::Principal;
use klamm_common::config::{STANDARD_AUTHORIZER, SUPER_USERS, broker, plain_jaas_config};
use klamm_metadata::acl::{CLUSTER_NAME, WILDCARD};
use klamm_metadata::{Acl, AclOperation, AclPermission, ResourceType};
use klamm_world::sasl::{Credentials, Mechanism};

use super::Planner;
use super::steps::error;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::line::Line;
use crate::step::{AdminOp, Step};

/// The listener for clients that authenticate.
pub(crate) const SASL_LISTENER: &str = "SASL_PLAINTEXT";
/// The configuration key that lists the PLAIN users.
const PLAIN_JAAS_CONFIG_KEY: &str = "listener.name.sasl_plaintext.plain.sasl.jaas.config";
/// The default SASL mechanism. SCRAM allows passwords to change at run time.
const DEFAULT_MECHANISM: &str = "SCRAM-SHA-256";
/// The ACL operations, with the names that Kafka's ACL tool uses.
const OPERATIONS: [(&str, AclOperation); 14] = [
    ("All", AclOperation::All),
    ("Read", AclOperation::Read),
    ("Write", AclOperation::Write),
    ("Create", AclOperation::Create),
    ("Delete", AclOperation::Delete),
    ("Alter", AclOperation::Alter),
    ("Describe", AclOperation::Describe),
    ("ClusterAction", AclOperation::ClusterAction),
    ("DescribeConfigs", AclOperation::DescribeConfigs),
    ("AlterConfigs", AclOperation::AlterConfigs),
    ("IdempotentWrite", AclOperation::IdempotentWrite),
    ("CreateTokens", AclOperation::CreateTokens),
    ("DescribeTokens", AclOperation::DescribeTokens),
    ("TwoPhaseCommit", AclOperation::TwoPhaseCommit),
];
const RESOURCES: [(&str, ResourceType); 4] = [
    ("topic", ResourceType::Topic),
    ("group", ResourceType::Group),
    ("transactional-id", ResourceType::TransactionalId),
    ("cluster", ResourceType::Cluster),
];

impl Planner<'_> {
    /// Plans a user that exists before the first step.
    pub(super) fn user(&mut self, line: &Line) -> Option<()> {
        let name = line.text(0);
        if self.names.users.contains_key(&name) {
            self.report_error(format!("user `{name}` is already declared"), line.span, "duplicate name");
            return None;
        }
        let password = self.password(line)?;
        self.names.users.insert(name.clone(), password.clone());
        self.names.plain_users.insert(name.clone(), password.clone());
        self.enable_sasl();
        let op = AdminOp::AlterUser { user: name.clone(), password: Some(password) };
        self.run.users.push((op, format!("user `{name}`")));
        Some(())
    }

    pub(super) fn alter_user(&mut self, line: &Line) -> Option<Step> {
        let (user, password) = (line.text(0), self.password(line)?);
        if error(line) == "NONE" {
            self.names.users.insert(user.clone(), password.clone());
        }
        self.enable_sasl();
        Some(Step::Admin {
            op: AdminOp::AlterUser { user, password: Some(password) },
            error: error(line),
            wait: true,
        })
    }

    pub(super) fn delete_user(&mut self, line: &Line) -> Step {
        let user = line.text(0);
        if self.names.users.remove(&user).is_none() && error(line) == "NONE" && !self.names.allows_name_reuse
        {
            self.unknown_user(&user, line);
        }
        Step::Admin { op: AdminOp::AlterUser { user, password: None }, error: error(line), wait: true }
    }

    fn password(&mut self, line: &Line) -> Option<String> {
        let password = line.prop_text("password").filter(|password| !password.is_empty());
        if password.is_none() {
            self.report_error("a user requires a password", line.span, "add `password=`");
        }
        password
    }

    fn unknown_user(&mut self, user: &str, line: &Line) {
        let span = line.get("user").or_else(|| line.args.iter().find(|arg| arg.value == user.into()));
        let span = span.map_or(line.span, |value| value.span);
        let diagnostic = ScenarioError::new(format!("unknown user `{user}`"), span, "not declared");
        self.diagnostics.push(if self.names.users.is_empty() {
            diagnostic.help(format!("declare it before the first step with `user {user} password=…`"))
        } else {
            diagnostic.suggest(user, self.names.users.keys().map(String::as_str))
        });
    }

    /// Returns a client's SASL credentials, or `None` if it does not authenticate.
    pub(super) fn credentials(&mut self, line: &Line) -> Option<Credentials> {
        let Some(user) = line.prop_text("user") else {
            for name in ["password", "mechanism", "renews"] {
                if let Some(value) = line.get(name) {
                    self.report_error(
                        format!("`{name}` requires SASL authentication"),
                        value.span,
                        "add `user=`",
                    );
                }
            }
            return None;
        };
        self.enable_sasl();
        let name = line.prop_text("mechanism").unwrap_or_else(|| DEFAULT_MECHANISM.to_owned());
        let Some(mechanism) = Mechanism::of(&name) else {
            let span = line.get("mechanism").map_or(line.span, |value| value.span);
            self.report_unknown("SASL mechanism", &name, span, Mechanism::ALL.map(Mechanism::name));
            return None;
        };
        let users = if mechanism == Mechanism::Plain { &self.names.plain_users } else { &self.names.users };
        let Some(password) = line.prop_text("password").or_else(|| users.get(&user).cloned()) else {
            if self.names.allows_name_reuse {
                self.report_error(
                    format!("the password of `{user}` is not known"),
                    line.span,
                    "add `password=`",
                );
            } else {
                self.unknown_user(&user, line);
            }
            return None;
        };
        let renews = line.prop_flag("renews").unwrap_or(true);
        Some(Credentials { mechanism, user: user.into(), password: password.into(), renews })
    }

    /// Adds the SASL listener and its configuration to the cluster.
    fn enable_sasl(&mut self) {
        let cluster = &mut self.run.cluster;
        cluster.sasl_listener = true;
        let users = self.names.plain_users.iter().map(|(name, password)| (name.as_str(), password.as_str()));
        cluster.configs.insert(PLAIN_JAAS_CONFIG_KEY.to_owned(), plain_jaas_config(users));
        let enabled = broker::SASL_ENABLED_MECHANISMS.name();
        let all = Mechanism::ALL.map(Mechanism::name).join(",");
        cluster.configs.entry(enabled.to_owned()).or_insert(all);
    }

    /// Plans ACLs that exist before the first step.
    pub(super) fn initial_acls(&mut self, line: &Line) -> Option<()> {
        let acls = self.acls(line)?;
        self.names.acls.extend(acls.iter().cloned());
        self.run.users.push((AdminOp::CreateAcls(acls), format!("`{}`", line.redacted())));
        Some(())
    }

    pub(super) fn change_acls(&mut self, line: &Line) -> Option<Step> {
        let acls = self.acls(line)?;
        let op = if line.keyword == "create-acl" {
            self.names.acls.extend(acls.iter().cloned());
            AdminOp::CreateAcls(acls)
        } else {
            for acl in &acls {
                if !self.names.acls.remove(acl) && !self.names.allows_name_reuse && error(line) == "NONE" {
                    self.diagnostics.push(
                        ScenarioError::new("this ACL does not exist", line.span, "nothing to delete")
                            .help("specify the ACL exactly as it was created"),
                    );
                    return None;
                }
            }
            AdminOp::DeleteAcls(acls)
        };
        Some(Step::Admin { op, error: error(line), wait: true })
    }

    /// Returns one ACL for each operation in the line.
    fn acls(&mut self, line: &Line) -> Option<Vec<Acl>> {
        let permission = match line.text(0).as_str() {
            "allow" => AclPermission::Allow,
            "deny" => AclPermission::Deny,
            other => {
                let span = line.args.first().map_or(line.span, |arg| arg.span);
                let diagnostic = ScenarioError::new(
                    "an ACL's permission must be `allow` or `deny`",
                    span,
                    "unknown permission",
                );
                self.diagnostics.push(diagnostic.suggest(other, ["allow", "deny"]));
                return None;
            }
        };
        let user = line.text(1);
        let is_known = user == WILDCARD || *user == *Principal::ANONYMOUS.name;
        if !is_known && !self.names.users.contains_key(&user) && !self.names.allows_name_reuse {
            self.unknown_user(&user, line);
        }
        let (resource, name) = self.resource(line)?;
        let prefixed = line.prop_flag("prefixed").unwrap_or(false);
        let mut acls = Vec::new();
        for (at, arg) in line.args.iter().enumerate().skip(2) {
            let given = line.text(at);
            let applies = |operation: &AclOperation| {
                *operation == AclOperation::All || resource.operations().contains(operation)
            };
            let known = OPERATIONS.iter().filter(|(_, operation)| applies(operation));
            let Some((_, operation)) = known.clone().find(|(name, _)| *name == given) else {
                let message =
                    format!("`{given}` is not an operation on a {}", resource.name().to_lowercase());
                let diagnostic = ScenarioError::new(message.replace('_', " "), arg.span, "invalid operation");
                self.diagnostics.push(diagnostic.suggest(&given, known.map(|(name, _)| *name)));
                return None;
            };
            let mut acl = Acl::allow(&user, *operation, resource, &name);
            acl.permission = permission;
            if let Some(host) = line.prop_text("host") {
                acl.host = host.into();
            }
            acls.push(if prefixed { acl.prefixed() } else { acl });
        }
        self.enable_authorizer();
        Some(acls)
    }

    /// Parses the resource of an ACL.
    fn resource(&mut self, line: &Line) -> Option<(ResourceType, String)> {
        let mut given = RESOURCES.iter().filter_map(|(name, resource)| {
            let is_cluster = *resource == ResourceType::Cluster;
            let named = line.prop_text(name).filter(|_| !is_cluster);
            let whole = line.prop_flag(name).filter(|all| *all && is_cluster);
            Some((*resource, named.or_else(|| whole.map(|_| CLUSTER_NAME.to_owned()))?))
        });
        let (first, second) = (given.next(), given.next());
        drop(given);
        if first.is_none() || second.is_some() {
            self.diagnostics.push(
                ScenarioError::new(
                    "an ACL requires exactly one resource",
                    line.span,
                    "missing or ambiguous resource",
                )
                .help("use one of `topic=`, `group=`, `transactional-id=` and `cluster=#true`"),
            );
            return None;
        }
        first
    }

    /// Enables the authorizer. Unless the scenario sets `super.users`, the anonymous principal is a
    /// super user, so that only the clients with a `user` need ACLs.
    fn enable_authorizer(&mut self) {
        let configs = &mut self.run.cluster.configs;
        let class = broker::AUTHORIZER_CLASS_NAME.name();
        configs.entry(class.to_owned()).or_insert_with(|| STANDARD_AUTHORIZER.to_owned());
        let anonymous = &Principal::ANONYMOUS;
        configs
            .entry(SUPER_USERS.to_owned())
            .or_insert_with(|| format!("{}:{}", anonymous.kind, anonymous.name));
    }
}
