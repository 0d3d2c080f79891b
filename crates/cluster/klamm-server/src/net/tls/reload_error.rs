//! The error for a dynamic keystore update that failed validation.

use klamm_wire::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use klamm_wire::messages::{ResponseKind, alter_configs_response};
use klamm_wire::{ErrorCode, Response, StrBytes};

use super::keyring::BROKER_RESOURCE;

/// A failed keystore update, to be reported in the response to its request.
#[derive(Debug)]
pub(crate) struct ReloadError {
    pub(super) correlation_id: i32,
    pub(super) broker: StrBytes,
    /// The index of the resource in the request.
    pub(super) index: usize,
    pub(super) reason: String,
}

impl ReloadError {
    /// Adds this error to `response` if that belongs to the request, and returns whether it does.
    /// An error reported by the cluster itself takes precedence.
    pub(crate) fn apply_to(&self, correlation_id: i32, response: &mut Response) -> bool {
        let Response::Other(kind) = response else { return false };
        if correlation_id != self.correlation_id {
            return false;
        }
        let code = ErrorCode::InvalidRequest.code();
        // Kafka's message, which has the exception in place of the value.
        let message = Some(StrBytes::from(format!(
            "Invalid value org.apache.kafka.common.config.ConfigException: Validation of dynamic config update of \
             SSLFactory failed: {} for configuration Invalid dynamic configuration",
            self.reason
        )));
        match &mut **kind {
            ResponseKind::IncrementalAlterConfigs(altered) => {
                let is_this_broker = |resource: &&mut AlterConfigsResourceResponse| {
                    resource.resource_type == BROKER_RESOURCE
                        && resource.resource_name == self.broker
                        && resource.error_code == 0
                };
                for resource in altered.responses.iter_mut().filter(is_this_broker) {
                    resource.error_code = code;
                    resource.error_message.clone_from(&message);
                }
            }
            // The resource was removed from the request, because an empty one would have cleared
            // the broker's current keys.
            ResponseKind::AlterConfigs(altered) => {
                let rejected = alter_configs_response::AlterConfigsResourceResponse::default()
                    .with_resource_type(BROKER_RESOURCE)
                    .with_resource_name(self.broker.clone())
                    .with_error_code(code)
                    .with_error_message(message);
                altered.responses.insert(self.index.min(altered.responses.len()), rejected);
            }
            _ => return false,
        }
        true
    }
}
