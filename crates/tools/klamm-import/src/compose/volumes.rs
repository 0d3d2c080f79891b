//! Finds the volume on which a compose file keeps its brokers' logs.

use std::path::{Path, PathBuf};

use crate::compose::cluster::Broker;
use crate::compose::image::Image;
use crate::compose::loader::Project;

/// The maximum number of characters that a directory's name takes from a project or a volume.
const NAME_CHARS: usize = 40;

/// The storage that an item of a service's `volumes` mounts.
#[derive(Clone)]
pub(crate) enum Volume {
    /// A key of the top-level `volumes`.
    Named(String),
    Anonymous,
    /// A directory of this machine.
    Bind(PathBuf),
    Tmpfs,
}

/// The volume that has a broker's log directory.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct LogVolume {
    /// The volume's name, or its path.
    pub name: String,
    /// A relative path that identifies the project and the volume, and is the same at every start.
    pub key: PathBuf,
}

/// Returns the volume of a broker's log directory, if the logs outlast its container.
pub(crate) fn of_logs(project: &Project, broker: &Broker<'_>, image: Image) -> Option<LogVolume> {
    let variables = broker.service.environment();
    if image == Image::Klamm
        && variables.get("KLAMM_IN_MEMORY").is_some_and(|value| value == "true" || value == "1")
    {
        return None;
    }
    let log_dirs = match &broker.node.log_dir {
        Some(dir) => vec![dir.as_str()],
        None => image.default_log_dirs(&variables).to_vec(),
    };
    let (target, volume) = log_dirs.into_iter().find_map(|dir| {
        let above = broker.service.volumes.iter().filter(|(target, _)| Path::new(dir).starts_with(target));
        above.max_by_key(|(target, _)| target.components().count())
    })?;
    let root = project.directory.join(".").canonicalize().ok()?;
    let name = match volume {
        Volume::Named(key) => match project.volumes.get(key).unwrap_or(volume) {
            Volume::Named(name) => name.clone(),
            _ => return None,
        },
        Volume::Anonymous => format!("{}:{}", broker.name, target.display()),
        Volume::Bind(source) => {
            let absolute = root.join(source.strip_prefix(&project.directory).unwrap_or(source));
            absolute.components().collect::<PathBuf>().display().to_string()
        }
        Volume::Tmpfs => return None,
    };
    // Unrelated projects can be in directories of the same name.
    let project_name = project.declared_name.clone().unwrap_or_else(|| root.display().to_string());
    Some(LogVolume { key: Path::new(&directory_name(&project_name)).join(directory_name(&name)), name })
}

/// Converts a name or a path to a directory's name, which is readable and distinct.
fn directory_name(text: &str) -> String {
    let last = text.rsplit(['/', '\\']).next().unwrap_or_default();
    let readable =
        last.chars().filter(|character| character.is_ascii_alphanumeric() || "-_".contains(*character));
    format!("{}-{:08x}", String::from_iter(readable.take(NAME_CHARS)), crc32c::crc32c(text.as_bytes()))
}
