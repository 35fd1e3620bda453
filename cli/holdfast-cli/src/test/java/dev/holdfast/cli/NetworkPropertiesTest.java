package dev.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;

class NetworkPropertiesTest {

  @Test
  void trustStoreOption_isApplied_otherOptionsAreIgnored() {
    String options = "-Xmx1g -Djavax.net.debug=all '-Djavax.net.ssl.trustStore=/a b' -Dany=\"1 2\"";
    Properties properties = new Properties();
    NetworkProperties.apply(Map.of("HOLDFAST_CALLER_JAVA_OPTIONS", options), properties);
    assertThat(properties).containsOnly(Map.entry("javax.net.ssl.trustStore", "/a b"));
  }

  @Test
  void existingProperties_takePrecedence_exceptUserHome() {
    String options = "-Djavax.net.ssl.trustStore=/theirs -Duser.home=/first -Duser.home=/last";
    Properties properties = new Properties();
    properties.setProperty("javax.net.ssl.trustStore", "/ours");
    properties.setProperty("user.home", "?");
    NetworkProperties.apply(Map.of("HOLDFAST_CALLER_JAVA_OPTIONS", options), properties);
    assertThat(properties.values()).containsOnly("/ours", "/last");
  }
}
