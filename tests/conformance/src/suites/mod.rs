//! The conformance suites, one per file.

mod acls;
mod api_versions;
mod authorization;
mod client_metrics;
mod cluster;
mod config_resources;
mod configs;
mod consumer_groups;
mod controllers;
mod cordons;
mod create_partitions;
mod create_topics;
mod delegation_tokens;
mod delete_records;
mod delete_topics;
mod elect_leaders;
mod extremes;
mod fetch;
mod fetch_deleted;
mod fetch_limits;
mod fetch_sessions;
mod fetch_slots;
mod find_coordinator;
mod groups;
mod list_offsets;
mod metadata;
mod oauthbearer;
mod offsets;
mod produce;
mod produce_limits;
mod producers;
mod quorum;
mod quotas;
mod reassignments;
mod records;
pub(crate) mod requests;
mod security;
mod share_dead_letters;
mod share_groups;
mod share_limits;
mod share_member;
mod share_records;
mod share_renewals;
mod streams_groups;
mod strict;
mod transaction_lists;
mod transaction_markers;
mod transaction_offsets;
mod transactional;
mod transactions;

use crate::Session;

/// A sequence of requests that tests one feature.
#[derive(Debug, Clone, Copy)]
pub struct Suite {
    /// The name of the suite and of its golden file.
    pub name: &'static str,
    /// Server properties in addition to [`crate::PROPERTIES`].
    pub properties: &'static [(&'static str, &'static str)],
    pub(crate) run: fn(&mut Session) -> anyhow::Result<()>,
}

impl Suite {
    /// Returns the initial user name and password, if the client listener requires SASL.
    pub fn user(&self) -> Option<(&'static str, &'static str)> {
        let requires_sasl = |(key, value): &(&str, &str)| {
            *key == "listener.security.protocol.map" && value.contains("PLAINTEXT:SASL_PLAINTEXT")
        };
        self.properties.iter().any(requires_sasl).then_some(("node", "node"))
    }
}

const fn plain(name: &'static str, run: fn(&mut Session) -> anyhow::Result<()>) -> Suite {
    Suite { name, properties: &[], run }
}

/// All suites. Each uses its own topics and groups, so that they can share a cluster.
pub const SUITES: &[Suite] = &[
    plain("api_versions", api_versions::run),
    plain("cluster", cluster::run),
    plain("metadata", metadata::run),
    plain("create_topics", create_topics::run),
    plain("delete_topics", delete_topics::run),
    plain("create_partitions", create_partitions::run),
    plain("elect_leaders", elect_leaders::run),
    plain("reassignments", reassignments::run),
    plain("configs", configs::run),
    plain("config_resources", config_resources::run),
    plain("cordons", cordons::run),
    plain("produce", produce::run),
    plain("producers", producers::run),
    plain("fetch", fetch::run),
    plain("fetch_sessions", fetch_sessions::run),
    plain("fetch_limits", fetch_limits::run),
    plain("fetch_deleted", fetch_deleted::run),
    plain("produce_limits", produce_limits::run),
    plain("list_offsets", list_offsets::run),
    plain("delete_records", delete_records::run),
    plain("find_coordinator", find_coordinator::run),
    plain("groups", groups::run),
    plain("offsets", offsets::run),
    plain("consumer_groups", consumer_groups::run),
    plain("extremes", extremes::run),
    plain("quorum", quorum::run),
    plain("controllers", controllers::run),
    plain("quotas", quotas::run),
    plain("client_metrics", client_metrics::run),
    plain("security", security::run),
    plain("transactions", transactions::run),
    plain("transaction_offsets", transaction_offsets::run),
    plain("transaction_markers", transaction_markers::run),
    plain("transaction_lists", transaction_lists::run),
    Suite { name: "share_groups", properties: share_groups::PROPERTIES, run: share_groups::run },
    Suite { name: "share_records", properties: share_groups::PROPERTIES, run: share_records::run },
    Suite { name: "share_renewals", properties: share_groups::PROPERTIES, run: share_renewals::run },
    Suite { name: "share_limits", properties: share_groups::PROPERTIES, run: share_limits::run },
    Suite { name: "share_dead_letters", properties: share_groups::PROPERTIES, run: share_dead_letters::run },
    Suite { name: "streams_groups", properties: streams_groups::PROPERTIES, run: streams_groups::run },
    Suite { name: "fetch_slots", properties: fetch_slots::PROPERTIES, run: fetch_slots::run },
    Suite { name: "acls", properties: acls::PROPERTIES, run: acls::run },
    Suite { name: "rights", properties: authorization::PROPERTIES, run: authorization::run },
    Suite { name: "oauthbearer", properties: oauthbearer::PROPERTIES, run: oauthbearer::run },
    Suite {
        name: "delegation_tokens",
        properties: delegation_tokens::PROPERTIES,
        run: delegation_tokens::run,
    },
    Suite { name: "strict", properties: strict::PROPERTIES, run: strict::run },
];
