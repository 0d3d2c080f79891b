//! Extracts the subject and alternative names of an X.509 certificate.

use std::fmt::Write as _;
use std::net::{Ipv4Addr, Ipv6Addr};

use klamm_sorted::DynSort as _;
use rustls::pki_types::CertificateDer;
use x509_cert::Certificate;
use x509_cert::attr::AttributeTypeAndValue;
use x509_cert::der::{Decode, Encode, Tag, Tagged};
use x509_cert::ext::pkix::SubjectAltName;
use x509_cert::ext::pkix::name::GeneralName;

/// The attribute keywords defined by RFC 2253. Other attributes are written as OIDs.
const KEYWORDS: [(&str, &str); 9] = [
    ("2.5.4.3", "CN"),
    ("2.5.4.6", "C"),
    ("2.5.4.7", "L"),
    ("2.5.4.8", "ST"),
    ("2.5.4.10", "O"),
    ("2.5.4.11", "OU"),
    ("2.5.4.9", "STREET"),
    ("0.9.2342.19200300.100.1.25", "DC"),
    ("0.9.2342.19200300.100.1.1", "UID"),
];

/// The identity in a certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subject {
    /// The distinguished name as formatted by Java's `X500Principal.getName()`, such as
    /// `CN=alice,OU=Orders`.
    pub name: String,
    /// The last common name, if there is one.
    pub common_name: Option<String>,
    /// The subject alternative names, sorted, such as `DNS:localhost` and `IP:127.0.0.1`.
    pub alternative_names: Vec<String>,
}

impl Subject {
    /// Parses a certificate's subject.
    ///
    /// # Errors
    ///
    /// Returns an error if the certificate is malformed.
    pub fn parse(certificate: &CertificateDer<'_>) -> Result<Self, String> {
        let malformed = |error: x509_cert::der::Error| format!("malformed certificate: {error}");
        let certificate = Certificate::from_der(certificate).map_err(malformed)?;
        let certificate = certificate.tbs_certificate();
        let parts: Vec<_> = certificate.subject().iter_rdn().collect();
        let name = parts.iter().rev().map(|part| {
            let values: Vec<String> = part.iter().map(formatted).collect();
            values.join("+")
        });
        let name = name.collect::<Vec<_>>().join(",");
        let common_name = parts.iter().rev().flat_map(|part| part.iter());
        let common_name = common_name.filter(|value| keyword(value) == Some("CN")).find_map(text);
        let names = certificate.get_extension::<SubjectAltName>().map_err(malformed)?;
        let names = names.map_or_else(Vec::new, |(_, names)| names.0);
        let mut alternative_names: Vec<String> = names.iter().map(format_alternative_name).collect();
        alternative_names.dyn_sort();
        Ok(Self { name, common_name, alternative_names })
    }
}

fn keyword(value: &AttributeTypeAndValue) -> Option<&'static str> {
    let oid = value.oid.to_string();
    KEYWORDS.iter().find(|(number, _)| *number == oid).map(|(_, keyword)| *keyword)
}

fn text(value: &AttributeTypeAndValue) -> Option<String> {
    let bytes = value.value.value();
    match value.value.tag() {
        Tag::Utf8String | Tag::PrintableString | Tag::Ia5String | Tag::TeletexString => {
            Some(String::from_utf8_lossy(bytes).into_owned())
        }
        Tag::BmpString => {
            let units = bytes.as_chunks::<2>().0.iter().map(|pair| u16::from_be_bytes(*pair));
            Some(char::decode_utf16(units).map(|unit| unit.unwrap_or(char::REPLACEMENT_CHARACTER)).collect())
        }
        _ => None,
    }
}

/// Formats one attribute like `sun.security.x509.AVA.toRFC2253String`.
fn formatted(value: &AttributeTypeAndValue) -> String {
    let (Some(keyword), Some(text)) = (keyword(value), text(value)) else {
        let name = keyword(value).map_or_else(|| value.oid.to_string(), str::to_owned);
        return format!("{name}=#{}", hex(&value.value.to_der().unwrap_or_default()));
    };
    let start = text.len() - text.trim_start_matches([' ', '\r']).len();
    let end = text.trim_end_matches([' ', '\r']).len();
    let mut formatted = format!("{keyword}=");
    for (at, letter) in text.char_indices() {
        match letter {
            '\0' => formatted.push_str("\\00"),
            ',' | '=' | '+' | '<' | '>' | '#' | ';' | '"' | '\\' => formatted.extend(['\\', letter]),
            _ if at < start || at >= end => formatted.extend(['\\', letter]),
            _ => formatted.push(letter),
        }
    }
    formatted
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut hex, byte| {
        let _ = write!(hex, "{byte:02x}");
        hex
    })
}

fn format_alternative_name(name: &GeneralName) -> String {
    match name {
        GeneralName::DnsName(name) => format!("DNS:{name}"),
        GeneralName::Rfc822Name(name) => format!("email:{name}"),
        GeneralName::UniformResourceIdentifier(name) => format!("URI:{name}"),
        GeneralName::IpAddress(bytes) => match *bytes.as_bytes() {
            [a, b, c, d] => format!("IP:{}", Ipv4Addr::new(a, b, c, d)),
            ref long => <[u8; 16]>::try_from(long)
                .map_or_else(|_| "IP:?".to_owned(), |long| format!("IP:{}", Ipv6Addr::from(long))),
        },
        other => format!("other:{}", hex(&other.to_der().unwrap_or_default())),
    }
}
