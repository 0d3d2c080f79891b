//! The limits that apply only to JSON Schema. `docs/reference/schema-compatibility.md` lists them.

/// The maximum number of subschemas in use, including those of references.
pub(super) const MAX_SUBSCHEMAS: usize = 10_000;

/// The maximum length of a URI in `$id` or `$ref`, after it is resolved against its base.
pub(super) const MAX_URI_BYTES: usize = 2048;

/// The maximum number of regular expressions. A large one adds [`LARGE_PATTERN_COST`].
pub(super) const MAX_PATTERNS: usize = 2000;
pub(super) const LARGE_PATTERN_COST: usize = 32;

/// The maximum number of steps in one comparison of two schemas.
pub(super) const MAX_COMPARISON_STEPS: usize = 500_000;

/// The maximum depth to which a comparison follows subschemas.
pub(super) const MAX_COMPARISON_DEPTH: usize = 200;

/// The maximum depth to which a validation follows subschemas and references. An unoptimized boon
/// needs about 12 KiB of stack for each level.
pub(super) const MAX_VALIDATION_DEPTH: usize = 100;

/// The number of steps that a validation can take, in addition to [`VALIDATION_STEPS_PER_VALUE`].
pub(super) const VALIDATION_STEPS: usize = 50_000;
pub(super) const VALIDATION_STEPS_PER_VALUE: usize = 20;
