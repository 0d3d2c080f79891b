//! `DescribeLogDirsResponse`, versions 0–5.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::TopicName;

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, response};

/// `DescribeLogDirsResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DescribeLogDirsResponse {
    /// `ThrottleTimeMs`, versions 0–5.
    pub throttle_time_ms: i32,
    /// `ErrorCode`, versions 3–5.
    pub error_code: i16,
    /// `Results`, versions 0–5.
    pub results: Vec<DescribeLogDirsResult>,
}

impl DescribeLogDirsResponse {
    /// Sets `throttle_time_ms`.
    #[must_use]
    pub fn with_throttle_time_ms(mut self, value: i32) -> Self {
        self.throttle_time_ms = value;
        self
    }

    /// Sets `error_code`.
    #[must_use]
    pub fn with_error_code(mut self, value: i16) -> Self {
        self.error_code = value;
        self
    }

    /// Sets `results`.
    #[must_use]
    pub fn with_results(mut self, value: Vec<DescribeLogDirsResult>) -> Self {
        self.results = value;
        self
    }
}

impl Field for DescribeLogDirsResponse {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.throttle_time_ms.write(out, form)?;
        if form.version >= 3 {
            self.error_code.write(out, form)?;
        }
        self.results.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            throttle_time_ms: Field::read(bytes, form)?,
            error_code: if form.version >= 3 { Field::read(bytes, form)? } else { 0 },
            results: Field::read(bytes, form)?,
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `DescribeLogDirsResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DescribeLogDirsPartition {
    /// `PartitionIndex`, versions 0–5.
    pub partition_index: i32,
    /// `PartitionSize`, versions 0–5.
    pub partition_size: i64,
    /// `OffsetLag`, versions 0–5.
    pub offset_lag: i64,
    /// `IsFutureKey`, versions 0–5.
    pub is_future_key: bool,
}

impl DescribeLogDirsPartition {
    /// Sets `partition_index`.
    #[must_use]
    pub fn with_partition_index(mut self, value: i32) -> Self {
        self.partition_index = value;
        self
    }

    /// Sets `partition_size`.
    #[must_use]
    pub fn with_partition_size(mut self, value: i64) -> Self {
        self.partition_size = value;
        self
    }

    /// Sets `offset_lag`.
    #[must_use]
    pub fn with_offset_lag(mut self, value: i64) -> Self {
        self.offset_lag = value;
        self
    }

    /// Sets `is_future_key`.
    #[must_use]
    pub fn with_is_future_key(mut self, value: bool) -> Self {
        self.is_future_key = value;
        self
    }
}

impl Field for DescribeLogDirsPartition {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.partition_index.write(out, form)?;
        self.partition_size.write(out, form)?;
        self.offset_lag.write(out, form)?;
        self.is_future_key.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            partition_index: Field::read(bytes, form)?,
            partition_size: Field::read(bytes, form)?,
            offset_lag: Field::read(bytes, form)?,
            is_future_key: Field::read(bytes, form)?,
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `DescribeLogDirsResponse`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DescribeLogDirsResult {
    /// `ErrorCode`, versions 0–5.
    pub error_code: i16,
    /// `LogDir`, versions 0–5.
    pub log_dir: StrBytes,
    /// `Topics`, versions 0–5.
    pub topics: Vec<DescribeLogDirsTopic>,
    /// `TotalBytes`, versions 4–5; by default `-1`.
    pub total_bytes: i64,
    /// `UsableBytes`, versions 4–5; by default `-1`.
    pub usable_bytes: i64,
    /// `IsCordoned`, versions 5; by default `false`.
    pub is_cordoned: bool,
}

impl Default for DescribeLogDirsResult {
    fn default() -> Self {
        Self {
            error_code: 0,
            log_dir: StrBytes::default(),
            topics: Vec::new(),
            total_bytes: -1,
            usable_bytes: -1,
            is_cordoned: false,
        }
    }
}

impl DescribeLogDirsResult {
    /// Sets `error_code`.
    #[must_use]
    pub fn with_error_code(mut self, value: i16) -> Self {
        self.error_code = value;
        self
    }

    /// Sets `log_dir`.
    #[must_use]
    pub fn with_log_dir(mut self, value: StrBytes) -> Self {
        self.log_dir = value;
        self
    }

    /// Sets `topics`.
    #[must_use]
    pub fn with_topics(mut self, value: Vec<DescribeLogDirsTopic>) -> Self {
        self.topics = value;
        self
    }

    /// Sets `total_bytes`.
    #[must_use]
    pub fn with_total_bytes(mut self, value: i64) -> Self {
        self.total_bytes = value;
        self
    }

    /// Sets `usable_bytes`.
    #[must_use]
    pub fn with_usable_bytes(mut self, value: i64) -> Self {
        self.usable_bytes = value;
        self
    }

    /// Sets `is_cordoned`.
    #[must_use]
    pub fn with_is_cordoned(mut self, value: bool) -> Self {
        self.is_cordoned = value;
        self
    }
}

impl Field for DescribeLogDirsResult {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.error_code.write(out, form)?;
        self.log_dir.write(out, form)?;
        self.topics.write(out, form)?;
        if form.version >= 4 {
            self.total_bytes.write(out, form)?;
        }
        if form.version >= 4 {
            self.usable_bytes.write(out, form)?;
        }
        if form.version >= 5 {
            self.is_cordoned.write(out, form)?;
        }
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            error_code: Field::read(bytes, form)?,
            log_dir: Field::read(bytes, form)?,
            topics: Field::read(bytes, form)?,
            total_bytes: if form.version >= 4 { Field::read(bytes, form)? } else { -1 },
            usable_bytes: if form.version >= 4 { Field::read(bytes, form)? } else { -1 },
            is_cordoned: if form.version >= 5 { Field::read(bytes, form)? } else { false },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `DescribeLogDirsResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DescribeLogDirsTopic {
    /// `Name`, versions 0–5.
    pub name: TopicName,
    /// `Partitions`, versions 0–5.
    pub partitions: Vec<DescribeLogDirsPartition>,
}

impl DescribeLogDirsTopic {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: TopicName) -> Self {
        self.name = value;
        self
    }

    /// Sets `partitions`.
    #[must_use]
    pub fn with_partitions(mut self, value: Vec<DescribeLogDirsPartition>) -> Self {
        self.partitions = value;
        self
    }
}

impl Field for DescribeLogDirsTopic {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.name.write(out, form)?;
        self.partitions.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { name: Field::read(bytes, form)?, partitions: Field::read(bytes, form)? };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

impl Schema for DescribeLogDirsResponse {
    const NAME: &'static str = "DescribeLogDirsResponse";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=5;
    const FIRST_FLEXIBLE: i16 = 2;
}

response!(DescribeLogDirsResponse);
