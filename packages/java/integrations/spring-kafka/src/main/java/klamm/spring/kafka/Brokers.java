package klamm.spring.kafka;

import java.io.IOException;
import java.io.StringReader;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.support.PropertiesLoaderUtils;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.util.ReflectionUtils;

/** Starts the broker that an annotation describes, as {@code EmbeddedKafkaBrokerFactory} does. */
final class Brokers {
  /** Whether this is spring-kafka 3.0, which has only a ZooKeeper broker. */
  static final boolean IS_3_0 = !EmbeddedKafkaBroker.class.isInterface();

  private Brokers() {}

  /** Configures a broker, without starting it. */
  static EmbeddedCluster create(int count, int partitions, String... topics) {
    return IS_3_0 ? new EmbeddedCluster(count, partitions, topics) : Since31.create(count, partitions, topics);
  }

  /** Returns a broker as Spring's type. For 3.0, that is a proxy which never runs Spring's code. */
  static EmbeddedKafkaBroker asEmbeddedKafkaBroker(EmbeddedCluster broker) {
    if (broker instanceof EmbeddedKafkaBroker embedded) {
      return embedded;
    }
    ProxyFactory proxy = new ProxyFactory();
    proxy.setTargetClass(EmbeddedKafkaBroker.class);
    proxy.addAdvice((MethodInterceptor) call -> delegate(call, broker));
    return (EmbeddedKafkaBroker) proxy.getProxy();
  }

  private static Object delegate(MethodInvocation call, EmbeddedCluster broker) throws Throwable {
    String name = call.getMethod().getName();
    Method method = ReflectionUtils.findMethod(EmbeddedCluster.class, name, call.getMethod().getParameterTypes());
    if (method == null) {
      throw new UnsupportedOperationException("klamm's broker has no method " + name + "; " + EmbeddedKafkaSelector.OPT_OUT);
    }
    return AopUtils.invokeJoinpointUsingReflection(broker, method, call.getArguments());
  }

  /** Starts a broker. {@code resolve} resolves placeholders. */
  static EmbeddedCluster start(EmbeddedKafka annotation, UnaryOperator<String> resolve) {
    String[] topics = Stream.of(annotation.topics()).map(resolve).toArray(String[]::new);
    EmbeddedCluster broker = create(annotation.count(), annotation.partitions(), topics);
    broker.setAdminTimeout(annotation.adminTimeout());
    broker.setBrokerProperty("transaction.state.log.replication.factor", Math.min(3, annotation.count()));
    // This attribute exists from 3.1 to 3.3.
    if (IS_3_0 || Boolean.FALSE.equals(AnnotationUtils.getAnnotationAttributes(annotation).get("kraft"))) {
      broker.replaceZooKeeper();
    }
    if (annotation.ports().length != 1 || annotation.ports()[0] != 0) {
      broker.setKafkaPorts(annotation.ports());
    }
    if (!annotation.bootstrapServersProperty().isBlank()) {
      broker.setBrokerListProperty(annotation.bootstrapServersProperty());
    }
    if (!annotation.brokerPropertiesLocation().isBlank()) {
      load(resolve.apply(annotation.brokerPropertiesLocation()))
          .forEach((key, value) -> broker.setBrokerProperty(key, resolve.apply(value)));
    }
    Stream.of(annotation.brokerProperties()).map(resolve).map(Brokers::parse).forEach(broker::setBrokerProperties);
    broker.afterPropertiesSet();
    return broker;
  }

  /** Reads the properties file at a Spring resource location. */
  static Map<String, String> load(String location) {
    try {
      return toMap(PropertiesLoaderUtils.loadProperties(new DefaultResourceLoader().getResource(location)));
    } catch (IOException e) {
      throw new IllegalStateException("cannot read the broker properties " + location + ": " + e.getMessage(), e);
    }
  }

  private static Map<String, String> parse(String line) {
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(line));
    } catch (IOException | IllegalArgumentException e) {
      throw new IllegalStateException("invalid broker property \"" + line + "\": " + e.getMessage(), e);
    }
    return toMap(properties);
  }

  private static Map<String, String> toMap(Properties properties) {
    Map<String, String> map = new HashMap<>();
    properties.stringPropertyNames().forEach(key -> map.put(key, properties.getProperty(key)));
    return map;
  }

  /** Keeps the JVM from loading {@link KlammEmbeddedKafkaBroker} to verify the outer class. */
  private static final class Since31 {
    private Since31() {}

    static EmbeddedCluster create(int count, int partitions, String... topics) {
      return new KlammEmbeddedKafkaBroker(count, partitions, topics);
    }
  }
}
