//! `ApiVersionsRequest`, versions 0–5.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `ApiVersionsRequest`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiVersionsRequest {
    /// `ClientSoftwareName`, versions 3–5.
    pub client_software_name: StrBytes,
    /// `ClientSoftwareVersion`, versions 3–5.
    pub client_software_version: StrBytes,
    /// `ClusterId`, versions 5; by default `null`.
    pub cluster_id: Option<StrBytes>,
    /// `NodeId`, versions 5; by default `-1`.
    pub node_id: i32,
}

impl Default for ApiVersionsRequest {
    fn default() -> Self {
        Self {
            client_software_name: StrBytes::default(),
            client_software_version: StrBytes::default(),
            cluster_id: None,
            node_id: -1,
        }
    }
}

impl ApiVersionsRequest {
    /// Sets `client_software_name`.
    #[must_use]
    pub fn with_client_software_name(mut self, value: StrBytes) -> Self {
        self.client_software_name = value;
        self
    }

    /// Sets `client_software_version`.
    #[must_use]
    pub fn with_client_software_version(mut self, value: StrBytes) -> Self {
        self.client_software_version = value;
        self
    }

    /// Sets `cluster_id`.
    #[must_use]
    pub fn with_cluster_id(mut self, value: Option<StrBytes>) -> Self {
        self.cluster_id = value;
        self
    }

    /// Sets `node_id`.
    #[must_use]
    pub fn with_node_id(mut self, value: i32) -> Self {
        self.node_id = value;
        self
    }
}

impl Field for ApiVersionsRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 3 {
            self.client_software_name.write(out, form)?;
        }
        if form.version >= 3 {
            self.client_software_version.write(out, form)?;
        }
        if form.version >= 5 {
            self.cluster_id.write(out, form)?;
        }
        if form.version >= 5 {
            self.node_id.write(out, form)?;
        }
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            client_software_name: if form.version >= 3 {
                Field::read(bytes, form)?
            } else {
                StrBytes::default()
            },
            client_software_version: if form.version >= 3 {
                Field::read(bytes, form)?
            } else {
                StrBytes::default()
            },
            cluster_id: if form.version >= 5 { Field::read(bytes, form)? } else { None },
            node_id: if form.version >= 5 { Field::read(bytes, form)? } else { -1 },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

impl Schema for ApiVersionsRequest {
    const NAME: &'static str = "ApiVersionsRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=5;
    const FIRST_FLEXIBLE: i16 = 3;
}

request!(ApiVersionsRequest = 18 => super::ApiVersionsResponse);
