//! DescribeCluster (key 60): the validation shared by brokers and controllers
//! (`AuthHelper.computeDescribeClusterResponse`).

use klamm_common::{Ctx, Rejection, ReplyTo};
use klamm_wire::ErrorCode;
use klamm_wire::messages::{DescribeClusterRequest, DescribeClusterResponse};

/// All cluster operations, as an `AclOperation` bit field. These are the authorized operations when
/// nothing is restricted.
pub const CLUSTER_OPERATIONS: i32 = 0b1_1111_1010_0000;

/// The type of node that a request asks for, or is sent to (`EndpointType`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EndpointType {
    Broker = 1,
    Controller = 2,
}

impl EndpointType {
    const fn name(self) -> &'static str {
        match self {
            Self::Broker => "BROKER",
            Self::Controller => "CONTROLLER",
        }
    }
}

/// Builds the response of a node of type `local`, without the node list.
///
/// # Errors
///
/// Returns an error if `request` is for another endpoint type.
pub fn base_response(
    local: EndpointType,
    version: i16,
    request: &DescribeClusterRequest,
) -> Result<DescribeClusterResponse, Rejection> {
    let requested = match request.endpoint_type {
        _ if version == 0 => EndpointType::Broker,
        1 => EndpointType::Broker,
        2 => EndpointType::Controller,
        other => {
            let message = format!("Unsupported endpoint type {other}");
            return Err(Rejection::from_message(ErrorCode::UnsupportedEndpointType, message));
        }
    };
    if requested != local {
        // Version 0 does not support MISMATCHED_ENDPOINT_TYPE.
        let error = if version == 0 { ErrorCode::InvalidRequest } else { ErrorCode::MismatchedEndpointType };
        let (local, requested) = (local.name(), requested.name());
        let message = format!(
            "The request was sent to an endpoint of type {local}, but we wanted an endpoint of type {requested}"
        );
        return Err(Rejection::from_message(error, message));
    }
    let mut response = DescribeClusterResponse::default().with_endpoint_type(local as i8);
    if request.include_cluster_authorized_operations {
        response.cluster_authorized_operations = CLUSTER_OPERATIONS;
    }
    Ok(response)
}

/// Builds the response to a request that is rejected.
pub fn rejected_response(
    ctx: &mut Ctx<'_>,
    request: ReplyTo,
    rejection: &Rejection,
) -> DescribeClusterResponse {
    DescribeClusterResponse::default()
        .with_error_code(ctx.reject(request, rejection).code())
        .with_error_message(rejection.message())
}
