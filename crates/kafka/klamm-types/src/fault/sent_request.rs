//! The requests that clients have sent, with the faults that fired at them.

/// A request that a client sent.
#[derive(Debug, Clone, PartialEq)]
pub struct SentRequest {
    /// The cluster time at which the request arrived, in milliseconds.
    pub at_ms: f64,
    /// The `client.id`.
    pub client: String,
    /// The id of the broker that received the request.
    pub broker: i32,
    /// The name of the API, such as `Produce`.
    pub api: String,
    /// The API version.
    pub version: i16,
    /// The topics that the request is about.
    pub topics: Vec<String>,
    /// The partitions, such as `orders-0`. An incremental fetch has all of its session.
    pub partitions: Vec<String>,
    /// A description of the request's contents, such as its offsets and its group.
    pub summary: String,
    /// `pending`, `responded`, `damaged`, `no-response`, `closed-by-broker` or `closed-by-client`.
    pub outcome: String,
    /// The names of the error codes in the response.
    pub errors: Vec<String>,
    /// The faults that fired at the request.
    pub faults: Vec<AppliedFault>,
}

/// A fault that fired at a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AppliedFault {
    /// The fault's id.
    pub id: u32,
    /// What the fault did, such as `dropped the request`.
    pub effect: String,
}
