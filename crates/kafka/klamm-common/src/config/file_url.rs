//! The `file:` URLs of OAuth's settings.

/// Returns what follows the scheme of a `file:` URL.
pub fn strip_file_scheme(url: &str) -> Option<&str> {
    url.split_once(':').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("file")).map(|(_, rest)| rest)
}

/// Returns the absolute path in what follows the scheme. As in Kafka, the host is ignored and
/// nothing is percent-decoded (`ConfigurationUtils.validateFileUrl`).
pub fn file_url_path(rest: &str) -> Option<&str> {
    let path = match rest.strip_prefix("//") {
        Some(with_host) => &with_host[with_host.find('/')?..],
        None => rest,
    };
    match path.as_bytes() {
        [b'/', drive, b':', ..] if cfg!(windows) && drive.is_ascii_alphabetic() => Some(&path[1..]),
        [b'/', ..] => Some(path),
        _ => None,
    }
}
