//! The definition of a configuration key: its type, valid values, update mode and parsing.
//!
//! Corresponds to Kafka's `ConfigDef`. The error messages match Kafka's, because users search for
//! them.

use std::fmt;
use std::marker::PhantomData;

use super::duration_ms;

/// The type of a key's value (`ConfigDef.Type`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "the variants are Kafka's type names")]
pub enum ConfigKind {
    Boolean,
    String,
    Int,
    Short,
    Long,
    Double,
    List,
    Class,
    Password,
}

impl ConfigKind {
    /// Returns the type id used in DescribeConfigs responses
    /// (`DescribeConfigsResponse.ConfigType`).
    pub const fn id(self) -> i8 {
        match self {
            Self::Boolean => 1,
            Self::String => 2,
            Self::Int => 3,
            Self::Short => 4,
            Self::Long => 5,
            Self::Double => 6,
            Self::List => 7,
            Self::Class => 8,
            Self::Password => 9,
        }
    }

    /// Returns Kafka's name for the type, as in `Not a number of type LONG`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Boolean => "BOOLEAN",
            Self::String => "STRING",
            Self::Int => "INT",
            Self::Short => "SHORT",
            Self::Long => "LONG",
            Self::Double => "DOUBLE",
            Self::List => "LIST",
            Self::Class => "CLASS",
            Self::Password => "PASSWORD",
        }
    }
}

/// The importance of a key to users (`ConfigDef.Importance`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "the variant names are self-explanatory")]
pub enum Importance {
    High,
    Medium,
    Low,
}

/// The dynamic update mode of a broker key (`DynamicBrokerConfig`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// Can be set only at startup.
    ReadOnly,
    /// Can be updated for a single broker.
    PerBroker,
    /// Can be updated for a single broker or as a cluster-wide default.
    ClusterWide,
    /// Derived from the cluster topology (brokers, ports and disks). klamm sets it, and users
    /// cannot.
    Managed,
}

/// The validator of a key's value (`ConfigDef.Validator`).
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Valid {
    /// Any value.
    Any,
    /// A number that is at least this value.
    AtLeast(i64),
    /// A number in this inclusive range.
    Between(i64, i64),
    /// A number from 0 to this value.
    UpTo(f64),
    /// A non-empty string.
    NonEmpty,
    /// One of these strings, case-sensitive.
    OneOf(&'static [&'static str]),
    /// One of these strings, case-insensitive.
    WordOf(&'static [&'static str]),
    /// A list of these strings. An empty slice allows any non-empty entries.
    ListOf(&'static [&'static str]),
    /// Like `ListOf`, but with at least one entry.
    NonEmptyListOf(&'static [&'static str]),
    /// 1 to 9, or -1 for the codec's default.
    GzipLevel,
    /// `*`, or `partition:broker` pairs.
    ThrottledReplicas,
    /// `earliest`, `latest`, or `by_duration:` followed by an ISO 8601 duration.
    ShareOffsetReset,
}

/// A broker key that provides the value of a topic key or of another broker key (`ConfigSynonym`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Synonym {
    /// The name of the broker key.
    pub name: &'static str,
    /// The factor that converts the synonym's unit to the unit of the original key.
    pub factor: i64,
}

impl Synonym {
    pub(super) const fn same(name: &'static str) -> Self {
        Self { name, factor: 1 }
    }

    pub(super) const fn minutes(name: &'static str) -> Self {
        Self { name, factor: 60_000 }
    }

    pub(super) const fn hours(name: &'static str) -> Self {
        Self { name, factor: 3_600_000 }
    }

    /// Converts the synonym's value to the unit of the original key.
    pub(super) fn convert(self, value: &str) -> Option<String> {
        if self.factor == 1 {
            return Some(value.to_owned());
        }
        value.trim().parse::<i64>().ok()?.checked_mul(self.factor).map(|millis| millis.to_string())
    }
}

/// The definition of a configuration key.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct ConfigKey {
    /// The key's name, such as `min.insync.replicas`.
    pub name: &'static str,
    /// The type of the value.
    pub kind: ConfigKind,
    /// The default value. `None` is Kafka's null.
    pub default: Option<&'static str>,
    /// The validator.
    pub valid: Valid,
    pub importance: Importance,
    /// The dynamic update mode. Topic and group keys can always be updated.
    pub scope: Scope,
    /// For a topic or group key, the broker keys that provide its default. For a broker key, all
    /// keys for the same setting, including itself. The first one that is set takes precedence.
    pub synonyms: &'static [Synonym],
    /// Whether DescribeConfigs omits the key unless it is set.
    pub internal: bool,
    /// A short description.
    pub doc: &'static str,
}

impl ConfigKey {
    /// Returns whether the value must be hidden.
    pub fn is_sensitive(&self) -> bool {
        self.kind == ConfigKind::Password
    }

    /// Returns the key's description.
    pub fn documentation(&self) -> &'static str {
        self.doc.trim()
    }

    /// Parses and validates a value.
    ///
    /// # Errors
    ///
    /// Returns [`ConfigError::Invalid`] if the value has the wrong type or is out of range.
    pub fn parse(&self, value: &str) -> Result<Value, ConfigError> {
        let parsed = self.parse_type(value)?;
        self.check(&parsed)?;
        Ok(parsed)
    }

    fn parse_type(&self, value: &str) -> Result<Value, ConfigError> {
        let trimmed = value.trim();
        let not_a_number = || self.invalid(value, format!("Not a number of type {}", self.kind.name()));
        match self.kind {
            ConfigKind::Boolean if trimmed.eq_ignore_ascii_case("true") => Ok(Value::Boolean(true)),
            ConfigKind::Boolean if trimmed.eq_ignore_ascii_case("false") => Ok(Value::Boolean(false)),
            ConfigKind::Boolean => {
                Err(self.invalid(value, "Expected value to be either true or false".to_owned()))
            }
            ConfigKind::Int => {
                trimmed.parse::<i32>().map(|n| Value::Integer(n.into())).map_err(|_| not_a_number())
            }
            ConfigKind::Short => {
                trimmed.parse::<i16>().map(|n| Value::Integer(n.into())).map_err(|_| not_a_number())
            }
            ConfigKind::Long => trimmed.parse::<i64>().map(Value::Integer).map_err(|_| not_a_number()),
            ConfigKind::Double => trimmed.parse::<f64>().map(Value::Double).map_err(|_| not_a_number()),
            ConfigKind::List => Ok(Value::List(parse_list(trimmed))),
            ConfigKind::String | ConfigKind::Class | ConfigKind::Password => {
                Ok(Value::String(trimmed.to_owned()))
            }
        }
    }

    fn check(&self, value: &Value) -> Result<(), ConfigError> {
        match self.valid {
            Valid::Any => Ok(()),
            Valid::AtLeast(min) => self.check_range(value, min, None),
            Valid::Between(min, max) => self.check_range(value, min, Some(max)),
            Valid::UpTo(max) => match value {
                Value::Double(number) if *number > max => {
                    Err(self.invalid(value, format!("Value must be no more than {max}")))
                }
                _ => self.check_range(value, 0, None),
            },
            Valid::NonEmpty if value.to_string().is_empty() => {
                Err(self.invalid(value, "String must be non-empty".to_owned()))
            }
            Valid::NonEmpty => Ok(()),
            Valid::OneOf(allowed) => self.check_one_of(&value.to_string(), allowed),
            Valid::WordOf(allowed) => self.check_one_of(&value.to_string().to_ascii_lowercase(), allowed),
            Valid::ListOf(allowed) => self.check_list(value, allowed, true),
            Valid::NonEmptyListOf(allowed) => self.check_list(value, allowed, false),
            Valid::GzipLevel => match value {
                Value::Integer(-1 | 1..=9) => Ok(()),
                _ => Err(self.invalid(value, "Value must be between 1 and 9 or equal to -1".to_owned())),
            },
            Valid::ThrottledReplicas => self.check_throttled_replicas(value),
            Valid::ShareOffsetReset => self.check_share_offset_reset(value),
        }
    }

    fn check_share_offset_reset(&self, value: &Value) -> Result<(), ConfigError> {
        let text = value.to_string();
        let ago = text.strip_prefix("by_duration:").and_then(duration_ms);
        if ago.is_some() || text == "earliest" || text == "latest" {
            return Ok(());
        }
        let reason = format!(
            "Invalid value `{text}` for configuration {}. The value must be either 'earliest', 'latest' or of the format \
             'by_duration:<PnDTnHnMn.nS>'.",
            self.name
        );
        Err(self.invalid(value, reason))
    }

    fn check_range(&self, value: &Value, min: i64, max: Option<i64>) -> Result<(), ConfigError> {
        let (below, above) = match value {
            Value::Integer(n) => (*n < min, max.is_some_and(|max| *n > max)),
            #[expect(clippy::cast_precision_loss, reason = "the bounds of keys of type double are 0 and 1")]
            Value::Double(n) => (*n < min as f64, max.is_some_and(|max| *n > max as f64)),
            _ => (false, false),
        };
        if below {
            return Err(self.invalid(value, format!("Value must be at least {min}")));
        }
        match max {
            Some(max) if above => Err(self.invalid(value, format!("Value must be no more than {max}"))),
            _ => Ok(()),
        }
    }

    fn check_one_of(&self, word: &str, allowed: &[&str]) -> Result<(), ConfigError> {
        if allowed.contains(&word) {
            return Ok(());
        }
        Err(self.invalid(word, format!("String must be one of: {}", allowed.join(", "))))
    }

    fn check_list(&self, value: &Value, allowed: &[&str], empty_allowed: bool) -> Result<(), ConfigError> {
        let Value::List(entries) = value else { return Ok(()) };
        if entries.is_empty() && !empty_allowed {
            let valid = if allowed.is_empty() {
                "any non-empty value".to_owned()
            } else {
                format!("[{}]", allowed.join(", "))
            };
            return Err(ConfigError::Rule(format!(
                "Configuration '{}' must not be empty. Valid values include: {valid}",
                self.name
            )));
        }
        for entry in entries {
            if entry.is_empty() {
                return Err(ConfigError::Rule(format!(
                    "Configuration '{}' values must not be empty.",
                    self.name
                )));
            }
            if !allowed.is_empty() {
                self.check_one_of(entry, allowed)?;
            }
        }
        Ok(())
    }

    fn check_throttled_replicas(&self, value: &Value) -> Result<(), ConfigError> {
        let Value::List(entries) = value else { return Ok(()) };
        let digits = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
        let pair = |entry: &String| {
            entry.is_empty() || entry.split_once(':').is_some_and(|(p, b)| digits(p) && digits(b))
        };
        if entries.iter().all(pair) || entries.concat() == "*" {
            return Ok(());
        }
        let reason = format!(
            "{} must be the literal '*' or a list of replicas in the following format: \
             [partitionId]:[brokerId],[partitionId]:[brokerId],...",
            self.name
        );
        Err(self.invalid(format!("[{}]", entries.join(", ")), reason))
    }

    fn invalid(&self, value: impl fmt::Display, reason: String) -> ConfigError {
        ConfigError::Invalid { name: self.name.to_owned(), value: value.to_string(), reason }
    }
}

/// Parses a list as Kafka does: splits at commas, trims whitespace and removes duplicates.
fn parse_list(trimmed: &str) -> Vec<String> {
    if trimmed.is_empty() {
        return Vec::new();
    }
    let mut entries: Vec<String> = Vec::new();
    for entry in trimmed.split(',') {
        let entry = entry.trim();
        if !entries.iter().any(|seen| seen == entry) {
            entries.push(entry.to_owned());
        }
    }
    entries
}

/// A parsed configuration value. `Display` formats it as Kafka does.
#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    Boolean(bool),
    /// A short, int or long.
    Integer(i64),
    Double(f64),
    /// A string, class name or password.
    String(String),
    List(Vec<String>),
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Boolean(value) => value.fmt(f),
            Self::Integer(value) => value.fmt(f),
            // Match Java's format: always a fractional part, and an uppercase exponent.
            Self::Double(value) => f.write_str(&format!("{value:?}").replace('e', "E")),
            Self::String(value) => f.write_str(value),
            Self::List(values) => f.write_str(&values.join(",")),
        }
    }
}

/// An invalid configuration. `Display` gives Kafka's message where Kafka has one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConfigError {
    /// An unknown topic configuration key.
    #[error("Unknown topic config name: {0}")]
    UnknownTopicKey(String),
    /// An unknown broker configuration key.
    #[error("{}", unknown_broker_key(.name, .nearest.as_deref()))]
    UnknownBrokerKey {
        name: String,
        /// The most similar known key.
        nearest: Option<String>,
    },
    /// The key is derived from the cluster topology and cannot be set.
    #[error("{name} is set by klamm itself{}", hint(.instead))]
    Managed {
        name: String,
        /// The option to use instead, or an empty string.
        instead: &'static str,
    },
    /// The value has the wrong type or is out of range.
    #[error("Invalid value {value} for configuration {name}: {reason}")]
    Invalid {
        name: String,
        value: String,
        /// The requirement that the value violates.
        reason: String,
    },
    /// Any other violation, such as a conflict between keys. The message is Kafka's where Kafka has
    /// one.
    #[error("{0}")]
    Rule(String),
}

fn unknown_broker_key(name: &str, nearest: Option<&str>) -> String {
    match nearest {
        Some(nearest) => format!("unknown config key {name}; did you mean {nearest}?"),
        None => format!("unknown config key {name}"),
    }
}

fn hint(instead: &str) -> String {
    if instead.is_empty() { String::new() } else { format!("; use {instead}") }
}

/// A key name with the Rust type of its value, for type-safe reads.
#[derive(Debug)]
pub struct Key<T> {
    name: &'static str,
    value: PhantomData<fn() -> T>,
}

impl<T> Clone for Key<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for Key<T> {}

impl<T> Key<T> {
    pub(super) const fn new(name: &'static str) -> Self {
        Self { name, value: PhantomData }
    }

    pub const fn name(self) -> &'static str {
        self.name
    }
}

/// The Rust type of a configuration value. `Option` is for keys whose default is null.
pub trait ConfigType: Sized {
    /// The corresponding Kafka type.
    const KIND: ConfigKind;

    /// Converts a value to this type. Returns `None` for a value of another type, or for null if
    /// this type is not an `Option`.
    fn from_value(value: Option<&Value>) -> Option<Self>;
}

macro_rules! integer_types {
    ($($ty:ty => $kind:ident),*) => {$(
        impl ConfigType for $ty {
            const KIND: ConfigKind = ConfigKind::$kind;

            fn from_value(value: Option<&Value>) -> Option<Self> {
                match value? {
                    Value::Integer(n) => Self::try_from(*n).ok(),
                    _ => None,
                }
            }
        }
    )*};
}

integer_types!(i16 => Short, i32 => Int, i64 => Long);

impl ConfigType for bool {
    const KIND: ConfigKind = ConfigKind::Boolean;

    fn from_value(value: Option<&Value>) -> Option<Self> {
        match value? {
            Value::Boolean(value) => Some(*value),
            _ => None,
        }
    }
}

impl ConfigType for f64 {
    const KIND: ConfigKind = ConfigKind::Double;

    fn from_value(value: Option<&Value>) -> Option<Self> {
        match value? {
            Value::Double(value) => Some(*value),
            _ => None,
        }
    }
}

impl ConfigType for String {
    const KIND: ConfigKind = ConfigKind::String;

    fn from_value(value: Option<&Value>) -> Option<Self> {
        match value? {
            Value::String(value) => Some(value.clone()),
            _ => None,
        }
    }
}

/// A secret value that is hidden in `Debug` output.
#[derive(Clone, PartialEq, Eq)]
pub struct Password(pub String);

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Password").finish_non_exhaustive()
    }
}

impl ConfigType for Password {
    const KIND: ConfigKind = ConfigKind::Password;

    fn from_value(value: Option<&Value>) -> Option<Self> {
        String::from_value(value).map(Self)
    }
}

impl ConfigType for Vec<String> {
    const KIND: ConfigKind = ConfigKind::List;

    fn from_value(value: Option<&Value>) -> Option<Self> {
        match value? {
            Value::List(value) => Some(value.clone()),
            _ => None,
        }
    }
}

impl<T: ConfigType> ConfigType for Option<T> {
    const KIND: ConfigKind = T::KIND;

    fn from_value(value: Option<&Value>) -> Option<Self> {
        match value {
            None => Some(None),
            some => T::from_value(some).map(Some),
        }
    }
}

/// Expands to `None` for `null`, and otherwise to the default in Kafka's canonical format.
macro_rules! default_value {
    (null) => {
        None
    };
    ($default:literal) => {
        Some($default)
    };
}

macro_rules! synonyms_or_none {
    () => {
        &[]
    };
    ($synonyms:expr) => {
        $synonyms
    };
}

macro_rules! flag_or_false {
    () => {
        false
    };
    ($flag:literal) => {
        $flag
    };
}

macro_rules! is_given {
    () => {
        false
    };
    ($word:ident) => {
        true
    };
}

/// Defines a table of keys and a typed [`Key`] constant for each key.
macro_rules! config_keys {
    ($(#[doc = $table_doc:literal])+ $table:ident {
        $($(#[doc = $doc:literal])+ $name:ident: $ty:ty = $key:literal, default $default:tt, $valid:expr, $importance:ident, $scope:ident
          $(, synonyms $synonyms:expr)? $(, internal $internal:literal)?;)*
    }) => {
        $($(#[doc = $doc])+ #[doc = concat!("\n\n`", $key, "`, default `", stringify!($default), "`.")]
          pub const $name: $crate::config::Key<$ty> = $crate::config::Key::new($key);)*

        $(#[doc = $table_doc])+
        pub static $table: &[$crate::config::ConfigKey] = &[$($crate::config::ConfigKey {
            name: $key,
            kind: <$ty as $crate::config::ConfigType>::KIND,
            default: $crate::config::def::default_value!($default),
            valid: $valid,
            importance: $crate::config::Importance::$importance,
            scope: $crate::config::Scope::$scope,
            synonyms: $crate::config::def::synonyms_or_none!($($synonyms)?),
            internal: $crate::config::def::flag_or_false!($($internal)?),
            doc: concat!($($doc),+),
        }),*];
    };
}

pub(super) use {config_keys, default_value, flag_or_false, is_given, synonyms_or_none};
