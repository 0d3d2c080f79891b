//! Encoding and decoding of the simulated clients that a command adds.

use klamm_sim_client::ClientSpec;

use super::codec::{Decoded, Decoder, Encoder, invalid};
use super::value::Value;

impl Encoder {
    pub(super) fn client(&mut self, spec: &ClientSpec) {
        match spec {
            ClientSpec::Producer(spec) => {
                self.varint(0);
                spec.put(self);
            }
            ClientSpec::Consumer(spec) => {
                self.varint(1);
                spec.put(self);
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
            ClientSpec::Watcher(spec) => {
                self.varint(5);
                spec.put(self);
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
            0 => ClientSpec::Producer(Value::take(self)?),
            1 => ClientSpec::Consumer(Value::take(self)?),
            2 => ClientSpec::ScriptedProducer(Value::take(self)?),
            3 => ClientSpec::Admin(Value::take(self)?),
            4 => ClientSpec::ScriptedConsumer(Value::take(self)?),
            5 => ClientSpec::Watcher(Value::take(self)?),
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
