//! Tests changing users and ACLs while clients are authenticated.

use std::time::Duration;

use klamm::blocking::Cluster;
use klamm::login::{Credentials, Mechanism};
use klamm::scripted::{ClientError, ClientOp, ClientSettings, OpId, OpResult, ScriptedProducerSpec, SendOp};
use klamm::{Acl, AclOperation, ClientId, ClientSpec, Command, ErrorCode, Peer, ResourceType, World};

const ALICE: ClientId = ClientId(0);

/// Adds a scripted producer that authenticates as alice.
fn alice(cluster: &Cluster, password: &str) {
    let login = Credentials {
        mechanism: Mechanism::of("SCRAM-SHA-512").unwrap(),
        user: "alice".into(),
        password: password.to_owned().into(),
        renews: true,
    };
    let client = ClientSettings { login: Some(login), ..ClientSettings::named("alice") };
    cluster.command(Command::AddClient(ClientSpec::ScriptedProducer(ScriptedProducerSpec {
        client,
        ..ScriptedProducerSpec::default()
    })));
}

fn send(cluster: &Cluster) -> OpResult {
    let ended = |world: &World, op: OpId| Some(world.client_op(ALICE, op)?.ended.as_ref()?.1.clone());
    let op = cluster.look(|world| world.next_client_op(ALICE)).unwrap();
    let send = ClientOp::Send(SendOp::new("t", 0, ["a"]));
    cluster.command(Command::Client { client: ALICE, op: Box::new(send) });
    cluster.wait_until(|world| ended(world, op).is_some()).unwrap();
    cluster.look(|world| ended(world, op)).unwrap()
}

#[test]
fn a_new_password_is_asked_for_with_the_next_connection() {
    let cluster =
        Cluster::builder().brokers(1).topic("t", 1, 1).user("alice", "first").start_blocking().unwrap();
    alice(&cluster, "first");
    send(&cluster).unwrap();
    cluster.alter_user("alice", "second").unwrap();
    send(&cluster).unwrap();
    let _ = cluster.network().reset(1, Peer::Client(ALICE)).unwrap();
    let refused = Err(ClientError::Broker(ErrorCode::SaslAuthenticationFailed));
    assert_eq!(send(&cluster), refused);
    cluster.alter_user("alice", "first").unwrap();
    // The producer has kept retrying, and one more failed authentication may still be in flight.
    cluster.clock().advance(Duration::from_secs(3));
    send(&cluster).unwrap();
    cluster.delete_user("alice").unwrap();
    assert!(
        cluster.delete_user("alice").unwrap_err().to_string().starts_with("the user alice cannot be deleted")
    );
}

#[test]
fn an_acl_counts_from_the_next_request_on() {
    let cluster = Cluster::builder()
        .brokers(1)
        .topic("t", 1, 1)
        .user("alice", "secret")
        .config("authorizer.class.name", klamm::STANDARD_AUTHORIZER)
        .start_blocking()
        .unwrap();
    let may_write = Acl::allow("alice", AclOperation::Write, ResourceType::Topic, "t");
    cluster.create_acl(&may_write).unwrap();
    alice(&cluster, "secret");
    send(&cluster).unwrap();
    cluster.delete_acl(&may_write).unwrap();
    let refused = Err(ClientError::Broker(ErrorCode::TopicAuthorizationFailed));
    assert_eq!(send(&cluster), refused);
    assert_eq!(
        cluster.delete_acl(&may_write).unwrap_err().to_string(),
        "the ACL cannot be deleted: there is none such"
    );
    let open = Cluster::builder().brokers(1).start_blocking().unwrap();
    let refused = open.create_acl(&may_write).unwrap_err().to_string();
    assert!(refused.contains("SECURITY_DISABLED"), "{refused}");
}
