//! HTTP requests and responses as plain values, independent of any server library.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::encoding;
use crate::error::{Code, Error};
use crate::store::Change;

/// The default of both `schema.search.default.limit` and `schema.search.max.limit`.
const SCHEMA_SEARCH_LIMIT: usize = 1_000;

/// The maximum size of a request's body, in bytes. A larger one is rejected with status 413.
pub const MAX_REQUEST_BYTES: usize = 4 << 20;

/// The media types of requests and responses, in order of preference.
const MEDIA_TYPES: [&str; 3] =
    ["application/vnd.schemaregistry.v1+json", "application/vnd.schemaregistry+json", "application/json"];

/// A request to the REST API.
#[derive(Debug, Clone)]
pub struct Request<'a> {
    pub(crate) method: &'a str,
    target: &'a str,
    content_type: Option<&'a str>,
    accept: Vec<&'a str>,
    body: &'a [u8],
}

impl<'a> Request<'a> {
    /// Creates a request. `target` is the percent-encoded path and query, such as
    /// `/subjects?deleted=true`.
    pub fn new(method: &'a str, target: &'a str) -> Self {
        Self { method, target, content_type: None, accept: Vec::new(), body: &[] }
    }

    /// Adds a header. The registry uses `Content-Type` and `Accept`, and ignores the others.
    #[must_use]
    pub fn with_header(mut self, name: &str, value: &'a str) -> Self {
        if name.eq_ignore_ascii_case("content-type") {
            self.content_type = Some(value);
        } else if name.eq_ignore_ascii_case("accept") {
            self.accept.extend(value.split(',').map(media_type).filter(|range| !range.is_empty()));
        }
        self
    }

    /// Sets the body.
    #[must_use]
    pub fn with_body(mut self, body: &'a [u8]) -> Self {
        self.body = body;
        self
    }

    pub(crate) fn path(&self) -> &'a str {
        self.target.split_once('?').map_or(self.target, |(path, _)| path)
    }

    /// Returns the decoded segments of the path. Empty ones are ignored.
    pub(crate) fn segments(&self) -> Result<Vec<String>, Error> {
        let decode = |segment| match percent_encoding::percent_decode_str(segment).decode_utf8() {
            Ok(decoded) => Ok(decoded.into_owned()),
            Err(_) => Err(Code::BadRequest.error(format!("The path segment '{segment}' is not UTF-8"))),
        };
        self.path().split('/').filter(|segment| !segment.is_empty()).map(decode).collect()
    }

    pub(crate) fn query(&self) -> Query {
        let query = self.target.split_once('?').map_or("", |(_, query)| query);
        Query(form_urlencoded::parse(query.as_bytes()).into_owned().collect())
    }

    /// Returns the media type for the response.
    pub(crate) fn negotiate(&self) -> Result<&'static str, Error> {
        let accepts = |wanted: &str| self.accept.iter().any(|range| range.eq_ignore_ascii_case(wanted));
        let accepts_any = self.accept.is_empty()
            || accepts("application/*")
            || self.accept.iter().any(|range| range.starts_with('*'));
        let listed = MEDIA_TYPES.into_iter().find(|offered| accepts(offered));
        listed.or_else(|| accepts_any.then_some(MEDIA_TYPES[0])).ok_or_else(|| {
            let given = self.accept.join(", ");
            Code::NotAcceptable.error(format!("Cannot respond with '{given}'; accept {}", MEDIA_TYPES[0]))
        })
    }

    /// Parses the body, which must be a JSON object.
    pub(crate) fn json<T: DeserializeOwned>(&self) -> Result<T, Error> {
        if let Some(given) = self.content_type.map(media_type) {
            let mut supported = MEDIA_TYPES.into_iter().chain(["application/octet-stream"]);
            if !supported.any(|supported| given.eq_ignore_ascii_case(supported)) {
                return Err(Code::UnsupportedMediaType.error(format!(
                    "Unsupported content type '{given}'; use {} or application/json",
                    MEDIA_TYPES[0]
                )));
            }
        }
        let invalid = |reason: String| Code::BadRequest.error(format!("Invalid request body: {reason}"));
        match encoding::decode(self.body).map_err(invalid)?.trim_ascii() {
            "" | "null" => {
                Err(Code::UnprocessableContent.error("The request needs a JSON object as its body"))
            }
            body if body.starts_with('{') => {
                serde_json::from_str(body).map_err(|error| invalid(error.to_string()))
            }
            _ => Err(invalid("expected a JSON object".to_owned())),
        }
    }

    pub(crate) fn check_size(&self) -> Result<(), Error> {
        if self.body.len() > MAX_REQUEST_BYTES {
            let message = format!("The request body exceeds the limit of {MAX_REQUEST_BYTES} bytes");
            return Err(Code::ContentTooLarge.error(message));
        }
        Ok(())
    }
}

/// Returns a media type without its parameters.
fn media_type(value: &str) -> &str {
    value.split_once(';').map_or(value, |(media_type, _)| media_type).trim()
}

/// The decoded parameters of a query.
pub(crate) struct Query(Vec<(String, String)>);

impl Query {
    pub(crate) fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    pub(crate) fn get<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        self.all(name).next()
    }

    /// Returns whether a parameter is `true`, in any case: the Python client sends `True`.
    pub(crate) fn flag(&self, name: &str) -> bool {
        self.get(name).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    /// Returns the items that `offset` and `limit` select. A limit below 1 selects all.
    pub(crate) fn page<T>(&self, items: impl IntoIterator<Item = T>) -> Result<Vec<T>, Error> {
        self.page_up_to(usize::MAX, items)
    }

    /// Like [`Self::page`], for the lists to which Confluent's `schema.search.default.limit` and
    /// `schema.search.max.limit` apply.
    pub(crate) fn limited_page<T>(&self, items: impl IntoIterator<Item = T>) -> Result<Vec<T>, Error> {
        self.page_up_to(SCHEMA_SEARCH_LIMIT, items)
    }

    fn page_up_to<T>(&self, max: usize, items: impl IntoIterator<Item = T>) -> Result<Vec<T>, Error> {
        let count = |name| match self.get(name).map(|value| (value, value.parse::<i64>())) {
            None | Some(("", _)) => Ok(None),
            Some((_, Ok(number))) => Ok(usize::try_from(number).ok()),
            Some((value, Err(_))) => {
                Err(Code::BadRequest.error(format!("The {name} '{value}' is not an integer")))
            }
        };
        let (offset, limit) =
            (count("offset")?.unwrap_or(0), count("limit")?.filter(|limit| *limit > 0).unwrap_or(usize::MAX));
        Ok(items.into_iter().skip(offset).take(limit.min(max)).collect())
    }
}

/// The body of a successful response.
pub(crate) enum Reply {
    Json(Value),
    Text(String),
    NoContent,
}

impl Reply {
    pub(crate) fn json(value: impl Serialize) -> Self {
        Self::Json(json!(value))
    }
}

/// A response of the REST API.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Response {
    /// The HTTP status.
    pub status: u16,
    /// The value of the `Content-Type` header.
    pub content_type: &'static str,
    /// The body.
    pub body: String,
    /// What the request changed, in order. These changes have already been applied.
    pub changes: Vec<Change>,
}

impl Response {
    /// Returns an error in Confluent's format. The status is the first three digits of the code.
    pub fn error(error_code: u32, message: &str) -> Self {
        let status = if error_code < 1000 { error_code } else { error_code / 100 };
        Self {
            status: u16::try_from(status).unwrap_or(500),
            content_type: MEDIA_TYPES[0],
            body: json!({"error_code": error_code, "message": message}).to_string(),
            changes: Vec::new(),
        }
    }

    pub(crate) fn new(
        result: Result<Reply, Error>,
        content_type: Option<&'static str>,
        changes: Vec<Change>,
    ) -> Self {
        let content_type = content_type.unwrap_or(MEDIA_TYPES[0]);
        let (status, body) = match result {
            Ok(Reply::Json(value)) => (200, value.to_string()),
            Ok(Reply::Text(text)) => (200, text),
            Ok(Reply::NoContent) => (204, String::new()),
            Err(error) => {
                return Self { content_type, changes, ..Self::error(error.code(), &error.to_string()) };
            }
        };
        Self { status, content_type, body, changes }
    }
}
