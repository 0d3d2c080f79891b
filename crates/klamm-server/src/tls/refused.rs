//! The error for a dynamic keystore update that failed validation.

use klamm_wire::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use klamm_wire::messages::{ResponseKind, alter_configs_response};
use klamm_wire::{ErrorCode, Response, StrBytes};

use super::keyring::BROKER;

/// A failed keystore update, to be reported in the response to its request.
#[derive(Debug)]
pub(crate) struct Refused {
    pub(super) correlation_id: i32,
    pub(super) broker: StrBytes,
    /// The index of the resource in the request.
    pub(super) at: usize,
    pub(super) why: String,
}

impl Refused {
    /// Adds this error to `response` if that belongs to the request, and returns whether it does.
    /// An error reported by the cluster itself takes precedence.
    pub(crate) fn put_into(&self, correlation_id: i32, response: &mut Response) -> bool {
        let Response::Other(kind) = response else { return false };
        if correlation_id != self.correlation_id {
            return false;
        }
        let code = ErrorCode::InvalidRequest.code();
        // Kafka's message, which has the exception in place of the value.
        let message = Some(StrBytes::from(format!(
            "Invalid value org.apache.kafka.common.config.ConfigException: Validation of dynamic config update of \
             SSLFactory failed: {} for configuration Invalid dynamic configuration",
            self.why
        )));
        match &mut **kind {
            ResponseKind::IncrementalAlterConfigs(answer) => {
                let its = |resource: &&mut AlterConfigsResourceResponse| {
                    resource.resource_type == BROKER
                        && resource.resource_name == self.broker
                        && resource.error_code == 0
                };
                for resource in answer.responses.iter_mut().filter(its) {
                    resource.error_code = code;
                    resource.error_message.clone_from(&message);
                }
            }
            // The resource was removed from the request, because an empty one would have cleared
            // the broker's current keys.
            ResponseKind::AlterConfigs(answer) => {
                let refused = alter_configs_response::AlterConfigsResourceResponse::default()
                    .with_resource_type(BROKER)
                    .with_resource_name(self.broker.clone())
                    .with_error_code(code)
                    .with_error_message(message);
                answer.responses.insert(self.at.min(answer.responses.len()), refused);
            }
            _ => return false,
        }
        true
    }
}
