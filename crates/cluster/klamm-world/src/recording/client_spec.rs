//! Encoding and decoding of the simulated clients that a command adds.

use std::time::Duration;

use klamm_sim_client::{ClientSpec, ConsumerSpec, ProducerSpec, WatcherSpec};

use super::codec::{Decoded, Decoder, Encoder, invalid};
use super::value::Value;

impl Encoder {
    pub(super) fn client(&mut self, spec: &ClientSpec) {
        match spec {
            ClientSpec::Producer(spec) => {
                let ProducerSpec { topic, acks, idempotent, records, batch, interval, in_flight } = spec;
                self.varint(0);
                self.bytes(topic.as_bytes());
                self.signed((*acks).into());
                self.varint((*idempotent).into());
                self.varint(*records);
                self.varint((*batch).into());
                self.varint(u64::try_from(interval.as_nanos()).unwrap_or(u64::MAX));
                self.varint(*in_flight as u64);
            }
            ClientSpec::Consumer(ConsumerSpec { topic, max_wait_ms, read_committed }) => {
                self.varint(1);
                self.bytes(topic.as_bytes());
                self.signed((*max_wait_ms).into());
                self.varint((*read_committed).into());
            }
            ClientSpec::ScriptedProducer(spec) => {
                self.varint(2);
                spec.put(self);
            }
            ClientSpec::Admin(spec) => {
                self.varint(3);
                spec.put(self);
            }
            ClientSpec::ScriptedConsumer(spec) => {
                self.varint(4);
                spec.put(self);
            }
            ClientSpec::Watcher(WatcherSpec { topic, interval }) => {
                self.varint(5);
                self.bytes(topic.as_bytes());
                self.varint(u64::try_from(interval.as_nanos()).unwrap_or(u64::MAX));
            }
            ClientSpec::Transactional(spec) => {
                self.varint(6);
                spec.put(self);
            }
        }
        if let Some(sasl) = spec.settings().and_then(|settings| settings.login.as_ref()) {
            sasl.put(self);
        }
    }
}

impl Decoder {
    pub(super) fn client(&mut self) -> Decoded<ClientSpec> {
        let mut spec = match self.varint()? {
            0 => ClientSpec::Producer(ProducerSpec {
                topic: self.text()?,
                acks: self.signed()?,
                idempotent: self.varint()? != 0,
                records: self.varint()?,
                batch: self.number()?,
                interval: Duration::from_nanos(self.varint()?),
                in_flight: self.number()?,
            }),
            1 => ClientSpec::Consumer(ConsumerSpec {
                topic: self.text()?,
                max_wait_ms: self.signed()?,
                read_committed: self.varint()? != 0,
            }),
            2 => ClientSpec::ScriptedProducer(Value::take(self)?),
            3 => ClientSpec::Admin(Value::take(self)?),
            4 => ClientSpec::ScriptedConsumer(Value::take(self)?),
            5 => ClientSpec::Watcher(WatcherSpec {
                topic: self.text()?,
                interval: Duration::from_nanos(self.varint()?),
            }),
            6 => ClientSpec::Transactional(Value::take(self)?),
            other => return invalid(format!("unknown client tag {other}")),
        };
        if !self.entry.is_empty()
            && let Some(settings) = spec.settings_mut()
        {
            settings.login = Some(Value::take(self)?);
        }
        Ok(spec)
    }
}
