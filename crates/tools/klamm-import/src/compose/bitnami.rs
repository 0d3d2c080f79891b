//! The rules of Bitnami's image for variable names, users and certificates.

use crate::compose::StringMap;
use crate::compose::files::FileSystem;

/// The directories in which the image looks for mounted files.
const CONFIG_DIRECTORIES: [&str; 2] = ["/opt/bitnami/kafka/config", "/bitnami/kafka/config"];

/// The properties file that replaces all variables.
pub(crate) const MOUNTED_PROPERTIES: &str = "/bitnami/kafka/config/server.properties";

/// The variables that work with `KAFKA_` as well as with `KAFKA_CFG_`.
const ALIASES: &str = "ADVERTISED_LISTENERS AUTO_CREATE_TOPICS_ENABLE BROKER_ID CONTROLLER_QUORUM_VOTERS \
    DEFAULT_REPLICATION_FACTOR DELETE_TOPIC_ENABLE INTER_BROKER_LISTENER_NAME LISTENERS \
    LISTENER_SECURITY_PROTOCOL_MAP LOG_DIRS LOG_FLUSH_INTERVAL_MESSAGES LOG_FLUSH_INTERVAL_MS \
    LOG_MESSAGE_FORMAT_VERSION LOG_RETENTION_BYTES LOG_RETENTION_HOURS LOG_SEGMENT_BYTES MESSAGE_MAX_BYTES \
    NODE_ID NUM_IO_THREADS NUM_NETWORK_THREADS NUM_PARTITIONS NUM_RECOVERY_THREADS_PER_DATA_DIR \
    OFFSETS_TOPIC_REPLICATION_FACTOR PROCESS_ROLES SOCKET_RECEIVE_BUFFER_BYTES SOCKET_REQUEST_MAX_BYTES \
    SOCKET_SEND_BUFFER_BYTES SSL_ENDPOINT_IDENTIFICATION_ALGORITHM TRANSACTION_STATE_LOG_MIN_ISR \
    TRANSACTION_STATE_LOG_REPLICATION_FACTOR ZOOKEEPER_CONNECT ZOOKEEPER_CONNECTION_TIMEOUT_MS";

/// The prefixes of the variables that the image's scripts read, after `KAFKA_`.
const SCRIPT_VARIABLES: &str = "BROKER_PASSWORD BROKER_USER CERTIFICATE_PASSWORD CLIENT_LISTENER \
    CLIENT_PASSWORDS CLIENT_USERS CONTROLLER_PASSWORD CONTROLLER_USER ENABLE_KRAFT INTER_BROKER_PASSWORD \
    INTER_BROKER_USER KRAFT_ TLS_";

/// Returns the key that `KAFKA_CFG_{name}` sets.
pub(crate) fn key(name: &str) -> String {
    let key = name.to_lowercase().replace('_', ".");
    key.replace("sasl.ssl", "sasl_ssl").replace("sasl.plaintext", "sasl_plaintext")
}

/// Returns the key that `KAFKA_{name}` sets, if any.
pub(crate) fn alias(name: &str) -> Option<String> {
    match name {
        "MAX_MESSAGE_BYTES" => Some(key("MESSAGE_MAX_BYTES")),
        "SEGMENT_BYTES" => Some(key("LOG_SEGMENT_BYTES")),
        _ => ALIASES.split(' ').find(|alias| *alias == name).map(key),
    }
}

/// Returns whether the image's scripts read `KAFKA_{name}`.
pub(crate) fn is_script_variable(name: &str) -> bool {
    SCRIPT_VARIABLES.split(' ').any(|prefix| name.starts_with(prefix))
}

/// Returns the places where the image looks for a mounted file.
pub(crate) fn config_paths(name: &str) -> [String; 2] {
    CONFIG_DIRECTORIES.map(|directory| format!("{directory}/{name}"))
}

/// Returns a variable, or the contents of the file that `{name}_FILE` names.
fn secret(variables: &StringMap, files: FileSystem<'_>, name: &str) -> Result<Option<String>, String> {
    match variables.get(&format!("{name}_FILE")) {
        Some(path) => files.read_secret(path).map(Some),
        None => Ok(variables.get(name).filter(|value| !value.is_empty()).cloned()),
    }
}

/// Returns the names and passwords of the SASL users. `has_default` selects whether the image's
/// default user and password apply.
pub(crate) fn users(
    variables: &StringMap,
    files: FileSystem<'_>,
    has_default: bool,
) -> Result<Vec<(String, String)>, String> {
    let list = |name: &str, alias: &str, default: &str| {
        let value = secret(variables, files, alias)?.or(secret(variables, files, name)?);
        let value = value.as_deref().unwrap_or(if has_default { default } else { "" });
        let items = value.split([',', ';', ' ']).filter(|item| !item.is_empty());
        Ok::<Vec<_>, String>(items.map(str::to_owned).collect())
    };
    let names = list("KAFKA_CLIENT_USERS", "KAFKA_BROKER_USER", "user")?;
    let passwords = list("KAFKA_CLIENT_PASSWORDS", "KAFKA_BROKER_PASSWORD", "bitnami")?;
    if names.len() != passwords.len() {
        return Err("KAFKA_CLIENT_USERS and KAFKA_CLIENT_PASSWORDS differ in length; give one password for \
                    each user"
            .to_owned());
    }
    Ok(names.into_iter().zip(passwords).collect())
}

/// Returns the name and the password with which the brokers authenticate to each other, if set.
pub(crate) fn inter_broker_user(
    variables: &StringMap,
    files: FileSystem<'_>,
) -> Result<Option<(String, String)>, String> {
    let name = secret(variables, files, "KAFKA_INTER_BROKER_USER")?;
    Ok(name.zip(secret(variables, files, "KAFKA_INTER_BROKER_PASSWORD")?))
}

/// Returns the TLS properties for the mounted certificates. Paths are paths of this machine.
pub(crate) fn tls_properties(variables: &StringMap, files: FileSystem<'_>) -> Result<StringMap, String> {
    let mut properties = StringMap::new();
    let mut set = |key: &str, value: String| properties.insert(key.to_owned(), value);
    set(
        "ssl.client.auth",
        secret(variables, files, "KAFKA_TLS_CLIENT_AUTH")?.unwrap_or_else(|| "required".to_owned()),
    );
    for (name, value) in variables {
        if let Some(listener) = name.strip_prefix("KAFKA_TLS_").and_then(|it| it.strip_suffix("_CLIENT_AUTH"))
        {
            set(&format!("listener.name.{}.ssl.client.auth", listener.to_lowercase()), value.clone());
        }
    }
    let find = |name: &str| files.find(&config_paths(&format!("certs/{name}")));
    let truststore = variables.get("KAFKA_TLS_TRUSTSTORE_FILE").map(|path| files.locate(path)).transpose()?;
    let password = secret(variables, files, "KAFKA_CERTIFICATE_PASSWORD")?;
    if variables.get("KAFKA_TLS_TYPE").is_some_and(|kind| kind == "PEM") {
        for (key, path) in [
            ("ssl.keystore.key", find("kafka.keystore.key")),
            ("ssl.keystore.certificate.chain", find("kafka.keystore.pem")),
            ("ssl.truststore.certificates", truststore.or_else(|| find("kafka.truststore.pem"))),
        ] {
            if let Some(path) = path {
                set(key, path.read_text()?);
            }
        }
        set("ssl.keystore.type", "PEM".to_owned());
        set("ssl.truststore.type", "PEM".to_owned());
    } else {
        let truststore = truststore.or_else(|| find("kafka.truststore.jks"));
        for (store, path) in [("keystore", find("kafka.keystore.jks")), ("truststore", truststore)] {
            let Some(path) = path else { continue };
            set(&format!("ssl.{store}.location"), path.into_path()?.display().to_string());
            if let Some(password) = &password {
                set(&format!("ssl.{store}.password"), password.clone());
            }
        }
    }
    if let Some(password) = password {
        set("ssl.key.password", password);
    }
    Ok(properties)
}
