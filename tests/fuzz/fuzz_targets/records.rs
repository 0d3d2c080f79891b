//! Produced record batches. The CRC is recomputed, so that corrupt input reaches the code after the
//! CRC check.

#![no_main]

use bytes::Bytes;
use klamm_wire::Compression;
use klamm_wire::RecordBatch;
use klamm_wire::record::inspect::{DECOMPRESSED_LIMIT, inspect_batches, inspect_produced};
use klamm_wire::record::recompress::{Codec, recompress};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|data: &[u8]| {
    let bytes = Bytes::copy_from_slice(data);
    let _ = inspect_produced(&bytes, 13);
    let _ = inspect_batches(&bytes);
    let Ok(Some(batch)) = RecordBatch::read(&bytes) else { return };
    let sealed = RecordBatch::seal(batch.header, batch.body);
    if let Ok(inspected) = inspect_produced(&sealed.to_bytes(), 13) {
        assert!(inspected.batch.crc_holds());
        let codec = Codec { compression: Compression::Lz4, level: None };
        let again =
            recompress(&inspected.batch, codec, DECOMPRESSED_LIMIT).expect("decoded records can be recompressed");
        assert_eq!(
            inspect_batches(&again.to_bytes()).expect("recompressed records decode")[0].facts,
            inspected.facts
        );
    }
});
