//! Writes an image with one layer as an archive in the OCI image layout.

use std::io::Write as _;

use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::{Value, json};

use super::layer::{Layer, sha256};

const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";

/// A Linux image.
pub(super) struct Image<'a> {
    pub(super) name: &'a str,
    pub(super) tag: &'a str,
    /// `amd64` or `arm64`.
    pub(super) architecture: &'a str,
    /// The user, command and other defaults of a container.
    pub(super) config: Value,
    pub(super) files: Layer,
}

impl Image<'_> {
    /// Returns the archive. The same image always gives the same bytes.
    pub(super) fn to_archive(&self) -> anyhow::Result<Vec<u8>> {
        let Self { name, tag, architecture, .. } = self;
        let mut archive = Layer::default();
        let mut add_blob = |media_type: &str, bytes: Vec<u8>| {
            let (digest, size) = (sha256(&bytes), bytes.len());
            let path = format!("blobs/sha256/{digest}");
            archive.file(&path, 0o644, bytes);
            (path, json!({ "mediaType": media_type, "digest": format!("sha256:{digest}"), "size": size }))
        };
        let files = self.files.to_tar()?;
        let mut gzip = GzEncoder::new(Vec::new(), Compression::default());
        gzip.write_all(&files)?;
        let (layer_path, layer) = add_blob("application/vnd.oci.image.layer.v1.tar+gzip", gzip.finish()?);
        let config = json!({
            "architecture": architecture,
            "os": "linux",
            "created": "2000-01-01T00:00:00Z",
            "config": self.config,
            "rootfs": { "type": "layers", "diff_ids": [format!("sha256:{}", sha256(&files))] },
            "history": [{ "created_by": "cargo xtask release" }],
        });
        let (config_path, config) =
            add_blob("application/vnd.oci.image.config.v1+json", config.to_string().into());
        let manifest =
            json!({ "schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": [layer] });
        let (_, mut manifest) = add_blob(MANIFEST, manifest.to_string().into());
        manifest["platform"] = json!({ "architecture": architecture, "os": "linux" });
        // Docker expands a short name to this one, and containerd stores names as they are given.
        manifest["annotations"] = json!({
            "org.opencontainers.image.ref.name": tag,
            "io.containerd.image.name": format!("docker.io/library/{name}:{tag}"),
        });
        let index = json!({
            "schemaVersion": 2,
            "mediaType": "application/vnd.oci.image.index.v1+json",
            "manifests": [manifest],
        });
        archive.file("index.json", 0o644, index.to_string());
        archive.file("oci-layout", 0o644, json!({ "imageLayoutVersion": "1.0.0" }).to_string());
        // Without containerd's image store, `docker load` reads only this file.
        let docker =
            json!([{ "Config": config_path, "RepoTags": [format!("{name}:{tag}")], "Layers": [layer_path] }]);
        archive.file("manifest.json", 0o644, docker.to_string());
        archive.to_tar()
    }
}
