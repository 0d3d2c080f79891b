//! Searches outputs for secrets, also in compressed parts and in encoded forms.

use std::io::Read as _;
use std::path::Path;

use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD, BASE64_STANDARD_NO_PAD, BASE64_URL_SAFE_NO_PAD};
use flate2::read::GzDecoder;
use regex::bytes::Regex;

/// Everything that klamm has written or printed, by name.
#[derive(Default)]
pub(super) struct Outputs(Vec<(String, Vec<u8>)>);

impl Outputs {
    /// Adds an output, and the gzipped parts that an HTML report embeds.
    pub(super) fn add(&mut self, name: &str, bytes: &[u8]) {
        assert!(!bytes.is_empty(), "{name} is empty");
        for part in Regex::new(">(H4sI[A-Za-z0-9+/=]+)<").unwrap().captures_iter(bytes) {
            let (gzip, mut plain) = (BASE64_STANDARD.decode(&part[1]).unwrap(), Vec::new());
            GzDecoder::new(&gzip[..]).read_to_end(&mut plain).unwrap();
            self.0.push((format!("a part of {name}"), plain));
        }
        self.0.push((name.to_owned(), bytes.to_vec()));
    }

    /// Adds every file below a directory.
    pub(super) fn add_files(&mut self, dir: &Path) {
        for entry in std::fs::read_dir(dir).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                self.add_files(&path);
            } else {
                self.add(&path.display().to_string(), &std::fs::read(&path).unwrap());
            }
        }
    }

    /// Returns a line for each output that has one of the secrets, with the text around it.
    pub(super) fn find(&self, secrets: &[Vec<u8>]) -> Vec<String> {
        let escape = |form: Vec<u8>| String::from_iter(form.iter().map(|byte| format!("\\x{byte:02x}")));
        let forms = Vec::from_iter(secrets.iter().flat_map(|secret| forms(secret)).map(escape));
        let pattern = Regex::new(&format!("(?-u){}", forms.join("|"))).unwrap();
        let mut found = Vec::new();
        for (name, bytes) in &self.0 {
            if let Some(secret) = pattern.find(bytes) {
                let around = &bytes[secret.start().saturating_sub(60)..bytes.len().min(secret.end() + 20)];
                found.push(format!("{name}: {}", around.escape_ascii()));
            }
        }
        found
    }
}

/// Returns a secret as it is, escaped, in hexadecimal, and in base64 at each alignment.
fn forms(secret: &[u8]) -> Vec<Vec<u8>> {
    let hex = String::from_iter(secret.iter().map(|byte| format!("{byte:02x}")));
    let mut forms = vec![secret.escape_ascii().to_string(), hex.to_uppercase(), hex];
    for skipped in 0..3 {
        let whole_groups = &secret[skipped..secret.len() - (secret.len() - skipped) % 3];
        forms.push(BASE64_STANDARD_NO_PAD.encode(whole_groups));
        forms.push(BASE64_URL_SAFE_NO_PAD.encode(whole_groups));
    }
    forms.into_iter().map(String::into_bytes).chain([secret.to_vec()]).collect()
}
