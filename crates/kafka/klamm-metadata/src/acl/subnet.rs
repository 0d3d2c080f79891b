//! CIDR blocks as ACL hosts, such as `10.0.0.0/8` (`CidrUtils`).

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// An IPv4 or IPv6 CIDR block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Subnet {
    address: IpAddr,
    length: u32,
}

impl Subnet {
    /// Parses CIDR notation.
    ///
    /// # Errors
    ///
    /// Returns Kafka's error message if the string is not a valid CIDR block.
    pub fn parse(text: &str) -> Result<Self, String> {
        if text.contains(':') { v6(text) } else { v4(text) }
    }

    /// Whether the block contains the host's address. Host names never match.
    pub fn contains(&self, host: &str) -> bool {
        match (self.address, host.split('%').next().unwrap_or_default().parse()) {
            (IpAddr::V4(network), Ok(IpAddr::V4(host))) => {
                let differ = network.to_bits() ^ host.to_bits();
                differ.checked_shr(32 - self.length).unwrap_or(0) == 0 && !host.is_unspecified()
            }
            (IpAddr::V6(network), Ok(IpAddr::V6(host))) => {
                let differ = network.to_bits() ^ host.to_bits();
                differ.checked_shr(128 - self.length).unwrap_or(0) == 0
            }
            _ => false,
        }
    }
}

fn v4(text: &str) -> Result<Subnet, String> {
    let number = |digits: &str, max: usize| {
        let is_number =
            (1..=max).contains(&digits.len()) && digits.bytes().all(|digit| digit.is_ascii_digit());
        is_number.then(|| digits.parse::<u32>().ok()).flatten()
    };
    let read = || {
        let (address, length) = text.split_once('/')?;
        let bytes: Vec<u32> = address.split('.').map(|byte| number(byte, 3)).collect::<Option<_>>()?;
        Some((<[u32; 4]>::try_from(bytes).ok()?, number(length, 2)?))
    };
    let (bytes, length) = read().ok_or_else(|| format!("Could not parse [{text}]"))?;
    let within = |value: u32, max: u32| match value > max {
        true => Err(format!("Value [{value}] not in range [0,{max}]")),
        false => Ok(value),
    };
    let mut address = 0;
    for byte in bytes {
        address = address << 8 | within(byte, 255)?;
    }
    Ok(Subnet { address: Ipv4Addr::from_bits(address).into(), length: within(length, 32)? })
}

fn v6(text: &str) -> Result<Subnet, String> {
    let (address, length) = text.split_once('/').unwrap_or((text, ""));
    let parse_error = |reason| format!("Could not parse [{text}] - {reason}");
    let length: i32 = length.parse().map_err(|_| parse_error("invalid prefix length"))?;
    let length = u32::try_from(length).ok().filter(|length| *length <= 128);
    let length = length.ok_or_else(|| parse_error("prefix length must be between 0 and 128"))?;
    let parsed = address.split('%').next().unwrap_or_default().parse::<Ipv6Addr>();
    let parsed = parsed.map_err(|_| format!("Could not parse [{address}]"))?;
    // Java treats an IPv4-mapped address as an IPv4 address.
    if parsed.to_ipv4_mapped().is_some() {
        return Err(format!("Could not parse [{address}] - not an IPv6 address"));
    }
    Ok(Subnet { address: parsed.into(), length })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected messages are from Kafka 4.4.0's `CidrUtils.validate`.
    #[test]
    fn invalid_cidr_returns_kafka_error_messages() {
        for text in ["10.0.0.0/8", "10.0.0.0/08", "10.0.0.7/24", "::/0", "2001:db8::1/128", "fe80::1%eth0/64"]
        {
            Subnet::parse(text).unwrap();
        }
        for (text, reason) in [
            ("10.0.0.0/33", "Value [33] not in range [0,32]"),
            ("300.0.0.0/8", "Value [300] not in range [0,255]"),
            ("10.0.0.0/", "Could not parse [10.0.0.0/]"),
            ("10.0.0/8", "Could not parse [10.0.0/8]"),
            (" 10.0.0.0/8", "Could not parse [ 10.0.0.0/8]"),
            ("10.0.0.0/8/8", "Could not parse [10.0.0.0/8/8]"),
            ("a/b", "Could not parse [a/b]"),
            ("2001:db8::/129", "Could not parse [2001:db8::/129] - prefix length must be between 0 and 128"),
            ("2001:db8::/-1", "Could not parse [2001:db8::/-1] - prefix length must be between 0 and 128"),
            ("2001:db8::/x", "Could not parse [2001:db8::/x] - invalid prefix length"),
            ("::ffff:10.0.0.0/104", "Could not parse [::ffff:10.0.0.0] - not an IPv6 address"),
            ("zz::/8", "Could not parse [zz::]"),
        ] {
            assert_eq!(Subnet::parse(text), Err(reason.to_owned()));
        }
    }

    /// The expected results are from Kafka 4.4.0's `CidrUtils.isInRange`.
    #[test]
    fn contains_matches_kafka() {
        for (host, network, is_in) in [
            ("10.1.2.3", "10.0.0.0/8", true),
            ("11.1.2.3", "10.0.0.0/8", false),
            ("10.0.0.0", "10.0.0.0/8", true),
            ("10.255.255.255", "10.0.0.0/8", true),
            ("10.0.0.9", "10.0.0.7/24", true),
            ("10.0.0.1", "10.0.0.1/32", true),
            ("10.0.0.2", "10.0.0.1/32", false),
            ("1.2.3.4", "10.0.0.0/0", true),
            ("0.0.0.0", "0.0.0.0/0", false),
            ("0:0:0:0:0:0:0:1", "10.0.0.0/0", false),
            ("0:0:0:0:0:0:0:1", "::/0", true),
            ("0:0:0:0:0:0:0:0", "::/0", true),
            ("2001:db8:0:0:0:0:0:1", "2001:db8::/32", true),
            ("2001:db9:0:0:0:0:0:1", "2001:db8::/32", false),
            ("fe80:0:0:0:0:0:0:1%2", "fe80::/10", true),
            ("10.0.0.1", "::/0", false),
            ("klamm", "10.0.0.0/8", false),
        ] {
            assert_eq!(Subnet::parse(network).unwrap().contains(host), is_in, "{host} in {network}");
        }
    }
}
