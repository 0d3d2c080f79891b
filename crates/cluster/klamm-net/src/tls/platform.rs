//! Everything in this crate that depends on the operating system: trusted roots and file modes.

use rustls::pki_types::CertificateDer;

#[cfg(not(target_os = "macos"))]
pub(crate) fn root_certificates() -> Vec<CertificateDer<'static>> {
    rustls_native_certs::load_native_certs().certs
}

/// Reads `SSL_CERT_FILE`, or the bundle that macOS provides. Reading the keychain would require
/// Apple's SDK at build time.
#[cfg(target_os = "macos")]
pub(crate) fn root_certificates() -> Vec<CertificateDer<'static>> {
    use rustls::pki_types::pem::PemObject as _;
    let file = std::env::var_os("SSL_CERT_FILE").unwrap_or_else(|| "/etc/ssl/cert.pem".into());
    CertificateDer::pem_file_iter(file).into_iter().flatten().flatten().collect()
}

/// Lets all users read the file that `builder` creates. On Windows, a file inherits the permissions
/// of its directory.
#[cfg(feature = "authority")]
pub(crate) fn make_readable_by_all(builder: &mut tempfile::Builder<'_, '_>) {
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o644));
    #[cfg(not(unix))]
    let _ = builder;
}
