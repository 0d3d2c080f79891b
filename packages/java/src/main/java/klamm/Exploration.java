package klamm;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExecutableInvoker;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;

/** Reruns a test once for each fault that could affect it; see {@link KlammTest#explore}. */
final class Exploration {
  private final ExtensionContext context;
  private final String query;
  private final Supplier<Klamm> newCluster;
  private final Consumer<Klamm> provide;

  /** The result of one run. {@code failure} is null if the test passed. */
  private record Run(List<String> fired, List<String> tokens, Throwable failure) {
    boolean isBroken() {
      return failure != null && !fired.isEmpty();
    }
  }

  /** Creates an exploration. {@code provide} makes a cluster the value of {@link Klamm} parameters. */
  Exploration(ExtensionContext context, KlammTest test, Supplier<Klamm> newCluster, Consumer<Klamm> provide) {
    this.context = context;
    this.newCluster = newCluster;
    this.provide = provide;
    query = "?faults=" + Api.part(test.faults()) + "&ignore_clients=" + Api.part(String.join(",", test.ignoreClients()));
  }

  /** Throws an {@link AssertionError} if the test fails twice under the same fault. */
  void run() {
    List<String> tokens = withoutFaults();
    List<String> failures = new ArrayList<>();
    int passed = 0;
    for (String token : tokens) {
      Run run = execute(Map.of("token", token));
      if (run.isBroken() && execute(Map.of("token", token)).isBroken()) {
        String snippet = "In a test: klamm.replayFault(\"" + token + "\");";
        failures.add(String.join("\n", run.fired()) + "\nThen the test failed: " + run.failure() + "\n" + snippet);
      } else if (run.failure() != null || run.fired().isEmpty()) {
        Client.warn((run.failure() != null ? "flaky: " : "never fired: ") + token);
      } else {
        passed++;
      }
    }
    if (!failures.isEmpty()) {
      // The machine or a shared resource may have broken the test in the meantime.
      withoutFaults();
      String heading = "FAILED under " + failures.size() + " of " + tokens.size() + " faults\n\n";
      throw new AssertionError(heading + String.join("\n\n", failures));
    }
    if (passed == 0) {
      throw new AssertionError("no fault was tested; check that the test produces or consumes on its cluster");
    }
  }

  /** Runs the test without faults, and returns the tokens of the faults to try. */
  private List<String> withoutFaults() {
    Run run = execute(Map.of());
    if (run.failure() != null) {
      throw new AssertionError(
          "the test passed once, but failed when it was run again without faults; an explored test must not"
              + " depend on static state or on fields that other extensions inject",
          run.failure());
    }
    return run.tokens();
  }

  private Run execute(Map<String, ?> faults) {
    Constructor<?> constructor = constructor();
    Klamm klamm = newCluster.get();
    try {
      provide.accept(klamm);
      klamm.api().post("/v1/exploration", faults);
      Throwable failure = invokeTest(constructor);
      Json state = klamm.api().get("/v1/exploration" + query);
      return new Run(texts(state.get("fired")), texts(state.get("tokens")), failure);
    } finally {
      klamm.stop();
    }
  }

  private Constructor<?> constructor() {
    Constructor<?>[] constructors = context.getRequiredTestClass().getDeclaredConstructors();
    if (constructors.length != 1 || context.getRequiredTestInstances().getAllInstances().size() > 1) {
      throw new ExtensionConfigurationException(
          "@KlammTest(explore = true) needs a test class that has one constructor and is not @Nested");
    }
    return constructors[0];
  }

  /** Runs the test and its lifecycle methods on a new instance, and returns the first failure or null. */
  private Throwable invokeTest(Constructor<?> constructor) {
    ExecutableInvoker invoker = context.getExecutableInvoker();
    Class<?> tests = context.getRequiredTestClass();
    Object instance = invoker.invoke(constructor);
    List<Method> steps =
        new ArrayList<>(AnnotationSupport.findAnnotatedMethods(tests, BeforeEach.class, HierarchyTraversalMode.TOP_DOWN));
    steps.add(context.getRequiredTestMethod());
    List<Throwable> failures = new ArrayList<>();
    attempt(() -> steps.forEach(method -> invoker.invoke(method, instance)), failures);
    for (Method method : AnnotationSupport.findAnnotatedMethods(tests, AfterEach.class, HierarchyTraversalMode.BOTTOM_UP)) {
      attempt(() -> invoker.invoke(method, instance), failures);
    }
    return failures.isEmpty() ? null : failures.get(0);
  }

  private static void attempt(Runnable action, List<Throwable> failures) {
    try {
      action.run();
    } catch (Exception | AssertionError failure) {
      // JUnit rethrows checked exceptions without declaring them.
      failures.add(failure);
    }
  }

  private static List<String> texts(Json list) {
    return list.list().stream().map(Json::text).toList();
  }
}
