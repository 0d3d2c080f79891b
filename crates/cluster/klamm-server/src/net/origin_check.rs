//! Rejects cross-origin and DNS rebinding requests from browsers.
//!
//! A web page can send requests to any address that the browser can reach, including the local
//! machine. It cannot set the `Host` and `Origin` headers: `Host` has the name that the request was
//! sent to, and `Origin` identifies the page's site.

use std::net::IpAddr;

/// The endings of names that public DNS does not resolve: those of this machine, of private
/// networks such as Docker's, and of Kubernetes.
const PRIVATE_SUFFIXES: [&str; 4] = [".localhost", ".internal", ".svc", ".cluster.local"];

/// Checks the `Host` and `Origin` headers of a request to any of klamm's HTTP listeners.
///
/// # Errors
///
/// Returns a message if the host is neither a local name nor one of `allowed_hosts`, or if the
/// origin is another site.
pub fn check_origin(host: &str, origin: Option<&str>, allowed_hosts: &[String]) -> Result<(), String> {
    let name = host_name(host);
    if !is_local(&name) && !allowed_hosts.iter().any(|allowed| host_name(allowed) == name) {
        return Err(format!(
            "host {host:?} is not allowed; use an IP address, localhost or a host name without dots, \
             or start klamm with --allow-host {name}"
        ));
    }
    match origin {
        Some(origin) if origin.split_once("://").map(|(_, from)| from) != Some(host) => {
            Err(format!("cross-origin requests from {origin:?} are not allowed"))
        }
        _ => Ok(()),
    }
}

/// Returns the host of `HOST` or `HOST:PORT`, in lower case and without a trailing dot.
fn host_name(host: &str) -> String {
    let name = match host.strip_prefix('[') {
        Some(rest) => rest.split(']').next().unwrap_or_default(),
        None => host.rsplit_once(':').map_or(host, |(name, _)| name),
    };
    name.trim_end_matches('.').to_ascii_lowercase()
}

/// Returns `true` if the host is an IP address, a private name or a name without dots. A third
/// party cannot make such a name resolve to this machine through public DNS.
fn is_local(name: &str) -> bool {
    !name.is_empty()
        && (name.parse::<IpAddr>().is_ok()
            || !name.contains('.')
            || PRIVATE_SUFFIXES.iter().any(|suffix| name.ends_with(suffix)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn allows(host: &str, origin: Option<&str>) -> bool {
        check_origin(host, origin, &["Build.Example".to_owned()]).is_ok()
    }

    #[test]
    fn only_local_hosts_and_same_origin_are_allowed() {
        for host in [
            "127.0.0.1:8080",
            "localhost",
            "LOCALHOST:1",
            "[::1]:8080",
            "klamm:8080",
            "a.localhost:1",
            "host.docker.internal",
            "registry.test.svc.cluster.local:8081",
        ] {
            assert!(allows(host, None), "{host}");
            assert!(allows(host, Some(&format!("http://{host}"))), "{host}");
        }
        assert!(!allows("evil.example:8080", None));
        assert!(!allows("127.0.0.1.evil.example", None));
        assert!(!allows("", None));
        assert!(allows("build.example:8080", Some("http://build.example:8080")));
        assert!(!allows("host.docker.internal:8080", Some("http://evil.example")));
        assert!(!allows("host.docker.internal.evil.example", None));
        assert!(!allows("127.0.0.1:8080", Some("http://evil.example")));
        assert!(!allows("127.0.0.1:8080", Some("http://127.0.0.1:9999")));
        assert!(!allows("127.0.0.1:8080", Some("null")));
    }
}
