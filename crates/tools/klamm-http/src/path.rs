//! Matches request paths to routes and extracts path parameters.

use hyper::StatusCode;

use crate::error::ApiError;
use crate::route::Route;

/// Returns the index of the route for a method and path, and the path parameters. If only the
/// method does not match, the error includes the allowed methods.
pub(crate) fn find(
    routes: &[Route],
    method: &str,
    path: &str,
) -> Result<(usize, Vec<String>), (ApiError, Option<String>)> {
    let mut allowed = Vec::new();
    for (index, route) in routes.iter().enumerate() {
        let Some(names) = path_params(route.path, path) else { continue };
        if route.method == method {
            return Ok((index, names));
        }
        allowed.push(route.method);
    }
    if allowed.is_empty() {
        let message = format!("unknown path {path}; GET /v1/openapi.json lists all endpoints");
        return Err((ApiError::not_found("NOT_FOUND", message), None));
    }
    let allowed = allowed.join(", ");
    let message = format!("method {method} is not allowed for {path}; use {allowed}");
    Err((ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "METHOD_NOT_ALLOWED", message), Some(allowed)))
}

/// Returns the values of a route's `{…}` parameters, or `None` if the path does not match the
/// route.
fn path_params(route: &str, path: &str) -> Option<Vec<String>> {
    let (mut route, mut path) = (route.split('/'), path.split('/'));
    let mut path_params = Vec::new();
    loop {
        match (route.next(), path.next()) {
            (None, None) => return Some(path_params),
            (Some(part), Some(given)) if part.starts_with('{') => path_params.push(percent_decode(given)?),
            (Some(part), Some(given)) if part == given => {}
            _ => return None,
        }
    }
}

/// Percent-decodes a path segment.
fn percent_decode(text: &str) -> Option<String> {
    percent_encoding::percent_decode_str(text).decode_utf8().ok().map(String::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_params_are_matched_and_percent_decoded() {
        let route = "/v1/topics/{topic}/partitions/{partition}";
        let found = path_params(route, "/v1/topics/a%20b%2Fc/partitions/0");
        assert_eq!(found, Some(vec!["a b/c".to_owned(), "0".to_owned()]));
        for other in ["/v1/topics/a", "/v1/topics/a/partitions/0/", "/v1/topics/%ff/partitions/0", "/"] {
            assert_eq!(path_params(route, other), None, "{other}");
        }
    }
}
