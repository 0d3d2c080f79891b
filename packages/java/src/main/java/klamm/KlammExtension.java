package klamm;

import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;
import org.opentest4j.TestAbortedException;

/** The JUnit extension that starts and stops clusters for {@link KlammTest}. */
public final class KlammExtension implements ParameterResolver, AfterEachCallback, AfterAllCallback {
  private static final Namespace NAMESPACE = Namespace.create(KlammExtension.class);

  /** Called by JUnit. */
  public KlammExtension() {}

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Klamm.class;
  }

  @Override
  public Klamm resolveParameter(ParameterContext parameter, ExtensionContext context) {
    Optional<ExtensionContext> annotated = annotated(context);
    Optional<Klamm> spring = annotated.flatMap(KlammExtension::ofSpring);
    if (spring.isPresent()) {
      return spring.get();
    }
    Optional<KlammTest> test = annotated.flatMap(KlammExtension::annotation);
    boolean shared = test.isPresent() && test.get().shared();
    if (!shared && context.getTestMethod().isEmpty()) {
      throw new ParameterResolutionException(
          "a per-test cluster is not available in a constructor or a @BeforeAll method;"
              + " use @KlammTest(shared = true) to share one cluster in the class");
    }
    Store store = (shared ? annotated.get() : context).getStore(NAMESPACE);
    // Tests of one class may run in parallel and share a cluster.
    synchronized (KlammExtension.class) {
      Klamm klamm = store.get(Klamm.class, Klamm.class);
      if (klamm == null) {
        klamm = Klamm.start(test.map(it -> options(it, UnaryOperator.identity())).orElse(options -> {}));
        store.put(Klamm.class, klamm);
      }
      return klamm;
    }
  }

  @Override
  public void afterEach(ExtensionContext context) {
    Store store = context.getStore(NAMESPACE);
    Klamm own = store.remove(Klamm.class, Klamm.class);
    if (own != null) {
      close(own, context);
      return;
    }
    Klamm shared = store.get(Klamm.class, Klamm.class);
    if (shared == null) {
      shared = annotated(context).flatMap(KlammExtension::ofSpring).orElse(null);
    }
    if (shared != null) {
      end(shared, context);
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    Klamm shared = context.getStore(NAMESPACE).remove(Klamm.class, Klamm.class);
    if (shared != null) {
      close(shared, context);
    }
  }

  private static void close(Klamm klamm, ExtensionContext context) {
    if (klamm.isStopped()) {
      return;
    }
    try {
      end(klamm, context);
    } finally {
      klamm.stop();
    }
  }

  /** Cleans up after a test, and writes a report if it failed. */
  private static void end(Klamm klamm, ExtensionContext context) {
    Throwable failure = context.getExecutionException().orElse(null);
    if (failure != null && !(failure instanceof TestAbortedException)) {
      klamm.report(name(context), failure);
    }
    try {
      klamm.end();
    } catch (AssertionError unfired) {
      // Report only the first failure.
      if (failure == null) {
        klamm.report(name(context), unfired);
        throw unfired;
      }
    }
  }

  private static String name(ExtensionContext context) {
    String tests = context.getRequiredTestClass().getName();
    String name = context.getTestMethod().map(test -> tests + "." + test.getName()).orElse(tests);
    // A parameterized test has several invocations, each with its own display name.
    boolean hasRuns = context.getParent().flatMap(ExtensionContext::getTestMethod).isPresent();
    return hasRuns ? name + " " + context.getDisplayName() : name;
  }

  /**
   * Converts an annotation to cluster options.
   *
   * @param test the annotation
   * @param resolve resolves placeholders in topics and server properties
   * @return the argument for {@link Klamm#start(Consumer)}
   */
  public static Consumer<KlammOptions> options(KlammTest test, UnaryOperator<String> resolve) {
    return options -> {
      options.brokers(test.brokers()).controllers(test.controllers());
      Arrays.stream(test.topics()).map(resolve).forEach(options::topic);
      Arrays.stream(test.config()).map(resolve).forEach(options::config);
      Arrays.stream(test.users()).forEach(options::user);
      if (!test.secure().isEmpty()) {
        options.secure(test.secure());
      }
      if (!test.kafkaVersion().isEmpty()) {
        options.kafkaVersion(test.kafkaVersion());
      }
    };
  }

  /** Returns the context of the nearest annotated test or class. */
  private static Optional<ExtensionContext> annotated(ExtensionContext context) {
    return annotation(context).isPresent()
        ? Optional.of(context)
        : context.getParent().flatMap(KlammExtension::annotated);
  }

  private static Optional<KlammTest> annotation(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getElement(), KlammTest.class);
  }

  /**
   * Returns the cluster in the Spring application context, if the annotation is on a Spring test
   * class.
   */
  private static Optional<Klamm> ofSpring(ExtensionContext annotated) {
    return annotated.getTestMethod().isEmpty() && Spring.IS_PRESENT
        ? SpringClusters.find(annotated)
        : Optional.empty();
  }

  /** Caches whether Spring is on the classpath. */
  private static final class Spring {
    static final boolean IS_PRESENT =
        Failure.isOnClasspath("org.springframework.test.context.junit.jupiter.SpringExtension");
  }
}
