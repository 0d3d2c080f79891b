//! Decides which of the stored topics, settings, ACLs and credentials the new cluster gets.

use anyhow::ensure;
use klamm_common::config::{STANDARD_AUTHORIZER, broker, broker_key, validate_dynamic_broker_configs};
use klamm_metadata::record::ConfigRecord;
use klamm_metadata::{ConfigResource, MetadataImage, MetadataRecord, snapshot};
use klamm_server::ServerSettings;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::KafkaVersion;

use super::ImportOptions;
use crate::{Notes, check_topic_config};

/// Returns the records that recreate the part of an image which the new cluster gets, without its
/// nodes and partitions.
pub(super) fn records(
    image: &MetadataImage,
    options: &ImportOptions,
    settings: &ServerSettings,
    release: KafkaVersion,
    notes: &mut Notes,
) -> anyhow::Result<Vec<MetadataRecord>> {
    let mut records: Vec<MetadataRecord> = Vec::new();
    let mut not_honoured: SortedSet<String> = SortedSet::new();
    let mut dropped: usize = 0;
    for record in snapshot::records(image) {
        if let Some(security) = Security::of(&record, settings) {
            if options.drops_security {
                dropped += 1;
                continue;
            } else if !security.is_honoured {
                not_honoured.insert(security.description);
            }
        }
        let is_kept = match &record {
            MetadataRecord::RegisterBroker(_)
            | MetadataRecord::RegisterController(_)
            | MetadataRecord::Partition(_) => false,
            MetadataRecord::Topic(topic) => options.selects(&topic.name),
            MetadataRecord::Config(config) => keeps_config(config, options, release, notes),
            _ => true,
        };
        if is_kept {
            records.push(record);
        }
    }
    ensure!(
        not_honoured.is_empty(),
        "the metadata has {}; to drop all ACLs, credentials and security settings, add --import-without-security",
        Vec::from_iter(not_honoured).join(", and ")
    );
    if dropped > 0 {
        notes.add(format!("dropped ACLs, credentials and security settings: {dropped}"));
    }
    Ok(records)
}

/// A stored security setting.
struct Security {
    /// Its kind, and what the cluster needs to honour it.
    description: String,
    is_honoured: bool,
}

impl Security {
    fn of(record: &MetadataRecord, settings: &ServerSettings) -> Option<Self> {
        let is_set = |key: &str| settings.config.get(key).is_some_and(|value| !value.trim().is_empty());
        let authorizer = broker::AUTHORIZER_CLASS_NAME.name();
        Some(match record {
            MetadataRecord::AccessControlEntry(_) => Self {
                description: format!("ACLs, which need --config {authorizer}={STANDARD_AUTHORIZER}"),
                is_honoured: is_set(authorizer),
            },
            MetadataRecord::UserScramCredential(_) => Self {
                description: "SCRAM credentials, which need a SASL listener, as with --secure sasl_plaintext --user admin:secret"
                    .to_owned(),
                is_honoured: settings.has_sasl_listener(),
            },
            MetadataRecord::DelegationToken(_) => Self {
                description: "delegation tokens, which need a SASL listener and delegation.token.secret.key"
                    .to_owned(),
                is_honoured: settings.has_sasl_listener() && is_set("delegation.token.secret.key"),
            },
            MetadataRecord::Config(config)
                if ["ssl.", "sasl.", "security", "principal"]
                    .iter()
                    .any(|part| config.name.contains(part)) =>
            {
                Self {
                    description: format!(
                        "the dynamic setting {}, which klamm cannot apply to its listeners",
                        config.name
                    ),
                    is_honoured: false,
                }
            }
            _ => return None,
        })
    }
}

fn keeps_config(
    config: &ConfigRecord,
    options: &ImportOptions,
    release: KafkaVersion,
    notes: &mut Notes,
) -> bool {
    let (key, value, owner) =
        (&*config.name, config.value.as_deref().unwrap_or_default(), &config.resource_name);
    if config.resource_type == ConfigResource::topic(owner.clone()).kind.code() {
        if !options.selects(owner) {
            return false;
        }
        if check_topic_config(release, key, value).is_err() {
            notes.list(
                &format!("klamm does not support {key}={value}, so it is dropped from these topics"),
                owner,
            );
            return false;
        }
    } else if config.resource_type == ConfigResource::broker_default().kind.code() {
        let describes_machine = key.contains("listener") || key.contains("log.dirs");
        let alone = SortedMap::from_iter([(key.to_owned(), value.to_owned())]);
        if describes_machine
            || broker_key(key).is_none()
            || validate_dynamic_broker_configs(release, &alone, !owner.is_empty()).is_err()
        {
            notes.list("these dynamic broker settings do not apply to klamm, and are dropped", key);
            return false;
        }
    }
    true
}
