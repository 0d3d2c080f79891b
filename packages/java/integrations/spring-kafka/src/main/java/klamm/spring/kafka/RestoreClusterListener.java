package klamm.spring.kafka;

import java.util.List;
import klamm.Klamm;
import klamm.TestRun;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.support.AbstractTestExecutionListener;

/** Makes the Spring tests of one cluster take turns, and checks and restores the cluster after each of them. */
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
      String name = test.getTestClass().getName() + "." + test.getTestMethod().getName();
      test.setAttribute(ATTRIBUTE, TestRun.start(name, List.of(klamm)));
    }
  }

  @Override
  public void afterTestMethod(TestContext test) {
    if (test.removeAttribute(ATTRIBUTE) instanceof TestRun run) {
      run.finish(test.getTestException());
    }
  }
}
