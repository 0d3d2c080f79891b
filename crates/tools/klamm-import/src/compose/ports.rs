//! Parses the port mappings of a service.

use std::ops::RangeInclusive;

/// Container ports that are published on this machine.
#[derive(Clone)]
pub(crate) struct PortMapping {
    container: RangeInclusive<u16>,
    /// The host port of the first container port, or 0 for free ports.
    first_host_port: u16,
}

impl PortMapping {
    /// Parses `[[IP:]HOST:]CONTAINER[/PROTOCOL]`. Ports can be ranges.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let range = |text: &str| {
            let (first, last) = text.split_once('-').unwrap_or((text, text));
            Some(first.trim().parse::<u16>().ok()?..=last.trim().parse().ok()?)
        };
        let mut parts = text.split('/').next().unwrap_or_default().rsplit(':');
        let container = parts.next().and_then(range);
        let host = parts.next().filter(|host| !host.is_empty()).map_or(Some(0..=0), range);
        let (container, host) = container.zip(host).ok_or_else(|| {
            format!("invalid port mapping {text:?}: expected [[IP:]HOST:]CONTAINER, such as 29092:9092")
        })?;
        Ok(Self { container, first_host_port: *host.start() })
    }

    /// Returns the host port of a container port, or 0 for a free port.
    pub(crate) fn host_port(&self, port: u16) -> Option<u16> {
        match self.first_host_port {
            _ if !self.container.contains(&port) => None,
            0 => Some(0),
            first => first.checked_add(port - self.container.start()),
        }
    }
}
