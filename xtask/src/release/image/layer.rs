//! A file tree in memory, which becomes a reproducible tar archive.

use std::collections::BTreeMap;
use std::path::Path;

use sha2::{Digest as _, Sha256};
use tar::{EntryType, Header};

/// The modification time of all files: 2000-01-01.
const MODIFIED: u64 = 946_684_800;

enum Contents {
    Directory,
    File(Vec<u8>),
    Link(String),
}

struct Entry {
    contents: Contents,
    mode: u32,
    uid: u64,
}

/// Files by relative path. They belong to root, unless [`Layer::give_to`] changes that.
#[derive(Default)]
pub(super) struct Layer(BTreeMap<String, Entry>);

impl Layer {
    pub(super) fn directory(&mut self, path: &str, mode: u32) {
        self.insert(path, mode, Contents::Directory);
    }

    pub(super) fn file(&mut self, path: &str, mode: u32, contents: impl Into<Vec<u8>>) {
        self.insert(path, mode, Contents::File(contents.into()));
    }

    pub(super) fn link(&mut self, path: &str, target: &str) {
        self.insert(path, 0o777, Contents::Link(target.to_owned()));
    }

    /// Makes a directory and its contents writable for a user, and for root's group.
    pub(super) fn give_to(&mut self, uid: u64, directory: &str) {
        for (_, entry) in self.0.iter_mut().filter(|(path, _)| Path::new(path).starts_with(directory)) {
            (entry.uid, entry.mode) = (uid, entry.mode | 0o020);
        }
    }

    /// Adds an entry, and any missing parent directories.
    fn insert(&mut self, path: &str, mode: u32, contents: Contents) {
        if let Some((parent, _)) = path.rsplit_once('/').filter(|(parent, _)| !self.0.contains_key(*parent)) {
            self.directory(parent, 0o755);
        }
        self.0.insert(path.to_owned(), Entry { contents, mode, uid: 0 });
    }

    pub(super) fn to_tar(&self) -> anyhow::Result<Vec<u8>> {
        let mut tar = tar::Builder::new(Vec::new());
        for (path, Entry { contents, mode, uid }) in &self.0 {
            let mut header = Header::new_ustar();
            header.set_mode(*mode);
            header.set_mtime(MODIFIED);
            header.set_uid(*uid);
            header.set_gid(0);
            let (kind, data) = match contents {
                Contents::Directory => (EntryType::Directory, &[][..]),
                Contents::File(bytes) => (EntryType::Regular, &bytes[..]),
                Contents::Link(target) => {
                    header.set_link_name(target)?;
                    (EntryType::Symlink, &[][..])
                }
            };
            header.set_entry_type(kind);
            header.set_size(data.len() as u64);
            tar.append_data(&mut header, path, data)?;
        }
        Ok(tar.into_inner()?)
    }
}

/// Returns a SHA-256 digest in hexadecimal.
pub(super) fn sha256(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}
