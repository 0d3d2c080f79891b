//! The free ports that services and dependencies get in variables.

use std::hash::{BuildHasher as _, RandomState};
use std::net::{Ipv4Addr, TcpListener};

use anyhow::bail;

/// The variable with a process's own port.
pub(super) const OWN_VARIABLE: &str = "KLAMM_PORT";
/// The ports are below the ephemeral ones, which any connection could take while a service is down.
const FIRST_PORT: u16 = 20_000;
const PAIRS: u16 = 6_000;

/// A port that no other run uses while this value exists.
pub(super) struct Port {
    pub(super) number: u16,
    /// Listens on the next port. Runs of all explorations take a port only together with that one.
    _lock: TcpListener,
}

impl Port {
    pub(super) fn reserve() -> anyhow::Result<Self> {
        // A random start avoids the ports on which earlier connections still linger.
        let start = u16::try_from(RandomState::new().hash_one(()) % u64::from(PAIRS))?;
        for pair in (start..PAIRS).chain(0..start) {
            let number = FIRST_PORT + pair * 2;
            if let Ok(lock) = TcpListener::bind((Ipv4Addr::LOCALHOST, number + 1))
                && TcpListener::bind((Ipv4Addr::LOCALHOST, number)).is_ok()
            {
                return Ok(Self { number, _lock: lock });
            }
        }
        bail!("no port from {FIRST_PORT} to {} is free", FIRST_PORT + PAIRS * 2)
    }
}

/// The ports of one worker's runs. They stay the same, because its test process may be reused.
pub(super) struct Ports {
    /// Those of both instances of each service.
    pub(super) services: Vec<[Port; 2]>,
    pub(super) dependencies: Vec<Port>,
}

impl Ports {
    pub(super) fn reserve(services: usize, dependencies: usize) -> anyhow::Result<Self> {
        let mut ports = Self { services: Vec::new(), dependencies: Vec::new() };
        for _ in 0..services {
            ports.services.push([Port::reserve()?, Port::reserve()?]);
        }
        for _ in 0..dependencies {
            ports.dependencies.push(Port::reserve()?);
        }
        Ok(ports)
    }
}

/// Returns the variable with the port of a service or a dependency.
pub fn port_variable(name: &str) -> String {
    match name {
        "" => OWN_VARIABLE.to_owned(),
        _ => format!("{OWN_VARIABLE}_{}", name.to_ascii_uppercase().replace('-', "_")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reserved_ports_are_free_and_differ() {
        let ports = Vec::from_iter((0..200).map(|_| Port::reserve().unwrap()));
        let listeners = ports.iter().map(|port| TcpListener::bind((Ipv4Addr::LOCALHOST, port.number)));
        assert_eq!(listeners.collect::<Result<Vec<_>, _>>().unwrap().len(), ports.len());
    }
}
