package klamm.testcontainers;

import klamm.TestRun;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.support.AbstractTestExecutionListener;

/**
 * Makes the Spring tests that share a container bean take turns, and checks and restores its cluster
 * after each of them. Registered in {@code META-INF/spring.factories}.
 */
final class ContainerBeanListener extends AbstractTestExecutionListener {
  private static final String ATTRIBUTE = ContainerBeanListener.class.getName();

  /** Follows {@code DirtiesContextTestExecutionListener}, so a test ends before its context. */
  @Override
  public int getOrder() {
    return 3100;
  }

  @Override
  public void beforeTestMethod(TestContext test) {
    if (!test.hasApplicationContext()) {
      return;
    }
    var beans =
        BeanFactoryUtils.beansOfTypeIncludingAncestors(test.getApplicationContext(), KlammContainer.class, false, false);
    String name = test.getTestClass().getName() + "." + test.getTestMethod().getName();
    test.setAttribute(ATTRIBUTE, TestRun.start(name, KlammContainer.clustersOf(beans.values())));
  }

  @Override
  public void afterTestMethod(TestContext test) {
    if (test.removeAttribute(ATTRIBUTE) instanceof TestRun run) {
      run.finish(test.getTestException());
    }
  }
}
