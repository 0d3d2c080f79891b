package billing;

import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;
import tools.jackson.core.JacksonException;

/** A service that charges each order in {@code orders} once, and writes its receipt to {@code receipts}. */
@SpringBootApplication(proxyBeanMethods = false)
public class BillingApplication {
  static void main(String[] arguments) {
    SpringApplication.run(BillingApplication.class, arguments);
  }

  /** Retries a failed order, and then writes it to {@code orders-dlt}. An invalid order is not retried. */
  @Bean
  DefaultErrorHandler errorHandler(
      KafkaTemplate<String, byte[]> kafka,
      @Value("${billing.retries}") int retries,
      @Value("${billing.retry-interval}") Duration interval) {
    var handler =
        new DefaultErrorHandler(new DeadLetterPublishingRecoverer(kafka), new FixedBackOff(interval.toMillis(), retries));
    handler.addNotRetryableExceptions(JacksonException.class, DataIntegrityViolationException.class);
    return handler;
  }
}
