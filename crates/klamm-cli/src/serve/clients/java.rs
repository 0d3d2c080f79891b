//! Generates `client.properties` for Java clients.

use klamm_common::config::client_jaas_config;
use klamm_server::ClientSettings;

use super::{ClientFiles, STORE_PASSWORD};

const SCRAM: &str = "org.apache.kafka.common.security.scram.ScramLoginModule";

pub(super) fn properties(files: &ClientFiles<'_>, client: &ClientSettings, bootstrap: &str) -> String {
    let mut properties = vec![
        ("bootstrap.servers", bootstrap.to_owned()),
        ("security.protocol", client.protocol.name().to_owned()),
    ];
    if client.protocol.has_sasl() {
        let mut jaas_config = client_jaas_config(&client.user.name, &client.user.password);
        if client.mechanism != "PLAIN"
            && let Some((_, options)) = jaas_config.split_once(' ')
        {
            jaas_config = format!("{SCRAM} {options}");
        }
        properties
            .extend([("sasl.mechanism", client.mechanism.to_owned()), ("sasl.jaas.config", jaas_config)]);
    }
    if client.certificates.is_some() {
        let path = |path: std::path::PathBuf| path.display().to_string();
        properties.extend([
            ("ssl.truststore.type", "PKCS12".to_owned()),
            ("ssl.truststore.location", path(files.trust_store())),
            ("ssl.truststore.password", STORE_PASSWORD.to_owned()),
            ("ssl.keystore.type", "PKCS12".to_owned()),
            ("ssl.keystore.location", path(files.path(".p12"))),
            ("ssl.keystore.password", STORE_PASSWORD.to_owned()),
        ]);
    }
    properties.iter().map(|(key, value)| format!("{key}={}\n", escaped(value))).collect()
}

/// Escapes a value for `java.util.Properties`, which reads streams as Latin-1.
fn escaped(value: &str) -> String {
    let mut text = String::new();
    for (i, c) in value.chars().enumerate() {
        match c {
            '\\' => text.push_str("\\\\"),
            '\n' => text.push_str("\\n"),
            '\r' => text.push_str("\\r"),
            '\t' => text.push_str("\\t"),
            // An unescaped leading space would be dropped.
            ' ' if i == 0 => text.push_str("\\ "),
            ' '..='~' => text.push(c),
            _ => {
                let units = c
                    .encode_utf16(&mut [0; 2])
                    .iter()
                    .map(|unit| format!("\\u{unit:04x}"))
                    .collect::<String>();
                text.push_str(&units);
            }
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn property_values_are_escaped() {
        assert_eq!(escaped(" a=b: c\\d\n"), "\\ a=b: c\\\\d\\n");
        assert_eq!(escaped("ü𝄞"), "\\u00fc\\ud834\\udd1e");
        let read =
            klamm_common::config::read_properties(format!("k={}", escaped(" ü𝄞\\\t#")).as_bytes()).unwrap();
        assert_eq!(read[0].value, " ü𝄞\\\t#");
    }
}
