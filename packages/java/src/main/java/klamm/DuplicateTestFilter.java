package klamm;

import org.junit.jupiter.api.TestTemplate;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Removes the ordinary test that JUnit discovers for a parameterized or repeated test with {@link
 * KlammTest}, which implies {@code @Test}. JUnit loads it as a service.
 */
public final class DuplicateTestFilter implements PostDiscoveryFilter {
  /** Called by JUnit. */
  public DuplicateTestFilter() {}

  @Override
  public FilterResult apply(TestDescriptor test) {
    boolean isDuplicate =
        test.getUniqueId().getLastSegment().getType().equals("method")
            && test.getUniqueId().getEngineId().filter("junit-jupiter"::equals).isPresent()
            && test.getSource().orElse(null) instanceof MethodSource source
            && AnnotationSupport.isAnnotated(source.getJavaMethod(), KlammTest.class)
            && AnnotationSupport.isAnnotated(source.getJavaMethod(), TestTemplate.class);
    return FilterResult.includedIf(!isDuplicate);
  }
}
