//! One page of a long list.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::error::ApiError;

/// The number of items in a page, unless the request has a `limit`.
const DEFAULT_LIMIT: usize = 50;
/// The maximum number of items in a page.
pub(crate) const MAX_LIMIT: usize = 1_000;

/// A part of a list.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "{T}Page")]
pub(crate) struct Page<T> {
    /// The length of the whole list.
    total: usize,
    items: Vec<T>,
}

/// The selection of a page.
#[derive(Debug, Clone, Copy, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PageQuery {
    /// The number of items to skip.
    pub(crate) skip: Option<usize>,
    /// The maximum number of items to return. Defaults to 50.
    #[schemars(range(min = 1, max = MAX_LIMIT))]
    pub(crate) limit: Option<usize>,
}

impl PageQuery {
    /// Selects the page from `all`, and converts only its items.
    pub(crate) fn select<I, T>(
        self,
        all: Vec<I>,
        convert: impl FnMut(I) -> Option<T>,
    ) -> Result<Page<T>, ApiError> {
        let (total, skip) = (all.len(), self.skip.unwrap_or(0));
        let items = all.into_iter().skip(skip).take(limit(self.limit)?).filter_map(convert).collect();
        Ok(Page { total, items })
    }
}

/// Validates the `limit` of a request, or returns the default.
pub(crate) fn limit(given: Option<usize>) -> Result<usize, ApiError> {
    match given.unwrap_or(DEFAULT_LIMIT) {
        limit @ 1..=MAX_LIMIT => Ok(limit),
        limit => Err(ApiError::invalid(format!("limit is {limit}, but must be from 1 to {MAX_LIMIT}"))),
    }
}
