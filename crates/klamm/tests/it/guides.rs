//! Runs examples of the guides. `tests/src/install/snippets.rs` checks that none differs.

use klamm::{Cluster, ProducerRecord, TestResult};

// Rust
#[tokio::test]
async fn writes_and_reads_records() -> TestResult {
    let cluster = Cluster::builder().topic("orders", 3, 3).start().await?;
    let tea = ProducerRecord::new(r#"{"item":"tea"}"#).key("o-1").header("trace", "7f").partition(2);
    cluster.produce("orders", tea).await?;
    cluster.produce_all("orders", ["a book", "a pen"]).await?;

    let orders =
        cluster.wait_for_matching_records("orders", 1, |record| record.key_str() == Some("o-1")).await?;
    assert_eq!(orders[0].decoded_value()?, r#"{"item":"tea"}"#);
    assert_eq!(orders[0].value_str(), Some(r#"{"item":"tea"}"#));
    assert_eq!(orders[0].value.as_deref(), Some(&br#"{"item":"tea"}"#[..]));
    assert_eq!(orders[0].header_str("trace"), Some("7f"));

    cluster.clear_topics(&["orders"]).await?;
    assert_eq!(cluster.wait_for_records("orders", 0).await?, []);
    Ok(())
}

#[cfg(feature = "schema-registry")]
#[tokio::test]
async fn record_is_encoded_with_its_topics_schema() -> TestResult {
    let schemas = tempfile::tempdir()?;
    let order = r#"{"type": "record", "name": "Order", "fields": [{"name": "item", "type": "string"}]}"#;
    std::fs::write(schemas.path().join("orders-value.avsc"), order)?;
    let cluster = Cluster::builder().brokers(1).topic("orders", 1, 1).schemas(schemas.path()).start().await?;
    let schema_with_count = order.replace("}]", r#"}, {"name": "count", "type": "int", "default": 1}]"#);
    // Rust
    cluster.register_schema("orders-value", &schema_with_count, "AVRO")?;
    cluster.produce("orders", r#"{"item": "book", "count": 2}"#).await?;
    cluster.produce("orders", ProducerRecord::new(r#"{"item": "tea"}"#).version(1)).await?;
    assert!(cluster.wait_for_records("orders", 2).await?[0].decoded_value()?.contains(r#""count":2"#));
    assert_eq!(cluster.records("orders", 0)?[1].value.as_deref(), Some(&b"\0\0\0\0\x01\x06tea"[..]));
    Ok(())
}

#[test]
fn wildcard_matches_a_generated_transactional_id() -> TestResult {
    let cluster = Cluster::builder().brokers(1).topic("totals", 1, 1).start_blocking()?;
    // Rust
    let _fault = cluster.time_out_next_transaction("totals-*")?;
    cluster.run("producer p transactional-id=totals-4f1c; transaction p init")?;
    cluster.run("transaction p begin; produce p a; transaction p commit error=INVALID_TXN_STATE")?;
    Ok(())
}
