//! Finds the request at which a fault fired. The trace names only its connection and its API, and a
//! broker can handle several pipelined requests in one instant.

use klamm_wire::{ErrorCode, Response};
use klamm_world::FaultedRequest;
use klamm_world::Output;
use klamm_world::fault::RequestAction;

/// Returns `true` if a request ended in this instant without showing the fault's effect.
pub(super) fn ended_unaffected(fired: FaultedRequest, request: i32, outputs: &[Output]) -> bool {
    let key = (&fired.connection, &request);
    let is_throttle = matches!(fired.action, RequestAction::Throttle(_));
    for output in outputs {
        match output {
            Output::Response { connection, correlation_id, response, .. }
                if (connection, correlation_id) == key =>
            {
                let shows_error =
                    matches!(fired.action, RequestAction::Error(error) if has_error(response, error));
                return !is_throttle && !shows_error;
            }
            Output::NoResponse { connection, correlation_id } if (connection, correlation_id) == key => {
                return !is_throttle;
            }
            _ => {}
        }
    }
    false
}

/// Returns `true` if a response has this error.
fn has_error(response: &Response, error: ErrorCode) -> bool {
    let codes = match response {
        Response::Fetch(response) => {
            let mut codes = vec![response.error_code.code()];
            for topic in &response.topics {
                codes.extend(topic.partitions.iter().map(|partition| partition.error_code.code()));
            }
            codes
        }
        Response::Other(response) => response.error_codes(),
    };
    codes.contains(&error.code())
}
