//! The `--allow-host` option of `klamm serve` and `klamm proxy`.

use std::net::TcpListener;

use clap::Args;
use klamm_http::ControlListener;

// Not a doc comment, because clap would show it as the description of the command.
#[derive(Args, Clone)]
pub(crate) struct AllowedHosts {
    /// Let clients address the HTTP control API by this host name, such as host.docker.internal;
    /// can be repeated
    #[arg(long, value_name = "HOST", requires = "http", value_parser = host_name)]
    allow_host: Vec<String>,
}

impl AllowedHosts {
    /// Returns the control API's listener for `socket`.
    pub(crate) fn listener(self, socket: TcpListener) -> ControlListener {
        ControlListener::from(socket).allow_hosts(self.allow_host)
    }
}

fn host_name(text: &str) -> Result<String, String> {
    let is_name_char = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_');
    if text.contains(|c: char| c.is_ascii_alphanumeric()) && text.chars().all(is_name_char) {
        return Ok(text.to_owned());
    }
    Err("expected a host name without a scheme, port or wildcard, such as host.docker.internal".to_owned())
}
