//! Reads the parts of a service definition that affect a broker. Variables are substituted only in
//! those parts.

use std::path::{Path, PathBuf};

use crate::files::{self, Mount};
use crate::interpolation::Interpolator;
use crate::ports::PortMapping;
use crate::yaml::{self, Yaml};
use crate::{StringMap, env_file};

const MAX_EXTENDS_DEPTH: usize = 8;

/// A service of a compose file.
#[derive(Default)]
pub(crate) struct Service {
    pub(crate) image: String,
    pub(crate) entrypoint: String,
    pub(crate) command: String,
    /// The variables from `env_file`.
    file_variables: StringMap,
    /// The variables from `environment`, which take precedence.
    variables: StringMap,
    pub(crate) ports: Vec<PortMapping>,
    pub(crate) mounts: Vec<Mount>,
    pub(crate) uses_host_network: bool,
    pub(crate) replicas: Option<String>,
}

impl Service {
    /// Returns the environment of the container.
    pub(crate) fn environment(&self) -> StringMap {
        self.file_variables.clone().into_iter().chain(self.variables.clone()).collect()
    }

    /// Returns what the container runs instead of the image's command, or an empty string.
    pub(crate) fn command_line(&self) -> String {
        format!("{} {}", self.entrypoint, self.command).trim().to_owned()
    }
}

/// A reader for the services of one file.
pub(crate) struct ServiceReader<'a> {
    pub(crate) document: &'a Yaml,
    /// The directory that paths are relative to.
    pub(crate) directory: &'a Path,
    pub(crate) interpolator: &'a mut Interpolator,
}

impl ServiceReader<'_> {
    /// Reads a definition into `service`. After an error, `service` has the parts read until then.
    pub(crate) fn read(&mut self, node: &Yaml, service: &mut Service, depth: usize) -> Result<(), String> {
        let extended = node.get("extends").map_or(Ok(()), |base| self.extend(base, service, depth));
        if let Some(image) = self.field(node, "image")? {
            service.image = image;
        }
        extended?;
        let items = |key: &str| node.get(key).map_or(&[][..], Yaml::items);
        for (key, line) in [("entrypoint", &mut service.entrypoint), ("command", &mut service.command)] {
            if node.get(key).is_some() {
                let words = items(key).iter().map(|word| self.string(word, key));
                *line = words.collect::<Result<Vec<_>, _>>()?.join(" ");
            }
        }
        if let Some(environment) = node.get("environment") {
            self.read_environment(environment, &mut service.variables)?;
        }
        for file in items("env_file") {
            let path = self.string(file.get("path").unwrap_or(file), "env_file")?;
            let path = self.host_path(&path);
            if path.exists() || self.field(file, "required")?.as_deref() != Some("false") {
                env_file::read(&path, self.interpolator, &mut service.file_variables)?;
            }
        }
        for port in items("ports") {
            let mapping = match self.field(port, "target")? {
                Some(target) => format!("{}:{target}", self.field(port, "published")?.unwrap_or_default()),
                None => self.string(port, "ports")?,
            };
            service.ports.push(PortMapping::parse(&mapping)?);
        }
        for volume in items("volumes") {
            service.mounts.extend(self.bind_mount(volume)?);
        }
        for (key, directory) in [("secrets", "/run/secrets"), ("configs", "/")] {
            for reference in items(key) {
                service.mounts.extend(self.file_mount(key, reference, Path::new(directory))?);
            }
        }
        if let Some(mode) = self.field(node, "network_mode")? {
            service.uses_host_network = mode == "host";
        }
        if let Some(replicas) =
            node.get("deploy").and_then(|it| it.get("replicas")).or_else(|| node.get("scale"))
        {
            service.replicas = Some(self.string(replicas, "replicas")?);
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
        let document = match &file {
            Some(file) => yaml::parse(&files::read_text(file)?)
                .map_err(|reason| format!("{}: {reason}", file.display()))?,
            None => self.document.clone(),
        };
        let node = services(&document)
            .get(&name)
            .ok_or_else(|| format!("`extends` refers to the undefined service {name}; correct the name"))?;
        let directory = file.as_deref().and_then(Path::parent).unwrap_or(self.directory);
        let mut reader = ServiceReader { document: &document, directory, interpolator: self.interpolator };
        reader.read(node, service, depth + 1)
    }

    /// Reads a mapping, or a list of `NAME=VALUE`. A name without a value takes it from the shell.
    fn read_environment(&mut self, node: &Yaml, variables: &mut StringMap) -> Result<(), String> {
        let mut entries = Vec::new();
        if let Yaml::Mapping(mapping) = node {
            for name in mapping.keys() {
                entries.push((name.to_string(), self.field(node, name)?));
            }
        } else {
            for item in node.items() {
                let item = self.string(item, "an item of `environment`")?;
                entries.push(match item.split_once('=') {
                    Some((name, value)) => (name.trim().to_owned(), Some(value.to_owned())),
                    None => (item, None),
                });
            }
        }
        for (name, value) in entries {
            if let Some(value) = value.or_else(|| self.interpolator.variables.get(&name).cloned()) {
                variables.insert(name, value);
            }
        }
        Ok(())
    }

    /// Reads an item of `volumes`. Returns `None` for a volume that Docker manages.
    fn bind_mount(&mut self, volume: &Yaml) -> Result<Option<Mount>, String> {
        let paths = if volume.as_str().is_some() {
            let text = self.string(volume, "volumes")?;
            let paths = text
                .split_once(":/")
                .filter(|(source, _)| source.contains(['/', '\\']) || source.starts_with(['.', '~']));
            paths.map(|(source, rest)| {
                (source.to_owned(), format!("/{}", rest.split(':').next().unwrap_or(rest)))
            })
        } else if self.field(volume, "type")?.as_deref() == Some("bind") {
            self.field(volume, "source")?.zip(self.field(volume, "target")?)
        } else {
            None
        };
        Ok(paths.map(|(source, target)| Mount { source: self.host_path(&source), target: target.into() }))
    }

    /// Reads an item of `secrets` or `configs`. Returns `None` unless it comes from a file.
    fn file_mount(&mut self, key: &str, reference: &Yaml, directory: &Path) -> Result<Option<Mount>, String> {
        let name = self.string(reference.get("source").unwrap_or(reference), key)?;
        let target = directory.join(self.field(reference, "target")?.as_ref().unwrap_or(&name));
        let definition = self.document.get(key).and_then(|all| all.get(&name)).unwrap_or(&Yaml::Null);
        match self.field(definition, "file")? {
            Some(file) => Ok(Some(Mount { source: self.host_path(&file), target })),
            // Skipping one of these could drop a security setting.
            None if target.ends_with("server.properties") || target.ends_with("kafka_jaas.conf") => {
                Err(format!("{key}.{name} is not a file, so klamm cannot read it; define it with `file`"))
            }
            None => Ok(None),
        }
    }

    fn host_path(&self, path: &str) -> PathBuf {
        match path.strip_prefix("~/").zip(self.interpolator.variables.get("HOME")) {
            Some((rest, home)) => Path::new(home).join(rest),
            None => self.directory.join(path.strip_prefix("./").unwrap_or(path)),
        }
    }

    fn field(&mut self, node: &Yaml, key: &str) -> Result<Option<String>, String> {
        node.get(key).map(|value| self.string(value, key)).transpose()
    }

    fn string(&mut self, node: &Yaml, key: &str) -> Result<String, String> {
        let text = node.as_str().ok_or_else(|| format!("{key} must be a string; quote it"))?;
        self.interpolator.expand(text, &StringMap::new()).map_err(|reason| format!("{key}: {reason}"))
    }
}

/// Returns the services of a document. In the first file format, they are at the top level.
pub(crate) fn services(document: &Yaml) -> &Yaml {
    document.get("services").unwrap_or(document)
}
