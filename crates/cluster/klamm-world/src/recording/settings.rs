//! Encoding and decoding of a world's settings.

use klamm_common::{LegacyBehaviors, WallTime};
use klamm_sorted::SortedMap;
use klamm_wire::release::UnknownRelease;

use super::codec::{Decoded, Decoder, Encoder, invalid};
use crate::settings::{BrokerSpec, WorldSettings};

impl Encoder {
    pub(super) fn settings(&mut self, settings: &WorldSettings) {
        let WorldSettings {
            seed,
            cluster_id,
            brokers,
            controllers,
            combined,
            controller_addresses,
            listeners,
            own_certificates,
            config,
            kafka_version,
            legacy_behaviors,
            link,
            wall_epoch,
            load_times,
            trace_capacity,
            client_history,
            deferred_flush,
            step_budget,
            ignores_keys_of_0_6,
        } = settings;
        self.varint(*seed);
        self.optional(cluster_id.as_deref());
        self.varint(brokers.len() as u64);
        for BrokerSpec { node, host, port, rack } in brokers {
            self.node(*node);
            self.bytes(host.as_bytes());
            self.varint((*port).into());
            self.optional(rack.as_deref());
        }
        self.varint(controllers.len() as u64);
        for controller in controllers {
            self.node(*controller);
        }
        self.varint(config.len() as u64);
        for (key, value) in config {
            self.bytes(key.as_bytes());
            self.bytes(value.as_bytes());
        }
        // Encoded by name, because the discriminants change when a release or a switch is added.
        self.bytes(kafka_version.name().as_bytes());
        self.varint(legacy_behaviors.old().count() as u64);
        for (behavior, on) in legacy_behaviors.old() {
            self.bytes(format!("{behavior}={on}").as_bytes());
        }
        self.link(*link);
        self.signed(wall_epoch.0);
        self.varint(*trace_capacity as u64);
        self.varint(*client_history as u64);
        self.varint((*deferred_flush).into());
        self.varint(*step_budget);
        // Entries written by earlier releases end here, or after one of the following fields.
        self.varint(controller_addresses.len() as u64);
        for (controller, address) in controller_addresses {
            self.node(*controller);
            self.address(address);
        }
        self.varint(listeners.len() as u64);
        for (broker, advertised) in listeners {
            self.node(*broker);
            self.bytes(advertised.as_bytes());
        }
        self.varint((*own_certificates).into());
        self.varint(combined.controllers.len() as u64);
        for (broker, controller) in &combined.controllers {
            self.node(*broker);
            self.node(*controller);
        }
        self.varint((*ignores_keys_of_0_6).into());
        self.varint(load_times.len() as u64);
        for (topic, loaded_at_ms) in load_times {
            self.bytes(topic.as_bytes());
            self.signed(*loaded_at_ms);
        }
    }
}

impl Decoder {
    pub(super) fn settings(&mut self) -> Decoded<WorldSettings> {
        let mut settings = WorldSettings {
            seed: self.varint()?,
            cluster_id: self.optional()?,
            brokers: self.list(|decoder| {
                Ok(BrokerSpec {
                    node: decoder.node()?,
                    host: decoder.text()?,
                    port: decoder.port()?,
                    rack: decoder.optional()?,
                })
            })?,
            controllers: self.list(Self::node)?,
            combined: crate::CombinedNodes::default(),
            controller_addresses: SortedMap::new(),
            listeners: SortedMap::new(),
            own_certificates: false,
            config: self
                .list(|decoder| Ok((decoder.text()?.to_string(), decoder.text()?.to_string())))?
                .into_iter()
                .collect::<SortedMap<_, _>>(),
            kafka_version: self
                .text()?
                .parse()
                .or_else(|error: UnknownRelease| invalid(error.to_string()))?,
            legacy_behaviors: self.legacy_behaviors()?,
            link: self.link()?,
            wall_epoch: WallTime(self.signed()?),
            load_times: SortedMap::new(),
            trace_capacity: usize::try_from(self.varint()?)
                .or_else(|_| invalid("trace capacity is out of range"))?,
            client_history: usize::try_from(self.varint()?)
                .or_else(|_| invalid("client history capacity is out of range"))?,
            deferred_flush: self.varint()? != 0,
            step_budget: self.varint()?,
            ignores_keys_of_0_6: true,
        };
        if !self.entry.is_empty() {
            let address = |decoder: &mut Self| Ok((decoder.node()?, decoder.address()?));
            settings.controller_addresses = self.list(address)?.into_iter().collect();
        }
        if !self.entry.is_empty() {
            let advertised = |decoder: &mut Self| Ok((decoder.node()?, decoder.text()?));
            settings.listeners = self.list(advertised)?.into_iter().collect();
        }
        settings.own_certificates = !self.entry.is_empty() && self.varint()? != 0;
        if !self.entry.is_empty() {
            let roles = |decoder: &mut Self| Ok((decoder.node()?, decoder.node()?));
            settings.combined.controllers = self.list(roles)?.into_iter().collect();
        }
        if !self.entry.is_empty() {
            settings.ignores_keys_of_0_6 = self.varint()? != 0;
        }
        if !self.entry.is_empty() {
            let load_time = |decoder: &mut Self| Ok((decoder.text()?.to_string(), decoder.signed()?));
            settings.load_times = self.list(load_time)?.into_iter().collect();
        }
        Ok(settings)
    }

    fn legacy_behaviors(&mut self) -> Decoded<LegacyBehaviors> {
        let mut legacy_behaviors = LegacyBehaviors::NEWEST;
        for text in self.list(Self::text)? {
            legacy_behaviors.set(&text).or_else(|error| invalid(error.to_string()))?;
        }
        Ok(legacy_behaviors)
    }
}
