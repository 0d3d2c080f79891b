package klamm.testcontainers.boot;

import java.util.List;
import klamm.testcontainers.KlammContainer;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionDetailsFactory;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionSource;

/** Supports {@code @ServiceConnection} in Spring Boot 4. Other versions skip this factory. */
final class Boot4ConnectionDetailsFactory
    extends ContainerConnectionDetailsFactory<KlammContainer<?>, KafkaConnectionDetails> {
  @Override
  protected KafkaConnectionDetails getContainerConnectionDetails(ContainerConnectionSource<KlammContainer<?>> source) {
    return new Details(source);
  }

  private static final class Details extends ContainerConnectionDetails<KlammContainer<?>>
      implements KafkaConnectionDetails {
    Details(ContainerConnectionSource<KlammContainer<?>> source) {
      super(source);
    }

    @Override
    public List<String> getBootstrapServers() {
      return List.of(getContainer().getBootstrapServers());
    }

    @Override
    public SslBundle getSslBundle() {
      return super.getSslBundle();
    }

    @Override
    public String getSecurityProtocol() {
      return getSslBundle() == null ? "PLAINTEXT" : "SSL";
    }
  }
}
