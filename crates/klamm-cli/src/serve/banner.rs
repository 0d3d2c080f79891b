//! The startup banner, printed once clients can connect.

use std::fmt::Write as _;
use std::io::Write as _;
use std::net::SocketAddr;
use std::time::Instant;

use klamm_import::compose::consulted_paths;
use klamm_server::{SecurityProtocol, Server};
use klamm_sorted::SortedMap;

use super::clients::ClientConfigs;
use super::compose::ContainerConfig;
use super::ready_line;

/// The information in the startup banner.
pub(crate) struct Banner<'a> {
    pub(crate) server: &'a Server,
    pub(crate) secured: Option<&'a ClientConfigs>,
    pub(super) containers: Option<&'a ContainerConfig>,
    /// The address of the scenario port.
    pub(crate) scenario_server: Option<SocketAddr>,
    /// The address of the HTTP control API.
    pub(crate) api: Option<SocketAddr>,
    /// The server properties of every node.
    pub(super) config: &'a SortedMap<String, String>,
}

impl Banner<'_> {
    /// Returns the banner as JSON. It contains no passwords or keys, only the directory that holds
    /// them.
    pub(crate) fn json(&self, warnings: &[String]) -> anyhow::Result<serde_json::Value> {
        let server = self.server;
        let mut line = ready_line(&server.bootstrap_servers(), server.brokers());
        line["bootstrap_controllers"] = server.bootstrap_controllers().into();
        line["warnings"] = warnings.into();
        if let Some((protocol, users)) = self.client_security() {
            line["client"] = serde_json::json!({ "security.protocol": protocol.name() });
            if protocol.has_sasl() {
                line["client"]["sasl.mechanism"] = server.mechanism(None).into();
            }
            line["users"] = users.into();
        }
        if let Some(secured) = self.secured {
            let files = secured.write(&server.bootstrap_servers())?;
            let files =
                files.into_iter().map(|(user, stem)| (user.to_owned(), stem.display().to_string().into()));
            line["folder"] = secured.directory().display().to_string().into();
            line["client_files"] = serde_json::Value::Object(files.collect());
        }
        if !server.listeners().is_empty() {
            let listeners = server.listeners().iter();
            line["listeners"] =
                listeners.map(|listener| (listener.name.clone(), listener.bootstrap_servers())).collect();
        }
        if let Some(ports) = self
            .containers
            .map(|containers| containers.container_ports(server))
            .filter(|ports| !ports.is_empty())
        {
            line["container_ports"] = ports.into();
        }
        if let Some(url) = server.schema_registry_url() {
            line["schema_registry"] = url.into();
        }
        if let Some(scenario_server) = self.scenario_server {
            line["control"] = scenario_server.to_string().into();
        }
        if let Some(api) = self.api {
            line["http"] = format!("http://{api}").into();
        }
        let referenced_files = self.referenced_files();
        if !referenced_files.is_empty() {
            line["referenced_files"] = referenced_files.into();
        }
        Ok(line)
    }

    /// Returns the paths that the compose file and the server properties refer to.
    fn referenced_files(&self) -> Vec<String> {
        let mut files = Vec::from_iter(consulted_paths().iter().map(|path| path.display().to_string()));
        for (key, value) in self.config {
            if key.ends_with("store.location") && !value.is_empty() {
                files.push(value.clone());
            } else if key.ends_with("jwks.endpoint.url") {
                let path = value.strip_prefix("file://").or_else(|| value.strip_prefix("file:"));
                files.extend(path.map(str::to_owned));
            }
        }
        files
    }

    /// Returns the URL of the web UI, if it is served.
    pub(super) fn web_ui(&self) -> Option<String> {
        self.api.map(crate::browser::url)
    }

    /// Prints the banner as one line of JSON.
    pub(super) fn print_json(&self, warnings: &[String]) -> anyhow::Result<()> {
        let line = self.json(warnings)?;
        let mut stdout = std::io::stdout().lock();
        writeln!(stdout, "{line}")?;
        Ok(stdout.flush()?)
    }

    /// Prints the banner as text.
    pub(super) fn print_text(&self, started: Instant) -> anyhow::Result<()> {
        let server = self.server;
        let bootstrap = server.bootstrap_servers();
        let first = bootstrap.split(',').next().unwrap_or_default();
        let count = server.brokers().len();
        let brokers = if count == 1 { "1 broker".to_owned() } else { format!("{count} brokers") };
        let mut text = format!(
            "klamm: started {brokers} in {:.1} ms\n\n  bootstrap.servers = {bootstrap}\n",
            started.elapsed().as_secs_f64() * 1_000.0,
        );
        match server.bootstrap_controllers() {
            controllers if controllers.is_empty() => {}
            controllers => writeln!(text, "  bootstrap.controllers = {controllers}")?,
        }
        if let Some(registry) = server.schema_registry() {
            writeln!(text, "  schema.registry.url = {}", registry.url())?;
            if registry.requires_authentication() {
                text += "  basic.auth.credentials.source = USER_INFO\n";
            }
        }
        match self.client_security() {
            Some((protocol, users)) => {
                text += &client_properties(protocol, server.mechanism(None));
                if !users.is_empty() {
                    writeln!(text, "\nUsers: {}", users.join(", "))?;
                }
            }
            None => write!(
                text,
                "\nTry this in another terminal:\n\n  klamm topics --bootstrap-server {first} create \
                 hello:3\n  echo world | klamm produce --bootstrap-server {first} hello\n  klamm \
                 consume --bootstrap-server {first} hello\n"
            )?,
        }
        if let Some(secured) = self.secured {
            let written = secured.write(&bootstrap)?;
            let mut files = Vec::from_iter(written.iter().map(|(_, stem)| {
                let name = stem.file_name().unwrap_or_default().display();
                format!("{name}.properties for Java, {name}-librdkafka.json and others")
            }));
            if files.is_empty() && secured.protocol.has_tls() {
                files.push("ca.pem, the CA certificate to trust".to_owned());
            }
            if !files.is_empty() {
                let dir = secured.directory().display();
                writeln!(text, "Client configuration files are in {dir}:\n  {}", files.join("\n  "))?;
            }
        }
        text += "\nPress Ctrl-C to stop the cluster.\n";
        for listener in server.listeners() {
            writeln!(
                text,
                "\nListener {}:\n  bootstrap.servers = {}",
                listener.name,
                listener.bootstrap_servers()
            )?;
            if let Ok(protocol) = listener.protocol.parse() {
                text += &client_properties(protocol, server.mechanism(Some(listener)));
            }
        }
        if let Some(scenario_server) = self.scenario_server {
            writeln!(
                text,
                "\nScenarios:\n  klamm scenario run --bootstrap-server {first} --scenario-server \
                 {scenario_server} scenarios/"
            )?;
        }
        if let Some(api) = self.api {
            writeln!(text, "\nControl API:\n  curl -d 'crash 1' http://{api}/v1/steps")?;
            let url = format!("http://{}", crate::run::connectable(api));
            writeln!(text, "  klamm step --url {url} 'crash 1'\n  klamm why --url {url} hello-0")?;
        }
        if let Some(url) = self.web_ui() {
            writeln!(text, "\nWeb UI:\n  {url}\n\nCourse on replication, and free play:\n  {url}?course")?;
        }
        let mut stdout = std::io::stdout().lock();
        stdout.write_all(text.as_bytes())?;
        Ok(stdout.flush()?)
    }

    /// Returns the security protocol and user names of the first listener, or `None` if it is
    /// `PLAINTEXT`.
    fn client_security(&self) -> Option<(SecurityProtocol, Vec<&str>)> {
        if let Some(secured) = self.secured {
            return Some((secured.protocol, secured.users().collect()));
        }
        let protocol = self.server.protocol().parse().ok()?;
        let users = self.server.users().unwrap_or_default();
        Some((protocol, users.iter().map(|user| &*user.name).collect()))
    }
}

/// Returns the client properties needed to connect, apart from credentials.
fn client_properties(protocol: SecurityProtocol, mechanism: &str) -> String {
    let sasl = if protocol.has_sasl() { format!("  sasl.mechanism = {mechanism}\n") } else { String::new() };
    format!("  security.protocol = {protocol}\n{sasl}")
}
