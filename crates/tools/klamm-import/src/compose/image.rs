//! Recognizes Kafka's container images, and converts their variables to server properties.

use crate::compose::{StringMap, bitnami};

/// Variables that configure the JVM or an image's scripts, without the prefix `KAFKA_`.
const NOT_PROPERTIES: [&str; 8] =
    ["CREATE_TOPICS", "CREATE_TOPICS_SEPARATOR", "DEBUG", "HOME", "LOG", "OPTS", "VERSION", "CLUSTER_ID"];
/// The prefixes of further such variables.
const NOT_PROPERTY_PREFIXES: [&str; 6] = ["GC_LOG_", "HEAP_", "JMX_", "JVM_", "LOG4J_", "TOOLS_"];

/// The variables for which `KafkaDockerWrapper` writes no property, without the prefix `KAFKA_`.
const EXCLUDED_BY_APACHE: &str = "GC_LOG_OPTS HEAP_OPTS JMX_HOSTNAME JMX_OPTS JVM_PERFORMANCE_OPTS LOG4J_LOGGERS \
    LOG4J_OPTS LOG4J_ROOT_LOGLEVEL OPTS TOOLS_LOG4J_LOGLEVEL VERSION";
/// The file that Apache's image reads if neither a variable nor another file has a property.
pub(crate) const APACHE_DEFAULT_FILE: &str = "/etc/kafka/docker/server.properties";

/// The rules by which a container is configured.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Image {
    Apache,
    Confluent,
    Bitnami,
    Wurstmeister,
    Debezium,
    Klamm,
    Redpanda,
    /// Kafka without a start script that reads variables, as in Strimzi's image.
    Plain,
    /// An unknown image, or no container. Both `KAFKA_*` and `KAFKA_CFG_*` apply.
    Other,
}

impl Image {
    /// Recognizes an image name, with any registry, tag or digest.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        let (owner, name, _) = split_name(name);
        match (name, owner) {
            ("kafka" | "kafka-native", "apache") => Some(Self::Apache),
            ("cp-kafka" | "cp-server" | "cp-enterprise-kafka" | "confluent-local", _) => {
                Some(Self::Confluent)
            }
            ("kafka", "bitnami" | "bitnamilegacy" | "bitnamisecure") => Some(Self::Bitnami),
            ("kafka", "wurstmeister") => Some(Self::Wurstmeister),
            ("kafka", "debezium") => Some(Self::Debezium),
            ("kafka", "strimzi") => Some(Self::Plain),
            ("klamm-kafka", _) => Some(Self::Klamm),
            ("redpanda", _) => Some(Self::Redpanda),
            _ => None,
        }
    }

    /// Returns the precedence among the brokers of a file. Only those with the lowest value start.
    pub(crate) const fn rank(self) -> u8 {
        match self {
            Self::Apache | Self::Confluent | Self::Bitnami | Self::Wurstmeister | Self::Klamm => 0,
            Self::Debezium | Self::Plain => 1,
            Self::Redpanda => 2,
            // Applications use `KAFKA_*` variables too.
            Self::Other => 3,
        }
    }

    /// Returns the places where a mounted `server.properties` takes effect.
    pub(crate) const fn properties_files(self) -> &'static [&'static str] {
        const SHARED: &str = "/mnt/shared/config/server.properties";
        const IN_KAFKA_HOME: &str = "/opt/kafka/config/server.properties";
        match self {
            // The image generates its file from the variables alone.
            Self::Confluent | Self::Redpanda => &[],
            Self::Debezium => &["/kafka/config/server.properties", "/kafka/config/kraft/server.properties"],
            Self::Bitnami => &[bitnami::MOUNTED_PROPERTIES, "/opt/bitnami/kafka/config/server.properties"],
            Self::Wurstmeister => &[IN_KAFKA_HOME],
            Self::Apache | Self::Klamm | Self::Plain => &[SHARED],
            Self::Other => &[SHARED, IN_KAFKA_HOME],
        }
    }

    /// Returns whether the image reads [`APACHE_DEFAULT_FILE`], unless another file has a property
    /// (`KafkaDockerWrapper.prepareServerConfigs`).
    pub(crate) fn uses_default_file(self, variables: &StringMap) -> bool {
        let mut names = variables.keys().filter_map(|name| name.strip_prefix("KAFKA_"));
        self == Self::Apache
            && names.all(|name| EXCLUDED_BY_APACHE.split(' ').any(|excluded| excluded == name))
    }

    /// Returns the directories in which the image may keep its logs if no property names one.
    pub(crate) fn default_log_dirs(self, variables: &StringMap) -> &'static [&'static str] {
        const KAFKA: &str = "/tmp/kafka-logs";
        const CONFLUENT: &str = "/var/lib/kafka/data";
        const BITNAMI: &str = "/bitnami/kafka/data";
        match self {
            Self::Apache if self.uses_default_file(variables) => &["/tmp/kraft-combined-logs"],
            Self::Apache | Self::Plain => &[KAFKA],
            Self::Confluent | Self::Klamm => &[CONFLUENT],
            Self::Bitnami => &[BITNAMI],
            Self::Wurstmeister => &["/kafka/kafka-logs"],
            Self::Debezium => &["/kafka/data"],
            Self::Redpanda => &["/var/lib/redpanda/data"],
            // It is usually built from one of the other images.
            Self::Other => &[CONFLUENT, BITNAMI, KAFKA],
        }
    }

    /// Returns the properties that the variables set. Adds the variables that look like properties,
    /// but that the image ignores, to `ignored`.
    pub(crate) fn properties(self, variables: &StringMap, ignored: &mut Vec<String>) -> StringMap {
        let (mut plain, mut prefixed) = (StringMap::new(), StringMap::new());
        let has_bitnami_rules = self.has_bitnami_rules(variables);
        for (variable, value) in variables {
            let Some(name) = variable.strip_prefix("KAFKA_") else { continue };
            if NOT_PROPERTIES.contains(&name)
                || NOT_PROPERTY_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
                || has_bitnami_rules && bitnami::is_script_variable(name)
            {
                continue;
            }
            let (properties, key) = match (name.strip_prefix("CFG_"), self) {
                // The command line refers to the variables that it needs.
                (_, Self::Plain | Self::Redpanda) => continue,
                (Some(name), Self::Bitnami | Self::Klamm | Self::Other) => {
                    (&mut prefixed, Some(bitnami::key(name)))
                }
                (Some(_), _) => (&mut plain, None),
                (None, Self::Bitnami) => (&mut plain, bitnami::alias(name)),
                (None, Self::Wurstmeister | Self::Debezium) => {
                    (&mut plain, Some(name.to_lowercase().replace('_', ".")))
                }
                (None, _) => (&mut plain, Some(key(name))),
            };
            match key {
                Some(key) => properties.extend([(key, value.trim().to_owned())]),
                None => ignored.push(variable.clone()),
            }
        }
        // In Bitnami's image, an alias replaces the variable that it stands for.
        let (first, second) = if self == Self::Bitnami { (prefixed, plain) } else { (plain, prefixed) };
        first.into_iter().chain(second).collect()
    }

    /// Returns whether Bitnami's variables for users and certificates apply.
    pub(crate) fn has_bitnami_rules(self, variables: &StringMap) -> bool {
        self == Self::Bitnami
            || matches!(self, Self::Klamm | Self::Other)
                && variables.keys().any(|it| it.starts_with("KAFKA_CFG_"))
    }
}

/// Returns the owner, the name and the tag of an image. Missing parts are empty.
pub(crate) fn split_name(image: &str) -> (&str, &str, &str) {
    let mut path = image.split('@').next().unwrap_or_default().rsplit('/');
    let last = path.next().unwrap_or_default();
    let (name, tag) = last.split_once(':').unwrap_or((last, ""));
    (path.next().unwrap_or_default(), name, tag)
}

/// Converts a variable name as `KafkaDockerWrapper` does: one underscore becomes a dot, two an
/// underscore, and three a hyphen.
fn key(name: &str) -> String {
    name.to_lowercase().replace('_', ".").replace("...", "-").replace("..", "_")
}

/// Returns whether the variables configure a Kafka node, and not only a client.
pub(crate) fn configures_node(variables: &StringMap) -> bool {
    ["LISTENERS", "ADVERTISED_LISTENERS", "ADVERTISED_HOST_NAME", "PROCESS_ROLES"].iter().any(|name| {
        variables.contains_key(&format!("KAFKA_{name}"))
            || variables.contains_key(&format!("KAFKA_CFG_{name}"))
    })
}
