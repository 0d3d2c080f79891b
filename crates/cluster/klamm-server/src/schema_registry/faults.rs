//! Applies the world's faults to requests to the registry.

use hyper::StatusCode;
use klamm_schema_registry::Response;
use klamm_world::fault::{SchemaRegistryAction, SchemaRegistryRequest};
use klamm_world::{Input, SchemaRegistryInput};

use crate::driver::Driver;

/// The result of the faults for one request.
pub(super) enum Verdict {
    Handle,
    Respond(Response),
    Disconnect,
}

/// Reports a request to the explorer and the world, and waits if a fault delays it.
pub(super) async fn apply(driver: &Driver, request: SchemaRegistryRequest, from_service: bool) -> Verdict {
    // The time is read under the same lock, because a test may advance it once the fault has fired.
    let (action, now) = driver.with("schemas", |state| {
        state.explored_registry_request(&request, from_service);
        if state.world.has_schema_registry_faults() {
            state.input(Input::SchemaRegistry(SchemaRegistryInput::Request(request)));
            state.flush_explored_recording();
        }
        (state.world.take_schema_registry_action(), state.clock.now())
    });
    match action {
        None => Verdict::Handle,
        Some(SchemaRegistryAction::Delay(by)) => {
            driver.sleep_until(now + by).await;
            Verdict::Handle
        }
        Some(SchemaRegistryAction::Status(status)) => {
            let reason = StatusCode::from_u16(status).ok().and_then(|status| status.canonical_reason());
            let message = format!("{} (injected by klamm)", reason.unwrap_or("Error"));
            Verdict::Respond(Response::error(u32::from(status) * 100 + 1, &message))
        }
        Some(_) => Verdict::Disconnect,
    }
}
