//! Error responses for client telemetry requests (KIP-714).

use super::refusal::Refusal;
use crate::Request;
use crate::messages::{GetTelemetrySubscriptionsResponse, PushTelemetryResponse, ResponseKind};

pub(super) fn answer(request: &Request, refusal: &Refusal) -> Option<ResponseKind> {
    Some(match request {
        Request::GetTelemetrySubscriptions(_) => {
            GetTelemetrySubscriptionsResponse::default().with_error_code(refusal.code).into()
        }
        Request::PushTelemetry(_) => PushTelemetryResponse::default().with_error_code(refusal.code).into(),
        _ => return None,
    })
}
