package klamm.spring.kafka;

import org.springframework.core.Ordered;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.support.AbstractTestExecutionListener;

/** Disables Spring's broker before any other listener loads the application context. */
final class ReplaceBrokerListener extends AbstractTestExecutionListener {
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }

  @Override
  public void beforeTestClass(TestContext test) {
    BrokerCustomizer.removeSpringCustomizer(test);
  }

  @Override
  public void prepareTestInstance(TestContext test) {
    BrokerCustomizer.removeSpringCustomizer(test);
  }
}
