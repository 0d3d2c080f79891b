//! Translates the Schema Registry services of Confluent, Bitnami and Karapace.

use crate::compose::files::FileSystem;
use crate::compose::image::split_name;
use crate::compose::service::Service;
use crate::compose::{Options, StringMap, jaas};

const PREFIX: &str = "SCHEMA_REGISTRY_";
const DEFAULT_PORT: &str = "8081";
/// The variables that set the compatibility level, by precedence. Bitnami's image reads the last.
const COMPATIBILITY: [&str; 3] =
    ["SCHEMA_COMPATIBILITY_LEVEL", "AVRO_COMPATIBILITY_LEVEL", "AVRO_COMPATIBILY_LEVEL"];
/// The prefixes of the variables that apply, or that configure only the JVM, the registry's own
/// Kafka client or its leader election.
const EXPECTED: [&str; 19] = [
    "ADVERTISED_HOSTNAME",
    "AUTHENTICATION_METHOD",
    "AUTHENTICATION_REALM",
    "AUTHENTICATION_ROLES",
    "CUB_",
    "DEBUG",
    "HEAP_OPTS",
    "HOST_NAME",
    "INTER_INSTANCE_",
    "JMX_",
    "JVM_",
    "KAFKAGROUP_",
    "KAFKASTORE_",
    "KAFKA_",
    "LEADER_",
    "LISTENERS",
    "LOG4J_",
    "OPTS",
    "PORT",
];
/// The parts of the names of variables that restrict access in ways that klamm cannot.
const UNSUPPORTED_SECURITY: [&str; 4] =
    ["_AUTH_MECHANISM", "_AUTHORIZER_", "OAUTHBEARER_", "SERVLET_INITIALIZOR"];
/// The prefixes of the passwords that Jetty stores hashed or obfuscated.
const ENCODED_PASSWORDS: [&str; 3] = ["CRYPT:", "MD5:", "OBF:"];

/// The Schema Registry of a compose file. It has no `Debug`, because it contains passwords.
#[non_exhaustive]
pub struct SchemaRegistry {
    pub service: String,
    /// The published port, or 0 for a free one.
    pub port: u16,
    /// The port that other containers use.
    pub container_port: u16,
    /// The global compatibility level, in upper case.
    pub compatibility: Option<String>,
    /// The names and passwords for Basic authentication, or `None` if it is not required.
    pub users: Option<Vec<(String, String)>>,
}

/// Returns whether a service runs a registry, and not merely the tools in its image.
pub(crate) fn is_registry(service: &Service) -> bool {
    let command = service.command_line();
    let runs = |scripts: &[&str]| command.is_empty() || scripts.iter().any(|script| command.contains(script));
    match split_name(&service.image) {
        (_, "cp-schema-registry", _) => runs(&["docker/run", "schema-registry-start"]),
        ("bitnami" | "bitnamilegacy" | "bitnamisecure", "schema-registry", _) => runs(&["run.sh"]),
        // The image also has a REST proxy.
        (_, "karapace", _) => match service.environment().get("KARAPACE_KARAPACE_REGISTRY") {
            Some(value) => value.eq_ignore_ascii_case("true"),
            None => command.contains("registry"),
        },
        _ => false,
    }
}

/// Translates a service. Returns an error if klamm cannot provide its security.
pub(crate) fn read(
    name: &str,
    service: &Service,
    options: &Options,
    warnings: &mut Vec<String>,
) -> Result<SchemaRegistry, String> {
    if split_name(&service.image).1 == "karapace" {
        return read_karapace(name, service);
    }
    if service.mounts.iter().any(|mount| mount.target.starts_with("/bitnami/schema-registry/etc")) {
        return Err("klamm does not read its mounted configuration; use variables instead".to_owned());
    }
    if ["schema-registry-start", PREFIX].iter().any(|part| service.command_line().contains(part)) {
        return Err("its command sets a configuration that klamm cannot see; remove the command".to_owned());
    }
    let variables = service.environment().into_iter().filter_map(|(name, value)| {
        Some((name.strip_prefix(PREFIX)?.to_owned(), value.trim().to_owned())).filter(|it| !it.1.is_empty())
    });
    let variables: StringMap = variables.collect();
    let is_unsupported = |(name, value): &(&String, &String)| {
        !name.starts_with("KAFKASTORE_") && UNSUPPORTED_SECURITY.iter().any(|part| name.contains(part))
            || name.ends_with("RESOURCE_EXTENSION_CLASS") && value.to_lowercase().contains("security")
    };
    if let Some((name, _)) = variables.iter().find(is_unsupported) {
        return Err(format!("klamm cannot enforce {PREFIX}{name}; remove it"));
    }
    let (port, container_port) = ports(service, &variables)?;
    let registry = SchemaRegistry {
        service: name.to_owned(),
        port,
        container_port,
        compatibility: COMPATIBILITY.iter().find_map(|name| Some(variables.get(*name)?.to_uppercase())),
        users: match variables.get("AUTHENTICATION_METHOD").map_or("NONE", String::as_str) {
            "NONE" => None,
            "BASIC" => Some(basic_users(FileSystem::Container(&service.mounts), &variables, options)?),
            other => return Err(format!("klamm cannot enforce {other} authentication; use BASIC")),
        },
    };
    let is_expected = |name: &&String| EXPECTED.iter().chain(&COMPATIBILITY).any(|it| name.starts_with(it));
    let ignored: Vec<_> =
        variables.keys().filter(|name| !is_expected(name)).map(|name| format!("{PREFIX}{name}")).collect();
    if !ignored.is_empty() {
        warnings.push(format!("ignored in service {name}: {}", ignored.join(", ")));
    }
    Ok(registry)
}

fn read_karapace(name: &str, service: &Service) -> Result<SchemaRegistry, String> {
    let variables = service.environment();
    let restricts_access = |(name, value): &(&String, &String)| {
        ["KARAPACE_REGISTRY_AUTHFILE", "KARAPACE_SERVER_TLS_CERTFILE"].contains(&name.as_str())
            && !value.is_empty()
            || name.starts_with("KARAPACE_SASL_OAUTHBEARER_AUTH") && !value.eq_ignore_ascii_case("false")
    };
    if let Some((name, _)) = variables.iter().find(restricts_access) {
        return Err(format!("klamm cannot enforce {name}; remove it"));
    }
    if service.command_line().contains(".json") || variables.contains_key("KARAPACE_DOTENV") {
        return Err("klamm does not read its configuration file; use variables instead".to_owned());
    }
    let port =
        StringMap::from_iter(variables.get("KARAPACE_PORT").map(|port| ("PORT".to_owned(), port.clone())));
    let (port, container_port) = ports(service, &port)?;
    let compatibility = variables.get("KARAPACE_COMPATIBILITY").map(|level| level.to_uppercase());
    Ok(SchemaRegistry { service: name.to_owned(), port, container_port, compatibility, users: None })
}

/// Returns the host port of the first listener that is published, or 0 if none is, and the first
/// listener's port in the container.
pub(crate) fn ports(service: &Service, variables: &StringMap) -> Result<(u16, u16), String> {
    let default = format!("http://:{}", variables.get("PORT").map_or(DEFAULT_PORT, String::as_str));
    let (mut published, mut first) = (None, None);
    for listener in variables.get("LISTENERS").unwrap_or(&default).split(',').map(str::trim) {
        let Some(address) = listener.to_lowercase().strip_prefix("http://").map(str::to_owned) else {
            return Err(format!("klamm serves the registry only over HTTP, not at {listener}; use http://"));
        };
        let port = address.trim_end_matches('/').rsplit(':').next().and_then(|port| port.parse().ok());
        let port = port.ok_or_else(|| format!("invalid listener {listener:?}: expected http://HOST:PORT"))?;
        first.get_or_insert(port);
        let mapped = || service.ports.iter().find_map(|mapping| mapping.host_port(port));
        published = published.or_else(|| service.uses_host_network.then_some(port)).or_else(mapped);
    }
    Ok((published.unwrap_or(0), first.unwrap_or(0)))
}

/// Returns the users in the password file of Jetty's `PropertyFileLoginModule` who have one of the
/// permitted roles.
fn basic_users(
    files: FileSystem<'_>,
    variables: &StringMap,
    options: &Options,
) -> Result<Vec<(String, String)>, String> {
    let jaas_file =
        variables.get("OPTS").and_then(|options| jaas::path_in_options(options.split_whitespace()));
    let jaas_file = jaas_file.ok_or_else(|| {
        format!("BASIC authentication needs a JAAS file; set java.security.auth.login.config in {PREFIX}OPTS")
    })?;
    let sections = jaas::parse(&files.locate(jaas_file)?.read_text()?).unwrap_or_default();
    let realm = variables.get("AUTHENTICATION_REALM").map_or("", String::as_str);
    let path = match sections.get(realm).map(Vec::as_slice) {
        Some([module]) if module.contains(".PropertyFileLoginModule ") => {
            module.split_whitespace().find_map(|option| option.strip_prefix("file="))
        }
        _ => None,
    };
    let path = path.map(|path| path.trim_matches(['"', '\''])).ok_or_else(|| {
        format!("the section {realm:?} of {jaas_file} must have one PropertyFileLoginModule with a file")
    })?;
    let entries = (options.parse_properties)(&files.locate(path)?.read()?)?;
    let permitted = variables.get("AUTHENTICATION_ROLES").map_or("**", String::as_str);
    let mut users = Vec::new();
    for (name, entry) in entries {
        let mut fields = entry.split(',').map(str::trim);
        let (password, roles) = (fields.next().unwrap_or_default(), Vec::from_iter(fields));
        if !permitted
            .split(',')
            .map(str::trim)
            .any(|role| matches!(role, "*" | "**") || roles.contains(&role))
        {
            continue;
        }
        if ENCODED_PASSWORDS.iter().any(|prefix| password.starts_with(prefix)) {
            return Err(format!("the password of {name} in {path} is encoded; store it as plain text"));
        }
        users.push((name, password.to_owned()));
    }
    Ok(users)
}
