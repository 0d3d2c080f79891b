//! Finds the files of a compose project, and merges their services.

use std::path::{Path, PathBuf};

use klamm_common::Difference;
use klamm_sorted::SortedMap;

use crate::compose::consulted::consult;
use crate::compose::files::{self, Mount, Source};
use crate::compose::interpolation::Interpolator;
use crate::compose::service::{Service, ServiceReader, services};
use crate::compose::volumes::Volume;
use crate::compose::yaml::{self, Yaml};
use crate::compose::{StringMap, env_file};

/// The names that Compose looks for in a directory, by precedence.
const DEFAULT_FILES: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
const OVERRIDE_FILES: [&str; 4] = [
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
];
const MAX_FILES: usize = 100;
const PROJECT_NAME: &str = "COMPOSE_PROJECT_NAME";

/// The services of a project.
#[derive(Default)]
pub(crate) struct Project {
    pub(crate) services: SortedMap<String, Service>,
    /// The directory of the first file.
    pub(crate) directory: PathBuf,
    /// The top-level `name`, or the value of `COMPOSE_PROJECT_NAME`.
    pub(crate) declared_name: Option<String>,
    /// The top-level `volumes` that have a name of their own, or are in memory.
    pub(crate) volumes: SortedMap<String, Volume>,
    /// The value of `COMPOSE_PROFILES`.
    profiles: String,
    /// The top-level `secrets` and `configs`, by names such as `configs.users`.
    definitions: SortedMap<String, Result<Option<Source>, String>>,
    /// The first path that was given. The caller names it in every error.
    given_path: PathBuf,
    files_read: usize,
    pub(crate) warnings: Vec<String>,
    /// The included files that were skipped.
    pub(crate) differences: Vec<Difference>,
}

impl Project {
    /// Reads the files in `paths`, which is not empty. `shell` has the variables of the process.
    pub(crate) fn load(paths: &[PathBuf], shell: &StringMap) -> Result<Self, String> {
        let mut project = Self { given_path: paths[0].clone(), ..Self::default() };
        let files = project.find_files(paths, shell)?;
        let directory = parent(&files[0]);
        let env_files = shell.get("COMPOSE_ENV_FILES").into_iter().flat_map(|list| list.split(','));
        let env_files = Vec::from_iter(env_files.filter(|file| !file.is_empty()).map(PathBuf::from));
        let mut interpolator = variables(shell, directory, &env_files)?;
        directory.clone_into(&mut project.directory);
        project.declared_name =
            interpolator.variables.get(PROJECT_NAME).filter(|name| !name.is_empty()).cloned();
        if project.declared_name.is_none() {
            project.declared_name = name_in_files(&files, &mut interpolator);
            let name = project_name(project.declared_name.as_deref(), directory);
            interpolator.variables.insert(PROJECT_NAME.to_owned(), name);
        }
        project.profiles = interpolator.variables.get("COMPOSE_PROFILES").cloned().unwrap_or_default();
        project.merge(&files, directory, &mut interpolator)?;
        // Even in an included project, an `env_file` sees only the outermost project's variables.
        for service in project.services.values_mut() {
            service.read_env_files(&mut interpolator);
        }
        project.mount_definitions();
        project.connect_services();
        Ok(project)
    }

    /// Returns whether a service has an active profile, or none.
    pub(crate) fn is_selected(&self, service: &Service) -> bool {
        let mut active = self.profiles.split(',').map(str::trim);
        service.profiles.is_empty()
            || active.any(|name| name == "*" || service.profiles.iter().any(|own| own == name))
    }

    fn find_files(&mut self, paths: &[PathBuf], shell: &StringMap) -> Result<Vec<PathBuf>, String> {
        let [path] = paths else { return Ok(paths.to_vec()) };
        let directory = if path.is_dir() { path } else { parent(path) };
        let find = |names: [&str; 4]| {
            names.iter().map(|name| directory.join(name)).find(|file| consult(file).is_file())
        };
        if path.is_dir()
            && let variables = variables(shell, directory, &[])?.variables
            && let Some(list) = variables.get("COMPOSE_FILE").filter(|list| !list.is_empty())
        {
            let files: Vec<PathBuf> = match variables.get("COMPOSE_PATH_SEPARATOR") {
                Some(separator) => list.split(separator.as_str()).map(PathBuf::from).collect(),
                None => std::env::split_paths(list).collect(),
            };
            return Ok(files.iter().map(|file| directory.join(file)).collect());
        }
        match find(DEFAULT_FILES) {
            Some(file) if path.is_dir() || file.file_name() == path.file_name() => {
                let overriding = find(OVERRIDE_FILES);
                self.warnings.extend(
                    overriding.iter().map(|file| format!("merged with {}, as by Compose", file.display())),
                );
                Ok([file].into_iter().chain(overriding).collect())
            }
            _ if path.is_dir() => {
                Err("the directory has no compose.yaml or docker-compose.yml; pass a file".to_owned())
            }
            _ => Ok(paths.to_vec()),
        }
    }

    /// Merges files into the project. Their paths are relative to `directory`.
    fn merge(
        &mut self,
        files: &[PathBuf],
        directory: &Path,
        interpolator: &mut Interpolator,
    ) -> Result<(), String> {
        for file in files {
            self.files_read += 1;
            if self.files_read > MAX_FILES {
                return Err(format!("`include` has a cycle or more than {MAX_FILES} files; remove one"));
            }
            let documents = if *file == self.given_path {
                yaml::parse(&files::read_text_as(file, &"the file")?)?
            } else {
                yaml::parse(&files::read_text(file)?)
                    .map_err(|reason| format!("{}: {reason}", file.display()))?
            };
            for document in documents {
                let mut reader = ServiceReader { document: &document, directory, interpolator };
                for item in document.list("include") {
                    self.include(item, &mut reader)?;
                }
                self.merge_document(&mut reader);
            }
        }
        Ok(())
    }

    fn merge_document(&mut self, reader: &mut ServiceReader<'_>) {
        let definitions = services(reader.document);
        for name in definitions.keys() {
            if definitions.replaces(name) {
                self.services.remove(name);
            }
            // Without a `services` key, the other top-level keys are in this mapping too.
            let is_service = reader.document.get("services").is_some()
                || !name.starts_with("x-") && !["configs", "networks", "secrets", "volumes"].contains(&name);
            if let Some(node @ Yaml::Mapping(_)) = definitions.get(name).filter(|_| is_service) {
                reader.read(node, self.services.entry(name.to_owned()).or_default(), 0);
            }
        }
        let volumes = reader.document.get("volumes").unwrap_or(&Yaml::Null);
        for key in volumes.keys() {
            if let Some(volume) = volumes.get(key).and_then(|definition| reader.volume_definition(definition))
            {
                self.volumes.insert(key.to_owned(), volume);
            }
        }
        for kind in ["secrets", "configs"] {
            let all = reader.document.get(kind).unwrap_or(&Yaml::Null);
            for (name, definition) in
                all.keys().filter_map(|name| Some((format!("{kind}.{name}"), all.get(name)?)))
            {
                self.definitions.insert(name.clone(), reader.file_definition(name, definition));
            }
        }
    }

    /// Reads an item of `include`, which is a project with its own directory and variables.
    fn include(&mut self, item: &Yaml, reader: &mut ServiceReader<'_>) -> Result<(), String> {
        let mut paths = |node: Option<&Yaml>| {
            let paths = node.map(|node| reader.strings(node, "include")).transpose()?.unwrap_or_default();
            Ok::<_, String>(Vec::from_iter(paths.iter().map(|path| reader.host_path(path))))
        };
        let files = paths(item.get("path").or(Some(item)))?;
        let (directory, env_files) =
            (paths(item.get("project_directory"))?.pop(), paths(item.get("env_file"))?);
        // It may be remote, or belong to a repository that the Kafka services do not need.
        if let Some(missing) = files.iter().find(|file| !file.is_file()) {
            let message = format!(
                "the included file {} does not exist, so its services are missing; correct the path, or include \
                 a local copy of a remote file",
                missing.display()
            );
            self.differences.push(Difference { name: "include".to_owned(), message });
            return Ok(());
        }
        let Some(directory) = directory.as_deref().or_else(|| files.first().map(|file| parent(file))) else {
            return Ok(());
        };
        self.merge(&files, directory, &mut variables(&reader.interpolator.variables, directory, &env_files)?)
    }

    /// Gives each service the ports of the one whose network it uses, and the directories that the
    /// others can write to.
    fn connect_services(&mut self) {
        let all = self.services.clone();
        for (name, service) in &mut self.services {
            if let Some(owner) = service.network_owner.as_ref().and_then(|owner| all.get(owner)) {
                service.ports.clone_from(&owner.ports);
                service.uses_host_network = owner.uses_host_network;
            }
            for (_, other) in all.iter().filter(|(other, _)| *other != name) {
                let is_mounted = |source: &&PathBuf| {
                    service
                        .mounts
                        .iter()
                        .any(|mount| matches!(&mount.source, Source::Path(own) if source.starts_with(own)))
                };
                let shared = Vec::from_iter(other.writable_sources.iter().filter(is_mounted).cloned());
                service.shared_directories.extend(shared);
            }
        }
    }

    /// Adds the secrets and configs that each service refers to to its mounts.
    fn mount_definitions(&mut self) {
        for service in self.services.values_mut() {
            for (kind, name, target) in std::mem::take(&mut service.file_references) {
                match self.definitions.get(&format!("{kind}.{name}")).cloned().unwrap_or(Ok(None)) {
                    Ok(Some(source)) => service.mounts.push(Mount { source, target }),
                    // Skipping one of these could drop a security setting.
                    Ok(None)
                        if target.ends_with("server.properties") || target.ends_with("kafka_jaas.conf") =>
                    {
                        service.error = Some(format!(
                            "klamm cannot read {kind}.{name}; define it with `file` or `content`"
                        ));
                    }
                    Ok(None) => {}
                    Err(error) => service.error = Some(error),
                }
            }
        }
    }
}

/// Returns the last top-level `name` in the files. Their errors are reported when they are merged.
fn name_in_files(files: &[PathBuf], interpolator: &mut Interpolator) -> Option<String> {
    let mut name = String::new();
    for file in files {
        for document in files::read_text(file).and_then(|text| yaml::parse(&text)).unwrap_or_default() {
            if let Some(text) = document.get("name").and_then(Yaml::as_str) {
                name = interpolator.expand(text, &StringMap::new()).unwrap_or_default();
            }
        }
    }
    Some(name).filter(|name| !name.is_empty())
}

/// Returns the declared name, or else the directory's, with the characters that Compose keeps.
fn project_name(declared: Option<&str>, directory: &Path) -> String {
    let mut name = declared.unwrap_or_default().to_owned();
    if name.is_empty() {
        let directory = std::path::absolute(directory.join(".")).unwrap_or_default();
        // A path that ends with `..` has no name.
        let directory = if directory.file_name().is_some() {
            directory
        } else {
            directory.canonicalize().unwrap_or_default()
        };
        name = directory.file_name().unwrap_or_default().to_string_lossy().into_owned();
    }
    let mut name = name.to_lowercase();
    name.retain(|character| character.is_ascii_alphanumeric() || matches!(character, '-' | '_'));
    name.trim_start_matches(['-', '_']).to_owned()
}

fn parent(file: &Path) -> &Path {
    file.parent().unwrap_or(file)
}

/// Returns `outer`, with the further variables of `env_files`, or else of the directory's `.env`.
fn variables(outer: &StringMap, directory: &Path, env_files: &[PathBuf]) -> Result<Interpolator, String> {
    let (mut interpolator, mut variables) = (Interpolator::new(outer.clone()), StringMap::new());
    let default = Some(directory.join(".env")).filter(|file| env_files.is_empty() && consult(file).is_file());
    for file in env_files.iter().chain(&default) {
        env_file::read(file, &mut interpolator, &mut variables)?;
    }
    variables.append(&mut interpolator.variables);
    Ok(Interpolator::new(variables))
}
