package dev.holdfast.cli;

import java.util.HashSet;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Applies the networking and TLS system properties from the user's {@code JAVA_TOOL_OPTIONS} and
 * similar variables. The start script hides those variables from this JVM and passes their content
 * in {@code HOLDFAST_CALLER_JAVA_OPTIONS}. The properties are not put on the command line, where a
 * key store's password would be visible.
 */
final class NetworkProperties {

  private static final Pattern ARGUMENT = Pattern.compile("(?:[^\\s'\"]++|'[^']*'|\"[^\"]*\")++");
  private static final Pattern PROPERTY =
      Pattern.compile(
          "-D((?:javax\\.net\\.ssl|java\\.net|sun\\.net|jdk\\.net|jdk\\.tls|https?)\\.[^=]+"
              + "|java\\.security\\.properties|user\\.home)=(.*)");

  private NetworkProperties() {}

  static void apply(Map<String, String> environment, Properties properties) {
    // Properties that are already set, such as those from HOLDFAST_JAVA_OPTS, take precedence. The
    // exception is user.home, which the JVM always sets.
    Set<String> alreadySet = new HashSet<>(properties.stringPropertyNames());
    alreadySet.remove("user.home");
    Matcher argument =
        ARGUMENT.matcher(environment.getOrDefault("HOLDFAST_CALLER_JAVA_OPTIONS", ""));
    while (argument.find()) {
      Matcher property = PROPERTY.matcher(argument.group().replaceAll("(['\"])(.*?)\\1", "$2"));
      if (property.matches() && !alreadySet.contains(property.group(1))) {
        properties.setProperty(property.group(1), property.group(2));
      }
    }
  }
}
