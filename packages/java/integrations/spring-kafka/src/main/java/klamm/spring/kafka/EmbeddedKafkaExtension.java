package klamm.spring.kafka;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import klamm.Klamm;
import klamm.KlammTest;
import klamm.SharedClusterExtension;
import klamm.TestRun;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/**
 * Starts klamm for a class with {@code @EmbeddedKafka} that has no application context, and
 * resolves parameters of type {@link Klamm}. JUnit loads it as a service, so it runs before
 * Spring's extensions.
 */
public final class EmbeddedKafkaExtension extends SharedClusterExtension
    implements ExecutionCondition,
        TestInstancePreConstructCallback,
        BeforeAllCallback,
        BeforeEachCallback,
        TestExecutionExceptionHandler,
        AfterEachCallback,
        ParameterResolver {
  private static final Namespace NAMESPACE = Namespace.create(EmbeddedKafkaExtension.class);

  /** Called by JUnit. */
  public EmbeddedKafkaExtension() {}

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    // Spring starts its broker at this point too.
    if (context.getElement().orElse(null) instanceof Class<?> tests && !isSpringTest(context)) {
      EmbeddedKafkaSelector.find(tests)
          .filter(it -> AnnotatedElementUtils.hasAnnotation(tests, EmbeddedKafka.class))
          .ifPresent(annotation -> start(annotation, context));
    }
    return ConditionEvaluationResult.enabled("klamm disables no test");
  }

  @Override
  public void preConstructTestInstance(TestInstanceFactoryContext factory, ExtensionContext context) {
    // A constructor parameter can load the application context before any Spring listener runs.
    beforeAll(context);
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    if (isSelected(context) && isSpringTest(context)) {
      BrokerCustomizer.removeSpringCustomizer(SpringInternals.testContext(context));
    }
  }

  @Override
  protected List<Klamm> clustersOfFixture(ReflectiveInvocationContext<Method> method, ExtensionContext context) {
    if (!isSelected(context) || !isSpringTest(context)) {
      return ownCluster(context).stream().toList();
    }
    TestContext test = SpringInternals.testContext(context);
    if (!test.hasApplicationContext()) {
      return List.of();
    }
    Klamm klamm = test.getApplicationContext().getBean(BrokerCustomizer.CLUSTER_BEAN, Klamm.class);
    restoreAfterClass(context, klamm);
    return List.of(klamm);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    ownCluster(context)
        .ifPresent(klamm -> context.getStore(NAMESPACE).put(TestRun.class, TestRun.start(name(context), List.of(klamm))));
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
    Object run =
        isSelected(context) && isSpringTest(context)
            ? SpringInternals.testContext(context).getAttribute(RestoreClusterListener.ATTRIBUTE)
            : context.getStore(NAMESPACE).get(TestRun.class);
    throw run instanceof TestRun test ? test.diagnose(failure) : failure;
  }

  @Override
  public void afterEach(ExtensionContext context) {
    TestRun run = context.getStore(NAMESPACE).remove(TestRun.class, TestRun.class);
    if (run != null) {
      run.finish(context.getExecutionException().orElse(null));
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Klamm.class
        && isSelected(context)
        && !AnnotationSupport.isAnnotated(context.getTestMethod(), KlammTest.class)
        && !(isSpringTest(context) && new SpringExtension().supportsParameter(parameter, context));
  }

  @Override
  public Klamm resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return ownCluster(context).orElseGet(() -> SpringExtension.getApplicationContext(context).getBean(Klamm.class));
  }

  private static void start(EmbeddedKafka annotation, ExtensionContext context) {
    // Spring gives a nested class the broker of its enclosing class.
    if (ownCluster(context).isEmpty()) {
      EmbeddedCluster broker = Brokers.start(annotation, UnaryOperator.identity());
      context.getStore(NAMESPACE).put(StoredBroker.class, new StoredBroker(broker));
      SpringInternals.setConditionBroker(context, Brokers.asEmbeddedKafkaBroker(broker));
    }
  }

  private static Optional<Klamm> ownCluster(ExtensionContext context) {
    return Optional.ofNullable(context.getStore(NAMESPACE).get(StoredBroker.class, StoredBroker.class))
        .map(stored -> stored.broker().getKlamm());
  }

  private static boolean isSelected(ExtensionContext context) {
    return context.getTestClass().flatMap(EmbeddedKafkaSelector::find).isPresent();
  }

  /** Returns whether a test class, or one that encloses it, runs with Spring. */
  private static boolean isSpringTest(ExtensionContext context) {
    return AnnotationSupport.findRepeatableAnnotations(context.getTestClass(), ExtendWith.class).stream()
            .flatMap(extensions -> Stream.of(extensions.value()))
            .anyMatch(SpringExtension.class::isAssignableFrom)
        || context.getParent().map(EmbeddedKafkaExtension::isSpringTest).orElse(false);
  }

  /** A broker that JUnit stops, even if another condition disables its class. */
  @SuppressWarnings("deprecation") // Before 5.13, JUnit closes only a CloseableResource.
  private record StoredBroker(EmbeddedCluster broker) implements AutoCloseable, Store.CloseableResource {
    @Override
    public void close() {
      broker.destroy();
    }
  }
}
