package klamm.testcontainers;

import java.lang.reflect.Method;
import java.util.List;
import klamm.Klamm;
import klamm.SharedClusterExtension;
import klamm.TestRun;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.testcontainers.lifecycle.Startable;

/**
 * Makes the tests that share a container in a static field take turns, and checks and restores its
 * cluster after each of them. Testcontainers announces only the class to such a container. JUnit
 * loads this extension as a service.
 */
public final class StaticContainerExtension extends SharedClusterExtension
    implements BeforeEachCallback, TestExecutionExceptionHandler, AfterEachCallback {
  private static final Namespace NAMESPACE = Namespace.create(StaticContainerExtension.class);

  /** Called by JUnit. */
  public StaticContainerExtension() {}

  @Override
  protected List<Klamm> clustersOfFixture(ReflectiveInvocationContext<Method> method, ExtensionContext context) {
    return clusters(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    context.getStore(NAMESPACE).put(TestRun.class, TestRun.start(name(context), clusters(context)));
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
    throw context.getStore(NAMESPACE).get(TestRun.class, TestRun.class).diagnose(failure);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    TestRun run = context.getStore(NAMESPACE).remove(TestRun.class, TestRun.class);
    if (run != null) {
      run.finish(context.getExecutionException().orElse(null));
    }
  }

  private static List<Klamm> clusters(ExtensionContext context) {
    return KlammContainer.clustersOf(staticFields(Startable.class, context));
  }
}
