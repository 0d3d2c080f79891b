//! `ApiVersionsResponse`, versions 0–5.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, response};

/// `ApiVersionsResponse`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiVersionsResponse {
    /// `ErrorCode`, versions 0–5.
    pub error_code: i16,
    /// `ApiKeys`, versions 0–5.
    pub api_keys: Vec<ApiVersion>,
    /// `ThrottleTimeMs`, versions 1–5.
    pub throttle_time_ms: i32,
    /// `SupportedFeatures`, versions 3–5; tag 0.
    pub supported_features: Vec<SupportedFeatureKey>,
    /// `FinalizedFeaturesEpoch`, versions 3–5; tag 1; by default `-1`.
    pub finalized_features_epoch: i64,
    /// `FinalizedFeatures`, versions 3–5; tag 2.
    pub finalized_features: Vec<FinalizedFeatureKey>,
    /// `ZkMigrationReady`, versions 3–5; tag 3; by default `false`.
    pub zk_migration_ready: bool,
}

impl Default for ApiVersionsResponse {
    fn default() -> Self {
        Self {
            error_code: 0,
            api_keys: Vec::new(),
            throttle_time_ms: 0,
            supported_features: Vec::new(),
            finalized_features_epoch: -1,
            finalized_features: Vec::new(),
            zk_migration_ready: false,
        }
    }
}

impl ApiVersionsResponse {
    /// Sets `error_code`.
    #[must_use]
    pub fn with_error_code(mut self, value: i16) -> Self {
        self.error_code = value;
        self
    }

    /// Sets `api_keys`.
    #[must_use]
    pub fn with_api_keys(mut self, value: Vec<ApiVersion>) -> Self {
        self.api_keys = value;
        self
    }

    /// Sets `throttle_time_ms`.
    #[must_use]
    pub fn with_throttle_time_ms(mut self, value: i32) -> Self {
        self.throttle_time_ms = value;
        self
    }

    /// Sets `supported_features`.
    #[must_use]
    pub fn with_supported_features(mut self, value: Vec<SupportedFeatureKey>) -> Self {
        self.supported_features = value;
        self
    }

    /// Sets `finalized_features_epoch`.
    #[must_use]
    pub fn with_finalized_features_epoch(mut self, value: i64) -> Self {
        self.finalized_features_epoch = value;
        self
    }

    /// Sets `finalized_features`.
    #[must_use]
    pub fn with_finalized_features(mut self, value: Vec<FinalizedFeatureKey>) -> Self {
        self.finalized_features = value;
        self
    }

    /// Sets `zk_migration_ready`.
    #[must_use]
    pub fn with_zk_migration_ready(mut self, value: bool) -> Self {
        self.zk_migration_ready = value;
        self
    }
}

impl Field for ApiVersionsResponse {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.error_code.write(out, form)?;
        self.api_keys.write(out, form)?;
        if form.version >= 1 {
            self.throttle_time_ms.write(out, form)?;
        }
        if form.flexible {
            let mut tags = TagWriter::default();
            if form.version >= 3 && !self.supported_features.is_empty() {
                tags.put(0, &self.supported_features, form)?;
            }
            if form.version >= 3 && self.finalized_features_epoch != -1 {
                tags.put(1, &self.finalized_features_epoch, form)?;
            }
            if form.version >= 3 && !self.finalized_features.is_empty() {
                tags.put(2, &self.finalized_features, form)?;
            }
            if form.version >= 3 && self.zk_migration_ready {
                tags.put(3, &self.zk_migration_ready, form)?;
            }
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let mut value = Self {
            error_code: Field::read(bytes, form)?,
            api_keys: Field::read(bytes, form)?,
            throttle_time_ms: if form.version >= 1 { Field::read(bytes, form)? } else { 0 },
            supported_features: Vec::new(),
            finalized_features_epoch: -1,
            finalized_features: Vec::new(),
            zk_migration_ready: false,
        };
        if form.flexible {
            read_tags(bytes, |tag, field| {
                match tag {
                    0 if form.version >= 3 => value.supported_features = Field::read(field, form)?,
                    1 if form.version >= 3 => value.finalized_features_epoch = Field::read(field, form)?,
                    2 if form.version >= 3 => value.finalized_features = Field::read(field, form)?,
                    3 if form.version >= 3 => value.zk_migration_ready = Field::read(field, form)?,
                    _ if [0, 1, 2, 3].contains(&tag) => {
                        return Err(SchemaError::TagNotInVersion { tag, version: form.version });
                    }
                    _ => return Ok(false),
                };
                Ok(true)
            })?;
        }
        Ok(value)
    }
}

/// A part of `ApiVersionsResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ApiVersion {
    /// `ApiKey`, versions 0–5.
    pub api_key: i16,
    /// `MinVersion`, versions 0–5.
    pub min_version: i16,
    /// `MaxVersion`, versions 0–5.
    pub max_version: i16,
}

impl ApiVersion {
    /// Sets `api_key`.
    #[must_use]
    pub fn with_api_key(mut self, value: i16) -> Self {
        self.api_key = value;
        self
    }

    /// Sets `min_version`.
    #[must_use]
    pub fn with_min_version(mut self, value: i16) -> Self {
        self.min_version = value;
        self
    }

    /// Sets `max_version`.
    #[must_use]
    pub fn with_max_version(mut self, value: i16) -> Self {
        self.max_version = value;
        self
    }
}

impl Field for ApiVersion {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.api_key.write(out, form)?;
        self.min_version.write(out, form)?;
        self.max_version.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            api_key: Field::read(bytes, form)?,
            min_version: Field::read(bytes, form)?,
            max_version: Field::read(bytes, form)?,
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `ApiVersionsResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct FinalizedFeatureKey {
    /// `Name`, versions 3–5.
    pub name: StrBytes,
    /// `MaxVersionLevel`, versions 3–5.
    pub max_version_level: i16,
    /// `MinVersionLevel`, versions 3–5.
    pub min_version_level: i16,
}

impl FinalizedFeatureKey {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: StrBytes) -> Self {
        self.name = value;
        self
    }

    /// Sets `max_version_level`.
    #[must_use]
    pub fn with_max_version_level(mut self, value: i16) -> Self {
        self.max_version_level = value;
        self
    }

    /// Sets `min_version_level`.
    #[must_use]
    pub fn with_min_version_level(mut self, value: i16) -> Self {
        self.min_version_level = value;
        self
    }
}

impl Field for FinalizedFeatureKey {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 3 {
            self.name.write(out, form)?;
        }
        if form.version < 3 && !self.name.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "FinalizedFeatureKey.name",
                version: form.version,
            });
        }
        if form.version >= 3 {
            self.max_version_level.write(out, form)?;
        }
        if form.version < 3 && self.max_version_level != 0 {
            return Err(SchemaError::NotInVersion {
                field: "FinalizedFeatureKey.max_version_level",
                version: form.version,
            });
        }
        if form.version >= 3 {
            self.min_version_level.write(out, form)?;
        }
        if form.version < 3 && self.min_version_level != 0 {
            return Err(SchemaError::NotInVersion {
                field: "FinalizedFeatureKey.min_version_level",
                version: form.version,
            });
        }
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            name: if form.version >= 3 { Field::read(bytes, form)? } else { StrBytes::default() },
            max_version_level: if form.version >= 3 { Field::read(bytes, form)? } else { 0 },
            min_version_level: if form.version >= 3 { Field::read(bytes, form)? } else { 0 },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `ApiVersionsResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct SupportedFeatureKey {
    /// `Name`, versions 3–5.
    pub name: StrBytes,
    /// `MinVersion`, versions 3–5.
    pub min_version: i16,
    /// `MaxVersion`, versions 3–5.
    pub max_version: i16,
}

impl SupportedFeatureKey {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: StrBytes) -> Self {
        self.name = value;
        self
    }

    /// Sets `min_version`.
    #[must_use]
    pub fn with_min_version(mut self, value: i16) -> Self {
        self.min_version = value;
        self
    }

    /// Sets `max_version`.
    #[must_use]
    pub fn with_max_version(mut self, value: i16) -> Self {
        self.max_version = value;
        self
    }
}

impl Field for SupportedFeatureKey {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 3 {
            self.name.write(out, form)?;
        }
        if form.version < 3 && !self.name.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "SupportedFeatureKey.name",
                version: form.version,
            });
        }
        if form.version >= 3 {
            self.min_version.write(out, form)?;
        }
        if form.version < 3 && self.min_version != 0 {
            return Err(SchemaError::NotInVersion {
                field: "SupportedFeatureKey.min_version",
                version: form.version,
            });
        }
        if form.version >= 3 {
            self.max_version.write(out, form)?;
        }
        if form.version < 3 && self.max_version != 0 {
            return Err(SchemaError::NotInVersion {
                field: "SupportedFeatureKey.max_version",
                version: form.version,
            });
        }
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            name: if form.version >= 3 { Field::read(bytes, form)? } else { StrBytes::default() },
            min_version: if form.version >= 3 { Field::read(bytes, form)? } else { 0 },
            max_version: if form.version >= 3 { Field::read(bytes, form)? } else { 0 },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

impl Schema for ApiVersionsResponse {
    const NAME: &'static str = "ApiVersionsResponse";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=5;
    const FIRST_FLEXIBLE: i16 = 3;
}

response!(ApiVersionsResponse);
