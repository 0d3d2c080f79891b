//! Decodes the keys and values that have a schema id.

use klamm_world::LogRecord;

use crate::Server;

impl Server {
    /// Adds the JSON of their keys and values to the records of a topic.
    #[cfg(feature = "schema-registry")]
    pub fn decode_records(&self, topic: &str, records: &mut [LogRecord]) {
        use klamm_schema_registry::framing::{KEY_SCHEMA_ID_HEADER, VALUE_SCHEMA_ID_HEADER};

        // The records of an internal topic can start with a zero byte by chance.
        let Some(hosted) = self.schema_registry().filter(|_| !klamm_common::is_internal_topic(topic)) else {
            return;
        };
        let (key_subject, value_subject) = (format!("{topic}-key"), format!("{topic}-value"));
        hosted.inspect(|registry| {
            for record in records.iter_mut().filter(|record| !record.control) {
                let decode = |bytes: Option<&[u8]>, header, subject| {
                    registry.decode_to_json(bytes?, record.header(header), Some(subject))
                };
                let key = decode(record.key.as_deref(), KEY_SCHEMA_ID_HEADER, &key_subject);
                let value = decode(record.value.as_deref(), VALUE_SCHEMA_ID_HEADER, &value_subject);
                if key.is_some() || value.is_some() {
                    record.decoded = Some(Box::new(klamm_types::state::DecodedRecord { key, value }));
                }
            }
        });
    }

    /// Does nothing, because no cluster can have a Schema Registry.
    #[cfg(not(feature = "schema-registry"))]
    pub const fn decode_records(&self, _: &str, _: &mut [LogRecord]) {}
}
