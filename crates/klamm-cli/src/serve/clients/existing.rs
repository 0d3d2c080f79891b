//! Checks that the clients' files replace only those of an earlier start.

use std::fs;
use std::path::Path;

use klamm_net::tls::ca::{CERTIFICATE_FILE, CaError, recognize};
use klamm_server::{SecurityProtocol, check_replaceable};

use super::{CONFIG_FILES, ClientFiles, ConfigFile, FRANZ, STORE_PASSWORD, TRUST_STORE, file_names};

/// Checks every file that these users get in `directory`.
pub(super) fn check<'a>(
    directory: &Path,
    protocol: SecurityProtocol,
    users: impl Iterator<Item = &'a str>,
) -> Result<(), CaError> {
    for stem in file_names::file_stems(users) {
        let files = ClientFiles { directory, stem: &directory.join(stem) };
        check_configuration(&files)?;
        if protocol.has_tls() {
            check_identity(&files)?;
        }
    }
    if !protocol.has_tls() {
        return Ok(());
    }
    check_file(&directory.join(TRUST_STORE), "a truststore", |store| {
        let ca = fs::read_to_string(directory.join(CERTIFICATE_FILE)).unwrap_or_default();
        recognize::is_generated_trust_store(store, STORE_PASSWORD, &ca)
    })
}

/// Checks the file that gets a copy of the CA's `certificate`.
pub(super) fn check_ca_copy(path: &Path, certificate: &[u8]) -> Result<(), CaError> {
    check_file(path, "a CA certificate", |start| start == certificate || recognize::is_generated_ca(start))
}

/// Checks a client's configuration files. A user's own file can have the same form as klamm's, so
/// they count as klamm's only alongside its file for franz-go.
fn check_configuration(files: &ClientFiles<'_>) -> Result<(), CaError> {
    let has_franz = has_content(&files.path(FRANZ.suffix));
    for ConfigFile { suffix, marker, .. } in CONFIG_FILES {
        let is_own = |start: &[u8]| has_franz && String::from_utf8_lossy(start).contains(marker);
        check_file(&files.path(suffix), "a client configuration", is_own)?;
    }
    Ok(())
}

/// Checks a client's certificate, key and keystore. A key counts as klamm's only alongside klamm's
/// certificate.
fn check_identity(files: &ClientFiles<'_>) -> Result<(), CaError> {
    let certificate = files.path(".pem");
    check_file(&certificate, "a certificate", recognize::is_issued_certificate)?;
    check_file(&files.path(".key"), "a key", |key| {
        has_content(&certificate) && recognize::is_issued_key(key)
    })?;
    check_file(&files.path(".p12"), "a keystore", |store| {
        recognize::is_generated_key_store(store, STORE_PASSWORD)
    })
}

fn has_content(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|file| file.is_file() && file.len() > 0)
}

fn check_file(path: &Path, kind: &str, is_own: impl FnOnce(&[u8]) -> bool) -> Result<(), CaError> {
    check_replaceable(path, kind, is_own).map_err(|source| CaError::File { path: path.to_owned(), source })
}
