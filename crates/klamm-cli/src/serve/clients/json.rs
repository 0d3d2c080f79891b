//! Generates JSON configuration for librdkafka-based clients, kafka-python and KafkaJS.

use klamm_server::ClientSettings;
use serde_json::{Value, json};

use super::ClientFiles;

/// Generates the configuration for `confluent_kafka.Producer(json.load(…))` and other clients that
/// use librdkafka's keys.
pub(super) fn librdkafka(client: &ClientSettings, bootstrap: &str) -> String {
    text(&json!(client.librdkafka(bootstrap)))
}

/// Generates the configuration for `kafka.KafkaProducer(**json.load(…))`.
pub(super) fn kafka_python(files: &ClientFiles<'_>, client: &ClientSettings, bootstrap: &str) -> String {
    let mut settings =
        json!({ "bootstrap_servers": servers(bootstrap), "security_protocol": client.protocol.name() });
    if client.protocol.has_sasl() {
        settings["sasl_mechanism"] = client.mechanism.into();
        settings["sasl_plain_username"] = client.user.name.clone().into();
        settings["sasl_plain_password"] = client.user.password.clone().into();
    }
    if client.certificates.is_some() {
        settings["ssl_cafile"] = files.ca_certificate().display().to_string().into();
        settings["ssl_certfile"] = files.path(".pem").display().to_string().into();
        settings["ssl_keyfile"] = files.path(".key").display().to_string().into();
    }
    text(&settings)
}

/// Generates the configuration for `new Kafka(JSON.parse(…))`.
pub(super) fn kafkajs(client: &ClientSettings, bootstrap: &str) -> String {
    let mut settings = json!({ "brokers": servers(bootstrap) });
    if client.protocol.has_sasl() {
        let (username, password) = (&client.user.name, &client.user.password);
        let mechanism = client.mechanism.to_lowercase();
        settings["sasl"] = json!({ "mechanism": mechanism, "username": username, "password": password });
    }
    if let Some(tls) = &client.certificates {
        settings["ssl"] = json!({ "ca": [tls.ca_certificate], "cert": tls.certificate, "key": tls.key });
    }
    text(&settings)
}

fn servers(bootstrap: &str) -> Vec<&str> {
    bootstrap.split(',').collect()
}

fn text(value: &Value) -> String {
    format!("{value:#}\n")
}
