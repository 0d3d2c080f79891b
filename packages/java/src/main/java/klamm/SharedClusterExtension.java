package klamm;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeTestExecutionCallback;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * The base class of the JUnit extensions that start a {@link TestRun} before each test. It runs
 * {@code @BeforeAll} and {@code @AfterAll} methods between the tests of other classes, and gives
 * each dynamic test its own turn.
 */
public abstract class SharedClusterExtension
    implements InvocationInterceptor, BeforeTestExecutionCallback, AfterTestExecutionCallback, AfterAllCallback {
  private static final Namespace NAMESPACE = Namespace.create(SharedClusterExtension.class);
  private static final String PARALLEL_PARAMETER = "junit.jupiter.execution.parallel.enabled";

  /** A {@code @TestFactory} method, and the extension that runs its dynamic tests. */
  private record Factory(String name, List<Turn> turns, SharedClusterExtension extension) {}

  /** Called by subclasses. */
  protected SharedClusterExtension() {}

  /**
   * Returns the shared clusters that a {@code @BeforeAll} or {@code @AfterAll} method can use.
   *
   * @param method the method and its arguments
   * @param context the context of its class
   * @return the clusters that have started
   */
  protected abstract List<Klamm> clustersOfFixture(ReflectiveInvocationContext<Method> method, ExtensionContext context);

  @Override
  public final void interceptBeforeAllMethod(
      Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    try (var _ = Fixture.enter(clustersOfFixture(method, context))) {
      invocation.proceed();
    }
  }

  @Override
  public final void interceptAfterAllMethod(
      Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    interceptBeforeAllMethod(invocation, method, context);
  }

  @Override
  public void beforeTestExecution(ExtensionContext context) {
    List<Turn> turns = Turn.ofStartingTest();
    turns.forEach(Turn::markTestStarted);
    if (!turns.isEmpty() && AnnotationSupport.isAnnotated(context.getTestMethod(), TestFactory.class)) {
      context.getStore(NAMESPACE).put(Factory.class, new Factory(name(context), turns, this));
    }
  }

  @Override
  public final <T> T interceptTestFactoryMethod(
      Invocation<T> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context) throws Throwable {
    T tests = invocation.proceed();
    Factory factory = factory(context);
    if (factory == null || !isConcurrent(context)) {
      return tests;
    }
    // A thread that waits for dynamic tests runs other tests meanwhile, and those need the turn.
    boolean hadFaults = Turn.releaseAll(factory.turns());
    if (hadFaults) {
      throw new ExtensionConfigurationException(
          factory.name()
              + " injects a fault before its dynamic tests, but they run concurrently with other tests on a shared"
              + " cluster; inject it in each dynamic test, or annotate the method with @Execution(SAME_THREAD)");
    }
    return tests;
  }

  @Override
  public final void interceptDynamicTest(
      Invocation<Void> invocation, DynamicTestInvocationContext test, ExtensionContext context) throws Throwable {
    Factory factory = factory(context);
    if (factory == null) {
      invocation.proceed();
      return;
    }
    String name = factory.name() + " " + context.getDisplayName();
    List<Turn> turns = factory.turns().stream().map(parent -> new Turn(parent.klamm(), name, parent)).toList();
    // A concurrent factory resumes around each dynamic test, which then sees the factory's records.
    List<Turn> resumed = factory.turns().stream().filter(turn -> !turn.isTaken()).map(Turn::resumption).toList();
    List<Turn> all = Stream.concat(resumed.stream(), turns.stream()).toList();
    all.forEach(Turn::markTestStarted);
    Turn.takeInOrder(all);
    try {
      runDynamicTest(invocation, new TestRun(turns));
    } finally {
      Turn.releaseAll(resumed);
    }
  }

  private static void runDynamicTest(Invocation<Void> invocation, TestRun run) throws Throwable {
    Throwable failure = null;
    try {
      invocation.proceed();
    } catch (Throwable thrown) {
      failure = run.diagnose(thrown);
      throw failure;
    } finally {
      run.finish(failure);
    }
  }

  @Override
  public final void afterTestExecution(ExtensionContext context) {
    Factory factory = factory(context);
    if (factory != null) {
      // The factory's @AfterEach methods follow.
      Turn.takeInOrder(factory.turns());
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    ClassClusters used = context.getStore(NAMESPACE).remove(ClassClusters.class, ClassClusters.class);
    if (used != null) {
      used.finish();
    }
  }

  /**
   * Checks and undoes the faults of a class's fixtures when the class ends, or when the last class that
   * is using the cluster does.
   *
   * @param context the context of the class. A nested class ends with an enclosing class that has called this
   * @param klamm a cluster that outlives the class
   */
  protected static synchronized void restoreAfterClass(ExtensionContext context, Klamm klamm) {
    Store store = context.getStore(NAMESPACE);
    if (store.get(ClassClusters.class) == null) {
      store.put(ClassClusters.class, new ClassClusters());
    }
    store.get(ClassClusters.class, ClassClusters.class).add(klamm);
  }

  /**
   * Returns the name of a test or a class, for reports and messages.
   *
   * @param context its context
   * @return such as {@code shop.OrdersTest.charges}
   */
  protected static String name(ExtensionContext context) {
    String tests = context.getRequiredTestClass().getName();
    String name = context.getTestMethod().map(test -> tests + "." + test.getName()).orElse(tests);
    // A parameterized test has several invocations, each with its own display name.
    boolean hasRuns = context.getParent().flatMap(ExtensionContext::getTestMethod).isPresent();
    return hasRuns ? name + " " + context.getDisplayName() : name;
  }

  /**
   * Returns the values of the static fields of a test's class, its superclasses and its enclosing test classes.
   *
   * @param <T> the type of the fields
   * @param type the class of that type
   * @param context the context of a test or a class
   * @return the values that are not null
   */
  protected static <T> List<T> staticFields(Class<T> type, ExtensionContext context) {
    Predicate<Field> isWanted = field -> Modifier.isStatic(field.getModifiers()) && type.isAssignableFrom(field.getType());
    List<T> values = new ArrayList<>();
    if (context.getElement().orElse(null) instanceof Class<?> tests) {
      for (Field field : ReflectionSupport.findFields(tests, isWanted, HierarchyTraversalMode.TOP_DOWN)) {
        ReflectionSupport.tryToReadFieldValue(field, null).toOptional().map(type::cast).ifPresent(values::add);
      }
    }
    context.getParent().ifPresent(parent -> values.addAll(staticFields(type, parent)));
    return values;
  }

  /** Returns the factory in progress, or null if there is none or another extension runs its tests. */
  private Factory factory(ExtensionContext context) {
    Factory factory = context.getStore(NAMESPACE).get(Factory.class, Factory.class);
    return factory != null && factory.extension().equals(this) ? factory : null;
  }

  private static boolean isConcurrent(ExtensionContext context) {
    boolean isParallel = context.getConfigurationParameter(PARALLEL_PARAMETER, Boolean::parseBoolean).orElse(false);
    return isParallel && context.getExecutionMode() == ExecutionMode.CONCURRENT;
  }
}
