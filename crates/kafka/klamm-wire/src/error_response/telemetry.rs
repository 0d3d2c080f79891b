//! Error responses for client telemetry requests (KIP-714).

use super::response_error::ResponseError;
use crate::Request;
use crate::messages::{GetTelemetrySubscriptionsResponse, PushTelemetryResponse, ResponseKind};

pub(super) fn build(request: &Request, error: &ResponseError) -> Option<ResponseKind> {
    Some(match request {
        Request::GetTelemetrySubscriptions(_) => {
            GetTelemetrySubscriptionsResponse::default().with_error_code(error.code).into()
        }
        Request::PushTelemetry(_) => PushTelemetryResponse::default().with_error_code(error.code).into(),
        _ => return None,
    })
}
