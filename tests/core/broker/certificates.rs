//! Client authentication with TLS certificates (`SslPrincipalMapper`).

use klamm_common::config::STANDARD_AUTHORIZER;
use klamm_wire::ErrorCode;
use klamm_wire::messages::{DescribeAclsRequest, ResponseKind};
use klamm_world::Input;

use crate::cluster::Cluster;

#[test]
fn certificate_principal_determines_permissions() {
    let mut c = Cluster::start(
        1,
        &[
            ("authorizer.class.name", STANDARD_AUTHORIZER),
            ("super.users", "User:alice"),
            ("ssl.principal.mapping.rules", "RULE:^CN=nobody$/alice/"),
            (
                "listener.name.out.ssl.principal.mapping.rules",
                "RULE:^CN=([^,]*),OU=Ops$/$1/L,RULE:^CN=bob$/bob/",
            ),
        ],
    );
    let mut describe_acls_as = |name: &'static str| {
        let connection = c.connect(1);
        c.input(Input::Certificate { connection, listener: "OUT".into(), name: name.into() });
        if c.world.connections() == 0 {
            return None;
        }
        let request = DescribeAclsRequest::default()
            .with_resource_type_filter(1)
            .with_pattern_type_filter(1)
            .with_operation(1)
            .with_permission_type(1);
        let sent = c.send_over(connection, 3, request);
        let ResponseKind::DescribeAcls(response) = c.response(sent) else {
            panic!("unexpected response type")
        };
        let code = ErrorCode::from_code(response.error_code);
        c.input(Input::Disconnect { connection });
        code
    };
    assert_eq!(describe_acls_as("CN=Alice,OU=Ops"), Some(ErrorCode::None));
    assert_eq!(describe_acls_as("CN=bob"), Some(ErrorCode::ClusterAuthorizationFailed));
    assert_eq!(describe_acls_as("CN=nobody"), None, "no rule of the listener matches");
}
