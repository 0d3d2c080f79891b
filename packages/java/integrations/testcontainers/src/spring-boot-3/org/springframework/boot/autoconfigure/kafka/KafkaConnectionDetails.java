package org.springframework.boot.autoconfigure.kafka;

import java.util.List;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.ssl.SslBundle;

/** Spring Boot 3's interface, for the compiler, which has Spring Boot 4. It is not packaged. */
public interface KafkaConnectionDetails extends ConnectionDetails {
  /**
   * Returns the bootstrap servers.
   *
   * @return the addresses
   */
  List<String> getBootstrapServers();

  /**
   * Returns the certificates. Spring Boot calls this since 3.5.
   *
   * @return the bundle, or null
   */
  SslBundle getSslBundle();

  /**
   * Returns the security protocol. Spring Boot calls this since 3.5.
   *
   * @return the protocol's name
   */
  String getSecurityProtocol();
}
