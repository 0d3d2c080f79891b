//! Computes the server properties of one Kafka node, as its image's start script does.

use crate::compose::files::{FileSystem, Source};
use crate::compose::image::{APACHE_DEFAULT_FILE, Image};
use crate::compose::listeners::{self, Endpoint};
use crate::compose::topics::{self, Topic};
use crate::compose::{Options, StringMap, bitnami, jaas};

/// The directory of the files that `ssl.*.filename` and `ssl.*.credentials` name.
const SECRETS: &str = "/etc/kafka/secrets";
/// Variables of wurstmeister's image that hold shell commands.
const COMMANDS: [&str; 5] =
    ["BROKER_ID_COMMAND", "CUSTOM_INIT_SCRIPT", "HOSTNAME_COMMAND", "PORT_COMMAND", "RACK_COMMAND"];

/// The configuration of a broker or controller.
#[derive(Default, Clone)]
pub(crate) struct Node {
    /// The server properties. Their paths are paths of this machine.
    pub(crate) properties: StringMap,
    /// The broker listeners, at their addresses in the container.
    pub(crate) listeners: Vec<Endpoint>,
    pub(crate) users: Vec<(String, String)>,
    pub(crate) topics: Vec<Topic>,
    pub(crate) warnings: Vec<String>,
    /// The first log directory, as a path in the container.
    pub(crate) log_dir: Option<String>,
}

impl Node {
    /// Configures a node. `arguments` are the properties that its command line sets.
    pub(crate) fn new(
        image: Image,
        variables: &StringMap,
        arguments: StringMap,
        files: FileSystem<'_>,
        options: &Options,
    ) -> Result<Self, String> {
        let mut node = Self::default();
        let mut variables = variables.clone();
        // With this file, Bitnami's image sets no properties, users or certificates itself.
        let is_file_only = image == Image::Bitnami && files.find(&[bitnami::MOUNTED_PROPERTIES]).is_some();
        if is_file_only {
            variables.retain(|name, _| !name.starts_with("KAFKA_") || name == "KAFKA_OPTS");
            node.warnings
                .push("as in the image, the mounted server.properties replaces the variables".to_owned());
        }
        let variables = &variables;
        let is_bitnami = image.has_bitnami_rules(variables) && !is_file_only;
        node.read_properties(image, variables, files, options)?;
        node.properties.extend(arguments.into_iter().chain(options.overrides.clone()));
        node.warn_about("not run", COMMANDS.into_iter().filter(|name| variables.contains_key(*name)));
        if let Some(specs) = variables.get("KAFKA_CREATE_TOPICS") {
            let separator = variables.get("KAFKA_CREATE_TOPICS_SEPARATOR").map_or(",", String::as_str);
            if matches!(image, Image::Wurstmeister | Image::Klamm | Image::Other) {
                node.topics = topics::from_variable(specs, separator)?;
            } else {
                node.warn_about("ignored, as by the image", ["KAFKA_CREATE_TOPICS"]);
            }
        }
        if let Some(specs) = variables.get("CREATE_TOPICS").filter(|_| image == Image::Debezium) {
            node.topics = topics::from_variable(specs, ",")?;
        }
        if node.has_role("broker") {
            listeners::set_defaults(&mut node.properties, image)?;
            node.listeners = listeners::broker_listeners(&node.properties)?;
            node.configure_tls(files, &options.overrides)?;
            let has_jaas_file = node.read_jaas_file(image, variables, files)?;
            if is_bitnami {
                node.add_bitnami_security(variables, files, image == Image::Bitnami && !has_jaas_file)?;
            }
        }
        let log_dirs = ["log.dirs", "log.dir"].into_iter().filter_map(|key| node.properties.get(key));
        let mut log_dirs = log_dirs.flat_map(|dirs| dirs.split(',')).map(str::trim);
        node.log_dir = log_dirs.find(|dir| !dir.is_empty()).map(str::to_owned);
        // These are paths in the container.
        node.properties.retain(|key, _| !matches!(&**key, "log.dir" | "log.dirs" | "metadata.log.dir"));
        node.properties.extend(options.overrides.clone());
        Ok(node)
    }

    /// Returns whether `process.roles` has this role. A node of a ZooKeeper cluster is a broker.
    pub(crate) fn has_role(&self, role: &str) -> bool {
        let roles = self.properties.get("process.roles").filter(|roles| !roles.is_empty());
        roles.map_or(role == "broker", |roles| roles.contains(role))
    }

    /// Reads a mounted properties file, and then the variables.
    fn read_properties(
        &mut self,
        image: Image,
        variables: &StringMap,
        files: FileSystem<'_>,
        options: &Options,
    ) -> Result<(), String> {
        let parse = options.parse_properties;
        if let FileSystem::Container(mounts) = files {
            let mut file = files.find(image.properties_files());
            let is_blank = |file: &Source| file.read().is_ok_and(|bytes| bytes.trim_ascii().is_empty());
            if image.uses_default_file(variables) && file.as_ref().is_none_or(is_blank) {
                file = files.find(&[APACHE_DEFAULT_FILE]).or(file);
            }
            if let Some(file) = &file {
                self.properties = parse(&file.read()?).map_err(|reason| format!("{file}: {reason}"))?;
            }
            let mut mounted = mounts.iter().filter(|mount| mount.target.ends_with("server.properties"));
            if let Some(mount) = mounted.find(|_| file.is_none()) {
                mount.source.read()?;
                let target = mount.target.display();
                match image.properties_files().first() {
                    Some(expected) if image == Image::Other => {
                        return Err(format!(
                            "klamm cannot tell whether the image reads {target}; mount it at {expected}"
                        ));
                    }
                    _ => self.warn_about("ignored, as by the image", [target.to_string()]),
                }
            }
        }
        let mut ignored = Vec::new();
        for (key, mut value) in image.properties(variables, &mut ignored) {
            // The images write the values to a properties file, which gives backslashes a meaning.
            if value.contains('\\') && !value.contains('\n') {
                let line = parse(format!("value={value}").as_bytes());
                value = line.map_err(|reason| format!("{key}: {reason}"))?.into_values().collect();
            }
            let value = value.replace("_{HOSTNAME_COMMAND}", "localhost").replace("_{PORT_COMMAND}", "0");
            self.properties.insert(key, value);
        }
        self.warn_about("ignored, as by the image", ignored);
        Ok(())
    }

    /// Resolves the images' own TLS keys, and finds the keystores and truststores on this machine.
    fn configure_tls(&mut self, files: FileSystem<'_>, overrides: &StringMap) -> Result<(), String> {
        let has_tls = !self.listeners_with("SSL").is_empty();
        for (image_key, key) in [
            ("ssl.keystore.filename", "ssl.keystore.location"),
            ("ssl.truststore.filename", "ssl.truststore.location"),
            ("ssl.key.credentials", "ssl.key.password"),
            ("ssl.keystore.credentials", "ssl.keystore.password"),
            ("ssl.truststore.credentials", "ssl.truststore.password"),
        ] {
            let Some(name) = self.properties.remove(image_key) else { continue };
            if !has_tls {
                self.warn_about("ignored, because no listener uses TLS", [image_key]);
            } else if !overrides.contains_key(key) {
                let path = format!("{SECRETS}/{name}");
                let value = if key.ends_with(".password") { files.read_secret(&path) } else { Ok(path) };
                self.properties.insert(key.to_owned(), value.map_err(|it| format!("{image_key}: {it}"))?);
            }
        }
        for (key, value) in self.properties.iter_mut().filter(|(key, _)| !overrides.contains_key(*key)) {
            let is_broker_key = key.starts_with("ssl.") || key.starts_with("listener.name.");
            if has_tls && is_broker_key && key.ends_with("store.location") && !value.is_empty() {
                let path = files.locate(value).and_then(Source::into_path);
                *value = path.map_err(|reason| format!("{key}: {reason}"))?.display().to_string();
            } else if key.ends_with("jwks.endpoint.url")
                && let Some(path) = value.strip_prefix("file://").or_else(|| value.strip_prefix("file:"))
            {
                let path = files
                    .locate(path)
                    .and_then(Source::into_path)
                    .map_err(|reason| format!("{key}: {reason}"))?;
                let path = std::path::absolute(&path).unwrap_or(path).display().to_string();
                // A Windows path starts with a drive letter instead of a slash.
                *value = format!("file:///{}", path.trim_start_matches('/'));
            }
        }
        Ok(())
    }

    /// Applies the JAAS file to the SASL listeners. Returns whether there is one that applies.
    fn read_jaas_file(
        &mut self,
        image: Image,
        variables: &StringMap,
        files: FileSystem<'_>,
    ) -> Result<bool, String> {
        let listeners = self.listeners_with("SASL");
        let file = match jaas::path_in(variables) {
            _ if listeners.is_empty() => None,
            Some(path) => Some(files.locate(path).map_err(|reason| format!("the JAAS file {reason}"))?),
            None if image.has_bitnami_rules(variables) => {
                files.find(&bitnami::config_paths("kafka_jaas.conf"))
            }
            None => None,
        };
        let Some(file) = file else { return Ok(false) };
        jaas::apply(&file, &listeners, &mut self.properties).map(|()| true)
    }

    /// Adds the certificates and users that Bitnami's image configures. Properties take precedence.
    fn add_bitnami_security(
        &mut self,
        variables: &StringMap,
        files: FileSystem<'_>,
        allows_default_user: bool,
    ) -> Result<(), String> {
        if !self.listeners_with("SSL").is_empty() {
            for (key, value) in bitnami::tls_properties(variables, files)? {
                self.properties.entry(key).or_insert(value);
            }
        }
        if !self.listeners_with("SASL").is_empty() {
            let has_config = self.properties.keys().any(|key| key.ends_with(".plain.sasl.jaas.config"));
            self.users = bitnami::users(variables, files, allows_default_user && !has_config)?;
            let mechanisms = self.properties.entry("sasl.enabled.mechanisms".to_owned());
            mechanisms.or_insert_with(|| "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512".to_owned());
            if let Some((name, password)) = bitnami::inter_broker_user(variables, files)? {
                self.add_inter_broker_user(name, password);
            }
        }
        Ok(())
    }

    /// Adds a SCRAM user to the cluster, or else a PLAIN user to the inter-broker listener.
    fn add_inter_broker_user(&mut self, name: String, password: String) {
        let value = |key: &str| self.properties.get(key).map(|value| value.to_uppercase());
        let listener =
            value("inter.broker.listener.name").or_else(|| value("security.inter.broker.protocol"));
        let listener = listener.unwrap_or_else(|| "INTERNAL".to_owned());
        if !self.listeners_with("SASL").contains(&listener) {
            return;
        }
        if !value("sasl.mechanism.inter.broker.protocol").is_some_and(|mechanism| mechanism.contains("SCRAM"))
        {
            let key = format!("listener.name.{}.plain.sasl.jaas.config", listener.to_lowercase());
            self.properties.entry(key).or_insert_with(|| jaas::plain_entry(&name, &password));
        } else if self.users.iter().all(|(user, _)| *user != name) {
            self.users.push((name, password));
        }
    }

    /// Returns the names of the listeners whose security protocol includes `SSL` or `SASL`.
    fn listeners_with(&self, layer: &str) -> Vec<String> {
        let names = self.listeners.iter().map(|listener| listener.name.clone());
        names.filter(|name| listeners::protocol(&self.properties, name).contains(layer)).collect()
    }

    fn warn_about(&mut self, reason: &str, names: impl IntoIterator<Item = impl Into<String>>) {
        let names: Vec<String> = names.into_iter().map(Into::into).collect();
        if !names.is_empty() {
            self.warnings.push(format!("{reason}: {}", names.join(", ")));
        }
    }
}
