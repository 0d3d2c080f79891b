//! Generates the configuration file for `kcat -F`.

use klamm_server::ClientSettings;

use super::ClientFiles;

pub(super) fn settings(files: &ClientFiles<'_>, client: &ClientSettings, bootstrap: &str) -> String {
    let mut settings = client.librdkafka(bootstrap);
    if client.certificates.is_some() {
        let paths = [
            ("ssl.ca.location", files.ca_certificate()),
            ("ssl.certificate.location", files.path(".pem")),
            ("ssl.key.location", files.path(".key")),
        ];
        settings.extend(paths.map(|(key, path)| (key.to_owned(), path.display().to_string())));
    }
    // The format has one setting per line, so certificates are referenced as files.
    let lines = settings.iter().filter(|(_, value)| !value.contains('\n'));
    lines.map(|(key, value)| format!("{key}={value}\n")).collect()
}
