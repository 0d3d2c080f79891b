package klamm.spring;

import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.springframework.beans.factory.config.InstantiationAwareBeanPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;

/**
 * The properties that connect an application to the cluster. They also replace every more specific
 * address under {@code spring.kafka}, such as {@code spring.kafka.producer.bootstrap-servers} and
 * {@code spring.kafka.admin.properties[bootstrap.servers]}, which would take precedence.
 */
final class ClusterPropertySource extends MapPropertySource {
  static final String BOOTSTRAP_SERVERS = "spring.kafka.bootstrap-servers";
  static final String SCHEMA_REGISTRY_URL = "spring.kafka.properties.schema.registry.url";

  /** The characters in which the relaxed spellings of a name differ, apart from their case. */
  private static final Pattern SEPARATORS = Pattern.compile("[^a-z0-9]");

  private static final Pattern LIST_INDEX = Pattern.compile("\\[\\d+]$");

  private final MutablePropertySources sources;

  private ClusterPropertySource(Map<String, Object> properties, MutablePropertySources sources) {
    super("klamm", properties);
    this.sources = sources;
  }

  /** Adds the properties to a context, with the highest precedence. */
  static void install(ConfigurableApplicationContext context, Map<String, Object> properties) {
    MutablePropertySources sources = context.getEnvironment().getPropertySources();
    ClusterPropertySource source = new ClusterPropertySource(properties, sources);
    sources.addFirst(source);
    // @DynamicPropertySource and DynamicPropertyRegistrar beans add their source in front later.
    context
        .getBeanFactory()
        .addBeanPostProcessor(
            new InstantiationAwareBeanPostProcessor() {
              @Override
              public Object postProcessBeforeInstantiation(Class<?> beanClass, String beanName) {
                if (sources.precedenceOf(source) != 0) {
                  sources.addFirst(source);
                }
                return null;
              }
            });
  }

  @Override
  public Object getProperty(String name) {
    String withoutIndex = LIST_INDEX.matcher(name).replaceFirst("");
    if (!withoutIndex.equals(name) && !isDefinedElsewhere(name)) {
      // A list would otherwise have no end.
      return null;
    }
    String letters = SEPARATORS.matcher(withoutIndex.toLowerCase(Locale.ROOT)).replaceAll("");
    if (letters.startsWith("springkafka") && letters.endsWith("bootstrapservers")) {
      return super.getProperty(BOOTSTRAP_SERVERS);
    }
    if (letters.startsWith("springkafka") && letters.endsWith("schemaregistryurl")) {
      return super.getProperty(SCHEMA_REGISTRY_URL);
    }
    return super.getProperty(name);
  }

  @Override
  public boolean containsProperty(String name) {
    return getProperty(name) != null;
  }

  private boolean isDefinedElsewhere(String name) {
    return sources.stream()
        .filter(other -> other instanceof MapPropertySource && !(other instanceof ClusterPropertySource))
        .anyMatch(other -> other.containsProperty(name));
  }
}
