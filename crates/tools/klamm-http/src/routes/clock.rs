//! Endpoints for the cluster's clock.

use std::time::Duration;

use klamm_diagnosis::report::views::Clock;
use klamm_scenario::syntax;
use klamm_server::Server;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::error::ApiError;
use crate::grammar;
use crate::route::{Route, get, post};

/// The length of a year, in seconds.
const YEAR: u64 = 365 * 24 * 3600;
/// The maximum cluster time. Time is counted in 64-bit nanoseconds, and deadlines must fit beyond
/// the current time.
const MAX_ELAPSED: Duration = Duration::from_secs(500 * YEAR);
/// The maximum clock scale. No machine can simulate a cluster faster than this.
const MAX_SCALE: f64 = 1e6;

pub(super) fn clock(server: &Server) -> Clock {
    let (elapsed, paused, scale) = (server.elapsed(), server.is_clock_paused(), server.clock_scale());
    server.inspect(|world| Clock::new(world, elapsed, paused, scale))
}

/// The duration to advance the clock by.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Advance {
    /// A duration with a unit, such as `10s` or `250ms`.
    #[schemars(regex(pattern = grammar::TIME))]
    by: String,
}

/// The speed of the cluster's clock.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Scale {
    /// The speed as a multiple of real time.
    #[schemars(extend("exclusiveMinimum" = 0, "maximum" = MAX_SCALE))]
    scale: f64,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(("GET", "/v1/clock"), "clock", "Returns the state of the cluster's clock.", |hosted, _| {
            Ok(clock(&hosted.server()))
        }),
        get(
            ("POST", "/v1/clock/pause"),
            "pauseClock",
            "Pauses the cluster's clock. Requests are still served.",
            |hosted, _| {
                hosted.running_server()?.pause_clock();
                Ok(clock(&hosted.server()))
            },
        ),
        get(("POST", "/v1/clock/resume"), "resumeClock", "Resumes the cluster's clock.", |hosted, _| {
            hosted.running_server()?.resume_clock();
            Ok(clock(&hosted.server()))
        }),
        post(
            ("POST", "/v1/clock/advance"),
            "advanceClock",
            "Advances the cluster's clock immediately. Every timer in that period fires at its \
             scheduled time.",
            None,
            |hosted, request, advance: Advance| {
                let by = syntax::time(advance.by.trim()).ok_or_else(|| {
                    ApiError::invalid(format!(
                        "invalid duration {:?}; expected a number with a unit, such as 10s or 250ms",
                        advance.by
                    ))
                })?;
                let server = hosted.running_server()?;
                if server.elapsed().saturating_add(by) > MAX_ELAPSED {
                    let years = MAX_ELAPSED.as_secs() / YEAR;
                    return Err(ApiError::invalid(format!(
                        "the clock cannot be advanced beyond {years} years"
                    )));
                }
                server.advance_clock_while(by, || !request.is_cancelled());
                Ok(clock(&hosted.server()))
            },
        ),
        post(
            ("POST", "/v1/clock/scale"),
            "scaleClock",
            "Runs the cluster's clock faster or slower than real time.",
            None,
            |hosted, _, Scale { scale }: Scale| {
                if !(scale > 0.0 && scale <= MAX_SCALE) {
                    let message =
                        format!("scale must be greater than 0 and at most {MAX_SCALE}, got {scale}");
                    return Err(ApiError::invalid(message));
                }
                hosted.running_server()?.scale_clock(scale);
                Ok(clock(&hosted.server()))
            },
        ),
    ]
}
