//! A test that needs no Kafka client, and so no C compiler.

#[test]
fn another_replica_takes_over() -> Result<(), klamm::Error> {
    let cluster = klamm::Cluster::builder().topic("orders", 6, 3).start_blocking()?;
    let old = cluster.partition("orders", 0)?.leader;
    assert_ne!(Some(cluster.fail_over("orders", 0)?), old);
    Ok(())
}
