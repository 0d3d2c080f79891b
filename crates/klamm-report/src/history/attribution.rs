//! Finds the request at which a fault fired. The trace names only its connection and its API, and a
//! broker can handle several pipelined requests in one instant.

use klamm_wire::Response;
use klamm_world::Output;
use klamm_world::fault::FiredRequest;

use super::fields::{error_codes, error_name};

/// Returns `true` if a request ended in this instant without showing the fault's effect.
pub(super) fn ended_unaffected(fired: &FiredRequest<'_>, request: i32, outputs: &[Output]) -> bool {
    let (key, effect) = ((&fired.connection, &request), &fired.effect);
    for output in outputs {
        match output {
            Output::Response { connection, correlation_id, response, .. }
                if (connection, correlation_id) == key =>
            {
                return !effect.starts_with("throttled") && !has_error_of(response, effect);
            }
            Output::NoResponse { connection, correlation_id } if (connection, correlation_id) == key => {
                return !effect.starts_with("throttled");
            }
            _ => {}
        }
    }
    false
}

/// Returns `true` if a response has an error that `effect` names.
fn has_error_of(response: &Response, effect: &str) -> bool {
    let codes = match response {
        Response::Fetch(response) => {
            let mut codes = vec![response.error_code.code()];
            for topic in &response.topics {
                codes.extend(topic.partitions.iter().map(|partition| partition.error_code.code()));
            }
            codes
        }
        Response::Other(response) => error_codes(response),
    };
    codes.into_iter().filter_map(error_name).any(|name| effect.contains(&name))
}
