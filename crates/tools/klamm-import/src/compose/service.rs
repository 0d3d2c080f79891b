//! Reads the parts of a service definition that affect a broker. Variables are substituted only in
//! those parts.

use std::path::{Path, PathBuf};

use klamm_sorted::{SortedMap, SortedSet};

use crate::compose::command::Command;
use crate::compose::consulted::consult;
use crate::compose::files::{self, Mount, Source};
use crate::compose::interpolation::Interpolator;
use crate::compose::ports::PortMapping;
use crate::compose::volumes::Volume;
use crate::compose::yaml::{self, Yaml};
use crate::compose::{StringMap, env_file, service_keys};

const MAX_EXTENDS_DEPTH: usize = 8;

/// A service of a compose project, merged from all of its definitions.
#[derive(Default, Clone)]
pub(crate) struct Service {
    pub(crate) image: String,
    pub(crate) entrypoint: Command,
    pub(crate) command: Command,
    pub(crate) health_check: Command,
    /// The commands of `post_start`.
    pub(crate) hooks: Vec<Command>,
    pub(crate) working_dir: String,
    pub(crate) depends_on: Vec<String>,
    pub(crate) profiles: Vec<String>,
    /// The items of `env_file` that have not been read yet, and whether each is required.
    env_files: Vec<(PathBuf, bool)>,
    file_variables: StringMap,
    /// The variables from `environment`, which take precedence. `None` unsets a variable.
    pub(crate) variables: SortedMap<String, Option<String>>,
    pub(crate) ports: Vec<PortMapping>,
    pub(crate) mounts: Vec<Mount>,
    /// The items of `volumes`, by their paths in the container.
    pub(crate) volumes: SortedMap<PathBuf, Volume>,
    /// The sources of the bind mounts that are not read-only.
    pub(crate) writable_sources: Vec<PathBuf>,
    /// The [`Service::writable_sources`] of the other services.
    pub(crate) shared_directories: Vec<PathBuf>,
    /// The items of `secrets` and `configs`: the kind, the name and the path in the container.
    pub(crate) file_references: Vec<(&'static str, String, PathBuf)>,
    pub(crate) uses_host_network: bool,
    /// The service in `network_mode: service:NAME`, which publishes this one's ports.
    pub(crate) network_owner: Option<String>,
    pub(crate) replicas: Option<String>,
    /// The image that a Testcontainers class was given. All its listeners are then published.
    pub(crate) testcontainers_image: Option<String>,
    /// The first error, which matters only if klamm needs the service.
    pub(crate) error: Option<String>,
    pub(crate) unset_variables: SortedSet<String>,
    /// The keys that the Compose specification does not have.
    pub(crate) unknown_keys: SortedSet<String>,
}

impl Service {
    /// Returns the environment of the container.
    pub(crate) fn environment(&self) -> StringMap {
        let from_files = self.file_variables.iter().filter(|(name, _)| !self.variables.contains_key(*name));
        let own = self.variables.iter().filter_map(|(name, value)| Some((name, value.as_ref()?)));
        from_files.chain(own).map(|(name, value)| (name.clone(), value.clone())).collect()
    }

    /// Returns what the container runs instead of the image's command.
    pub(crate) fn arguments(&self) -> Vec<String> {
        [&self.entrypoint.words[..], &self.command.words].concat()
    }

    /// Returns [`Service::arguments`] as one string.
    pub(crate) fn command_line(&self) -> String {
        self.arguments().join(" ")
    }

    /// Reads the files of `env_file`, whose values can refer to the variables of `environment`.
    pub(crate) fn read_env_files(&mut self, interpolator: &mut Interpolator) {
        interpolator.unset.clear();
        for (path, is_required) in std::mem::take(&mut self.env_files) {
            if is_required || consult(&path).exists() {
                let mut variables = self.environment();
                let result = env_file::read(&path, interpolator, &mut variables);
                self.file_variables.extend(variables);
                self.note(result);
            }
        }
        self.unset_variables.append(&mut interpolator.unset);
    }

    fn note(&mut self, result: Result<(), String>) {
        self.error = self.error.take().or_else(|| result.err());
    }
}

/// A reader for the services of one document.
pub(crate) struct ServiceReader<'a> {
    pub(crate) document: &'a Yaml,
    /// The directory that paths are relative to.
    pub(crate) directory: &'a Path,
    pub(crate) interpolator: &'a mut Interpolator,
}

impl ServiceReader<'_> {
    /// Merges a definition into `service`, by the rules of the Compose specification.
    pub(crate) fn read(&mut self, node: &Yaml, service: &mut Service, depth: usize) {
        if let Some(base) = node.get("extends") {
            let result = self.extend(base, service, depth);
            service.note(result);
        }
        for key in node.keys() {
            self.interpolator.unset.clear();
            if node.replaces(key) {
                clear(service, key);
            }
            let result = node.get(key).map_or(Ok(()), |value| self.merge(key, value, service));
            service.note(result);
            service.unset_variables.append(&mut self.interpolator.unset);
        }
    }

    fn merge(&mut self, key: &str, value: &Yaml, service: &mut Service) -> Result<(), String> {
        match key {
            "image" => service.image = self.string(value, key)?,
            "x-testcontainers" => service.testcontainers_image = Some(self.string(value, key)?),
            "entrypoint" => service.entrypoint = self.command(value, key)?,
            "command" => service.command = self.command(value, key)?,
            "working_dir" => service.working_dir = self.string(value, key)?,
            "network_mode" => {
                let mode = self.string(value, key)?;
                service.uses_host_network = mode == "host";
                service.network_owner = mode.strip_prefix("service:").map(str::to_owned);
            }
            "scale" => service.replicas = Some(self.string(value, key)?),
            "deploy" => service.replicas = self.field(value, "replicas")?.or_else(|| service.replicas.take()),
            "profiles" => service.profiles.extend(self.strings(value, key)?),
            "depends_on" if value.keys().next().is_some() => {
                service.depends_on.extend(value.keys().map(str::to_owned))
            }
            "depends_on" => service.depends_on.extend(self.strings(value, key).unwrap_or_default()),
            "environment" => self.read_environment(value, &mut service.variables)?,
            "healthcheck" if self.field(value, "disable")?.as_deref() == Some("true") => clear(service, key),
            "healthcheck" => {
                if let Some(test) = value.get("test") {
                    service.health_check =
                        Command::health_check(self.strings(test, key)?, test.as_str().is_some());
                }
            }
            "post_start" => {
                for command in value.items().iter().filter_map(|hook| hook.get("command")) {
                    service.hooks.push(self.command(command, key)?);
                }
            }
            "env_file" => {
                for file in value.items() {
                    let path = self.string(file.get("path").unwrap_or(file), key)?;
                    let is_required = self.field(file, "required")?.as_deref() != Some("false");
                    service.env_files.push((self.host_path(&path), is_required));
                }
            }
            "ports" => {
                for port in value.items() {
                    let mapping = match self.field(port, "target")? {
                        Some(target) => {
                            format!("{}:{target}", self.field(port, "published")?.unwrap_or_default())
                        }
                        None => self.string(port, key)?,
                    };
                    service.ports.push(PortMapping::parse(&mapping)?);
                }
            }
            "volumes" => value.items().iter().try_for_each(|volume| self.mount(volume, service))?,
            "secrets" | "configs" => {
                let (kind, directory) =
                    if key == "secrets" { ("secrets", "/run/secrets") } else { ("configs", "/") };
                for reference in value.items() {
                    let name = self.string(reference.get("source").unwrap_or(reference), key)?;
                    let target =
                        Path::new(directory).join(self.field(reference, "target")?.as_ref().unwrap_or(&name));
                    service.file_references.push((kind, name, target));
                }
            }
            _ if !service_keys::is_allowed(key) => {
                service.unknown_keys.insert(key.to_owned());
            }
            _ => {}
        }
        Ok(())
    }

    /// Reads the service that `extends` refers to.
    fn extend(&mut self, base: &Yaml, service: &mut Service, depth: usize) -> Result<(), String> {
        if depth == MAX_EXTENDS_DEPTH {
            return Err(format!("`extends` has a cycle or more than {depth} levels; remove one"));
        }
        let name = self.string(base.get("service").unwrap_or(base), "extends")?;
        let file = self.field(base, "file")?.map(|file| self.host_path(&file));
        let documents = match &file {
            Some(file) => yaml::parse(&files::read_text(file)?)
                .map_err(|reason| format!("{}: {reason}", file.display()))?,
            None => vec![self.document.clone()],
        };
        let found = documents.iter().find_map(|document| Some((document, services(document).get(&name)?)));
        let (document, node) = found
            .ok_or_else(|| format!("`extends` refers to the undefined service {name}; correct the name"))?;
        let directory = file.as_deref().and_then(Path::parent).unwrap_or(self.directory);
        ServiceReader { document, directory, interpolator: self.interpolator }.read(node, service, depth + 1);
        Ok(())
    }

    /// Reads a mapping, or a list of `NAME=VALUE`. A name without a value takes it from the shell.
    fn read_environment(
        &mut self,
        node: &Yaml,
        variables: &mut SortedMap<String, Option<String>>,
    ) -> Result<(), String> {
        let mut entries = Vec::new();
        if let Yaml::Mapping(_) = node {
            for name in node.keys() {
                match self.field(node, name)? {
                    None if node.replaces(name) => drop(variables.remove(name)),
                    value => entries.push((name.to_owned(), value)),
                }
            }
        } else {
            for item in self.strings(node, "an item of `environment`")? {
                entries.push(match item.split_once('=') {
                    Some((name, value)) => (name.trim().to_owned(), Some(value.to_owned())),
                    None => (item, None),
                });
            }
        }
        for (name, value) in entries {
            let value = value.or_else(|| self.interpolator.variables.get(&name).cloned());
            variables.insert(name, value);
        }
        Ok(())
    }

    /// Reads an item of `volumes`, which replaces an earlier one with the same target.
    fn mount(&mut self, item: &Yaml, service: &mut Service) -> Result<(), String> {
        let (volume, target, is_read_only);
        if item.as_str().is_some() {
            let text = self.string(item, "volumes")?;
            let Some((start, rest)) = text.split_once(":/") else {
                service.volumes.insert(text.into(), Volume::Anonymous);
                return Ok(());
            };
            let (path, modes) = rest.split_once(':').unwrap_or((rest, ""));
            let is_bind = start.contains(['/', '\\']) || start.starts_with(['.', '~']);
            volume =
                if is_bind { Volume::Bind(self.host_path(start)) } else { Volume::Named(start.to_owned()) };
            target = format!("/{path}");
            is_read_only = modes.split(',').any(|mode| mode == "ro");
        } else {
            volume = match (self.field(item, "type")?.as_deref(), self.field(item, "source")?) {
                (Some("bind"), Some(source)) => Volume::Bind(self.host_path(&source)),
                (Some("tmpfs"), _) => Volume::Tmpfs,
                (_, Some(name)) => Volume::Named(name),
                (_, None) => Volume::Anonymous,
            };
            target = self.field(item, "target")?.unwrap_or_default();
            is_read_only = self.field(item, "read_only")?.as_deref() == Some("true");
        }
        service.mounts.retain(|mount| mount.target != Path::new(&target));
        if let Volume::Bind(source) = &volume {
            service.writable_sources.extend((!is_read_only).then(|| source.clone()));
            service
                .mounts
                .push(Mount { source: Source::Path(source.clone()), target: target.clone().into() });
        }
        service.volumes.insert(target.into(), volume);
        Ok(())
    }

    /// Reads a definition in the top-level `volumes`. Returns `None` if it only declares its key.
    pub(crate) fn volume_definition(&mut self, definition: &Yaml) -> Option<Volume> {
        let file_system = definition.get("driver_opts").and_then(|options| options.get("type"));
        if file_system.and_then(Yaml::as_str) == Some("tmpfs") {
            return Some(Volume::Tmpfs);
        }
        self.field(definition, "name").ok()?.map(Volume::Named)
    }

    /// Reads a definition in the top-level `secrets` or `configs`. Returns `None` if it is
    /// external.
    pub(crate) fn file_definition(
        &mut self,
        name: String,
        definition: &Yaml,
    ) -> Result<Option<Source>, String> {
        if let Some(file) = self.field(definition, "file")? {
            return Ok(Some(Source::Path(self.host_path(&file))));
        }
        let variable = self.field(definition, "environment")?;
        let from_variable = variable.and_then(|name| self.interpolator.variables.get(&name).cloned());
        Ok(self.field(definition, "content")?.or(from_variable).map(|text| Source::Inline { name, text }))
    }

    fn command(&mut self, node: &Yaml, key: &str) -> Result<Command, String> {
        match node.as_str() {
            Some(_) => Command::parse(&self.string(node, key)?).map_err(|reason| format!("{key}: {reason}")),
            None => Ok(Command { words: self.strings(node, key)?, ignored: String::new() }),
        }
    }

    /// Reads a list of strings, or one string.
    pub(crate) fn strings(&mut self, node: &Yaml, key: &str) -> Result<Vec<String>, String> {
        node.items().iter().map(|item| self.string(item, key)).collect()
    }

    pub(crate) fn host_path(&self, path: &str) -> PathBuf {
        match path.strip_prefix("~/").zip(self.interpolator.variables.get("HOME")) {
            Some((rest, home)) => Path::new(home).join(rest),
            None => self.directory.join(path.strip_prefix("./").unwrap_or(path)),
        }
    }

    pub(crate) fn field(&mut self, node: &Yaml, key: &str) -> Result<Option<String>, String> {
        node.get(key).map(|value| self.string(value, key)).transpose()
    }

    fn string(&mut self, node: &Yaml, key: &str) -> Result<String, String> {
        let text = node.as_str().ok_or_else(|| format!("{key} must be a string; quote it"))?;
        self.interpolator.expand(text, &StringMap::new()).map_err(|reason| format!("{key}: {reason}"))
    }
}

/// Removes what earlier definitions have set for a key.
fn clear(service: &mut Service, key: &str) {
    match key {
        "image" => service.image.clear(),
        "entrypoint" => service.entrypoint = Command::default(),
        "command" => service.command = Command::default(),
        "healthcheck" => service.health_check = Command::default(),
        "post_start" => service.hooks.clear(),
        "working_dir" => service.working_dir.clear(),
        "network_mode" => (service.uses_host_network, service.network_owner) = (false, None),
        "scale" | "deploy" => service.replicas = None,
        "profiles" => service.profiles.clear(),
        "depends_on" => service.depends_on.clear(),
        "environment" => service.variables.clear(),
        "env_file" => (service.env_files, service.file_variables) = Default::default(),
        "ports" => service.ports.clear(),
        "volumes" => (service.mounts, service.volumes, service.writable_sources) = Default::default(),
        "secrets" | "configs" => service.file_references.retain(|(kind, ..)| *kind != key),
        _ => {}
    }
}

/// Returns the services of a document. In the first file format, they are at the top level.
pub(crate) fn services(document: &Yaml) -> &Yaml {
    document.get("services").unwrap_or(document)
}
