package klamm.spring.kafka;

import klamm.Klamm;
import klamm.TestRun;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.support.AbstractTestExecutionListener;

/** Checks for unfired faults, writes the report and restores the cluster after each Spring test. */
final class RestoreClusterListener extends AbstractTestExecutionListener {
  static final String ATTRIBUTE = TestRun.class.getName();

  /** Follows {@code DirtiesContextTestExecutionListener}, so a test ends before its context. */
  @Override
  public int getOrder() {
    return 3100;
  }

  @Override
  public void beforeTestMethod(TestContext test) {
    if (EmbeddedKafkaSelector.find(test.getTestClass()).isPresent()) {
      Klamm klamm = test.getApplicationContext().getBean(BrokerCustomizer.CLUSTER_BEAN, Klamm.class);
      test.setAttribute(ATTRIBUTE, TestRun.start(klamm));
    }
  }

  @Override
  public void afterTestMethod(TestContext test) {
    if (test.removeAttribute(ATTRIBUTE) instanceof TestRun run) {
      run.finish(test.getTestClass().getName() + "." + test.getTestMethod().getName(), test.getTestException());
    }
  }
}
