//! Determines from its image and its command whether a service is a Kafka node, and configures it.

use std::path::Path;

use klamm_common::Difference;

use crate::compose::command::Command;
use crate::compose::files::{FileSystem, Mount, Source};
use crate::compose::image::{Image, configures_node};
use crate::compose::listeners::CONTROLLER_NAMES;
use crate::compose::node::Node;
use crate::compose::script::{Kind, Script};
use crate::compose::service::Service;
use crate::compose::shell::{Launch, Report, Start, UNKNOWN, changes_cluster};
use crate::compose::{Options, StringMap, debezium, klamm_image, redpanda, security};

/// The directory in which Bitnami's image runs scripts before its first start.
const BITNAMI_SCRIPTS: &str = "/docker-entrypoint-initdb.d";

/// A service, and what its command does.
pub(crate) struct Role<'a> {
    pub(crate) name: &'a str,
    pub(crate) service: &'a Service,
    pub(crate) image: Image,
    pub(crate) script: Script,
    pub(crate) report: Report,
}

impl<'a> Role<'a> {
    pub(crate) fn new(name: &'a str, service: &'a Service) -> Self {
        let image = Image::from_name(&service.image).unwrap_or(Image::Other);
        let mut words = service.arguments();
        if service.entrypoint.words.is_empty() && !words.is_empty() {
            match image {
                // The image's entrypoint splits the arguments again.
                Image::Redpanda => {
                    let split = words
                        .iter()
                        .flat_map(|word| word.split_whitespace())
                        .skip_while(|word| *word == "rpk");
                    words = ["rpk"].into_iter().chain(split).map(str::to_owned).collect();
                }
                Image::Debezium if words == ["start"] => words.clear(),
                _ => {}
            }
        }
        let ignored = format!("{}{}", service.entrypoint.ignored, service.command.ignored);
        let script = Script::new(name, service, Kind::Command, Command { words, ignored });
        Self { name, service, image, report: script.dry_run(), script }
    }

    /// Returns whether the service certainly starts a broker or a controller.
    pub(crate) fn starts_node(&self) -> bool {
        let starts = self.script.command.words.is_empty() || self.report.launch.start.is_some();
        match self.image {
            Image::Other => starts && configures_node(&self.script.variables),
            _ => starts,
        }
    }

    /// Returns whether the service has a node's variables, and a command that may start one. An
    /// init container can have the same variables.
    pub(crate) fn may_start_node(&self) -> bool {
        let Report { ref problems, calls_tools, mentions_start, .. } = self.report;
        let has_node_variables = configures_node(&self.script.variables);
        if mentions_start {
            return has_node_variables || self.image != Image::Other;
        }
        let has_unknown_purpose = !problems.is_empty() && !calls_tools;
        has_node_variables && has_unknown_purpose
    }

    /// Returns whether the command has effects or warnings that concern the cluster.
    pub(crate) fn is_setup(&self, is_node: bool) -> bool {
        let is_for_kafka = is_node
            || self.image != Image::Other
            || self.report.calls_tools
            || ["kcat", "kafkacat"].iter().any(|tool| self.service.image.contains(tool));
        self.report.changes > 0 || is_for_kafka && !self.report.problems.is_empty()
    }

    pub(crate) fn node(&self, options: &Options) -> Result<Node, String> {
        let Self { name, service, report, .. } = self;
        if let Some(error) = &service.error {
            return Err(error.clone());
        }
        let Launch { start, variables: exported, .. } = &report.launch;
        // If the start was not reached, anything that was not interpreted may have preceded it.
        let unsupported = report.last_unsupported.as_ref().filter(|_| start.is_none());
        if let Some(cause) = report.hides_security.as_ref().or(unsupported) {
            return Err(unseen_configuration(cause));
        }
        let (mut image, mut warnings) = (self.image, Vec::new());
        let mut mounts = self.mounts_at_start(&mut warnings)?;
        let mut variables = exported.clone().unwrap_or_else(|| self.script.variables.clone());
        for (variable, value) in exported.iter().flatten().filter(|(_, value)| value.contains(UNKNOWN)) {
            if variable.starts_with("KAFKA_") {
                let cause = format!("the value that its command gives {variable} is not known");
                if security::may_be_in_variable(variable, value, &variables) {
                    return Err(unseen_configuration(&cause));
                }
                warnings.push(format!("service {name}: {cause}"));
            }
            match self.script.variables.get(variable) {
                Some(original) => variables.insert(variable.clone(), original.clone()),
                None => variables.remove(variable),
            };
        }
        let mut properties = match (start, image) {
            (Some(Start::Server { file, arguments }), _) => {
                let properties = self.server_start(file, arguments, &mut mounts, &mut warnings)?;
                image = Image::Plain;
                properties
            }
            (_, Image::Redpanda) => redpanda::properties(
                self.redpanda_arguments(),
                FileSystem::Container(&mounts),
                &mut warnings,
            )?,
            (_, Image::Klamm) => klamm_image::properties(&variables),
            _ => StringMap::new(),
        };
        if image == Image::Debezium {
            debezium::complete(&mut variables);
        }
        if service.testcontainers_image.is_some() {
            variables.remove("KAFKA_ADVERTISED_LISTENERS");
            if !variables.contains_key("KAFKA_CONTROLLER_LISTENER_NAMES") {
                properties.insert(CONTROLLER_NAMES.to_owned(), "CONTROLLER".to_owned());
            }
        }
        let mut node = Node::new(image, &variables, properties, FileSystem::Container(&mounts), options)?;
        // Compose takes such text for a name, as when a no-break space follows the colon.
        let valueless = service.variables.iter().filter(|(_, value)| value.is_none());
        for (variable, _) in valueless.filter_map(|(text, _)| text.split_once(':')) {
            warnings.push(format!(
                "service {name}: {variable} is not set; write {variable}=VALUE in a list, or a plain space after the colon"
            ));
        }
        if !service.unset_variables.is_empty() {
            let names = Vec::from_iter(service.unset_variables.iter().map(String::as_str));
            warnings.push(format!("not set, so replaced by an empty string: {}", names.join(", ")));
        }
        match image {
            Image::Other => {
                warnings.push(format!("service {name} has an unknown image; only its variables apply"))
            }
            Image::Redpanda => warnings
                .push("klamm behaves like Kafka, and has no Admin API or HTTP Proxy of Redpanda".to_owned()),
            _ => {}
        }
        if let Some(replicas) = service.replicas.as_ref().filter(|replicas| *replicas != "1") {
            warnings.push(format!("service {name} is started once, not {replicas} times"));
        }
        node.warnings.extend(warnings);
        Ok(node)
    }

    /// Returns a difference if the image would run a script with one of Kafka's tools by itself.
    /// klamm runs only the scripts that a command calls.
    pub(crate) fn skipped_init_script(&self) -> Option<Difference> {
        let mut scripts = Vec::new();
        if let Some(text) = self.script.variables.get("CUSTOM_INIT_SCRIPT") {
            scripts.push(("CUSTOM_INIT_SCRIPT".to_owned(), text.clone()));
        }
        for Mount { source, target } in
            self.service.mounts.iter().filter(|mount| self.skips_scripts_at(&mount.target))
        {
            let mut files = vec![source.clone()];
            if let Source::Path(directory) = source {
                let entries = directory.read_dir().into_iter().flatten().flatten();
                files.extend(
                    entries.map(|entry| entry.path()).filter(|path| path.is_file()).map(Source::Path),
                );
            }
            let texts = files.iter().filter_map(|file| file.read_text().ok());
            scripts.extend(texts.map(|text| (target.display().to_string(), text)));
        }
        let (place, _) = scripts.into_iter().find(|(_, text)| changes_cluster(text))?;
        let name = self.name.to_owned();
        let message = format!(
            "service {name}: the Kafka commands in {place} are not applied; move them to `post_start`"
        );
        Some(Difference { name, message })
    }

    /// Returns whether the image would run the scripts at a path before it starts Kafka.
    fn skips_scripts_at(&self, target: &Path) -> bool {
        let is_started = self.report.launch.start.is_some() && !self.script.command.words.is_empty();
        security::is_image_script(&target.display().to_string()) && !is_started
            || self.image == Image::Bitnami && target.starts_with(BITNAMI_SCRIPTS)
    }

    /// Returns the service's mounts, and the files that its command has written.
    fn mounts_at_start(&self, warnings: &mut Vec<String>) -> Result<Vec<Mount>, String> {
        let (name, mut mounts) = (self.name, self.service.mounts.clone());
        for Mount { source, target } in &self.service.mounts {
            if self.skips_scripts_at(target) {
                let cause = format!("the scripts at {} are not run", target.display());
                if source.read_text().is_ok_and(|text| security::is_mentioned(&text))
                    && !target.starts_with(BITNAMI_SCRIPTS)
                {
                    return Err(unseen_configuration(&cause));
                }
                warnings.push(format!("service {name}: {cause}; use --config, --topic or --records instead"));
            }
        }
        for (path, text) in &self.report.launch.written {
            if !text.contains(UNKNOWN) && !security::is_image_script(path) {
                let source = Source::Inline { name: path.clone(), text: text.clone() };
                mounts.push(Mount { source, target: path.into() });
                continue;
            }
            let cause = format!("its changes to {} are not applied", path.replace(UNKNOWN, "…"));
            if security::may_be_in_file(path, text) {
                return Err(unseen_configuration(&cause));
            }
            if !path.starts_with("/tmp/") || path.ends_with(".properties") {
                warnings.push(format!("service {name}: {cause}"));
            }
        }
        Ok(mounts)
    }

    /// Returns the arguments of `redpanda start`.
    pub(crate) fn redpanda_arguments(&self) -> &[String] {
        match &self.report.launch.start {
            Some(Start::Redpanda(arguments)) => arguments,
            _ => &[],
        }
    }

    /// Mounts the properties file of `kafka-server-start` where [`Image::Plain`] reads it, and
    /// returns the properties of `--override`.
    fn server_start(
        &self,
        file: &str,
        arguments: &[String],
        mounts: &mut Vec<Mount>,
        warnings: &mut Vec<String>,
    ) -> Result<StringMap, String> {
        // Kafka's sample files leave the defaults of a single node, unless a command edits them.
        let is_sample = self.image != Image::Other
            && ["config/server.properties", "config/kraft/server.properties"]
                .iter()
                .any(|sample| file.ends_with(sample));
        let written = self.report.launch.written.get(file);
        if self.report.skips_preparation || written.is_some_and(|text| text.contains(UNKNOWN)) {
            return Err(unseen_configuration(
                "a program that klamm does not run may edit the properties file",
            ));
        }
        let source = FileSystem::Container(mounts).find(&[file]);
        // The working directory and the variables of the image may lead to a mounted file.
        let may_be_mounted = mounts
            .iter()
            .any(|mount| mount.target.ends_with("server.properties") || mount.target.ends_with("config"));
        if source.is_none() && (!is_sample || may_be_mounted) {
            return Err(unseen_configuration(&format!(
                "{} is not mounted from this machine",
                file.replace(UNKNOWN, "…")
            )));
        }
        if source.is_none() {
            warnings.push(format!(
                "service {}: klamm cannot read {} in the image, and uses the defaults of a single node; \
                 mount the file to apply it",
                self.name,
                file.replace(UNKNOWN, "…")
            ));
        }
        mounts
            .extend(source.map(|source| Mount { source, target: Image::Plain.properties_files()[0].into() }));
        let mut properties = StringMap::new();
        for word in arguments.iter().filter(|word| *word != "--override") {
            match word.trim_start_matches("--override=").split_once('=') {
                Some((key, value)) if !word.contains(UNKNOWN) => {
                    drop(properties.insert(key.to_owned(), value.to_owned()))
                }
                Some((key, _))
                    if !key.contains(UNKNOWN) && !security::is_mentioned(word) && key != "listeners" =>
                {
                    warnings.push(format!(
                        "service {}: the value that its command gives {key} is not known",
                        self.name
                    ));
                }
                _ => return Err(unseen_configuration("an argument of kafka-server-start is not known")),
            }
        }
        Ok(properties)
    }
}

fn unseen_configuration(cause: &str) -> String {
    format!(
        "its command starts Kafka with a configuration that klamm cannot see, which may include security settings \
         ({cause}); move the settings to `environment`, or use --properties instead of --compose"
    )
}
