package klamm.spring.kafka;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Set;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.condition.EmbeddedKafkaCondition;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.junit.jupiter.SpringExtension;
import org.springframework.util.ReflectionUtils;

/** All access to Spring's private members. Spring has no API to replace the embedded broker. */
final class SpringInternals {
  private SpringInternals() {}

  static MergedContextConfiguration configuration(TestContext test) {
    Field field = field(test.getClass(), null, MergedContextConfiguration.class);
    return (MergedContextConfiguration) ReflectionUtils.getField(field, test);
  }

  static void setCustomizers(MergedContextConfiguration config, Set<ContextCustomizer> customizers) {
    Field field = field(MergedContextConfiguration.class, "contextCustomizers", Set.class);
    ReflectionUtils.setField(field, config, customizers);
  }

  /** Returns the test context of a class that runs with {@link SpringExtension}. */
  static TestContext testContext(ExtensionContext context) {
    Method method = ReflectionUtils.findMethod(SpringExtension.class, "getTestContextManager", ExtensionContext.class);
    if (method == null) {
      throw unsupported(SpringExtension.class, "getTestContextManager");
    }
    ReflectionUtils.makeAccessible(method);
    return ((TestContextManager) ReflectionUtils.invokeMethod(method, null, context)).getTestContext();
  }

  /** Makes {@link EmbeddedKafkaCondition} provide and destroy this broker, instead of its own. */
  @SuppressWarnings("unchecked")
  static void setConditionBroker(ExtensionContext context, EmbeddedKafkaBroker broker) {
    Object key = ReflectionUtils.getField(field(EmbeddedKafkaCondition.class, "EMBEDDED_BROKER", String.class), null);
    Object current = ReflectionUtils.getField(field(EmbeddedKafkaCondition.class, "BROKERS", ThreadLocal.class), null);
    context.getStore(Namespace.create(EmbeddedKafkaCondition.class, context)).put(key, broker);
    ((ThreadLocal<EmbeddedKafkaBroker>) current).set(broker);
  }

  /** Finds a field. A null name matches any field of the type. */
  private static Field field(Class<?> owner, String name, Class<?> type) {
    Field field = ReflectionUtils.findField(owner, name, type);
    if (field == null) {
      throw unsupported(owner, name == null ? type.getSimpleName() : name);
    }
    ReflectionUtils.makeAccessible(field);
    return field;
  }

  private static IllegalStateException unsupported(Class<?> owner, String member) {
    return new IllegalStateException(
        "klamm does not support this version of Spring: "
            + owner.getName()
            + " has no "
            + member
            + "; upgrade klamm, or, "
            + EmbeddedKafkaSelector.OPT_OUT);
  }
}
