package dev.holdfast.spring.starter.setups;

import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;

/**
 * Keeps Spring Cloud's beans out of all tests of this module, which needs only its refresh scope.
 * An exclusion by property would not do, because some tests override that property.
 */
final class SpringCloudFilter implements AutoConfigurationImportFilter {

  @Override
  public boolean[] match(String[] candidates, AutoConfigurationMetadata metadata) {
    boolean[] matches = new boolean[candidates.length];
    for (int i = 0; i < candidates.length; i++) {
      // An earlier filter sets the candidates that it rejects to null.
      matches[i] = candidates[i] == null || !candidates[i].startsWith("org.springframework.cloud.");
    }
    return matches;
  }
}
