package dev.holdfast.spring.report;

import dev.holdfast.spring.support.Switches;
import java.util.List;
import java.util.regex.Pattern;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.Environment;

/**
 * The properties of strict mode: whether it is on, and which places are exempt. A <em>place</em> is
 * a class or one of its methods, as in {@code com.shop.Orders} or {@code Orders.pay(long)}.
 * Immutable.
 *
 * @param exemptions the entries of the property, which has one empty entry if it is not set
 */
record StrictMode(boolean enabled, List<String> exemptions) {
  /** For code that cannot read the properties. Its messages offer no exemption. */
  static final StrictMode OFF = new StrictMode(false, List.of());

  private static final String EXEMPT = "holdfast.spring.strict-exempt";

  // Compiled once, because every call of an exempt place is compared with the list.
  private static final Pattern PARAMETERS_OR_SPACE = Pattern.compile("\\([^)]*\\)|\\s");
  private static final Pattern QUALIFIER = Pattern.compile("[^,]*[.$](?=\\p{Lu})");
  private static final Pattern KOTLIN_NAME = Pattern.compile("^(\\w+)[.$](\\p{Ll}\\w*)[-$].*");

  /** Reads the properties of the factory's context. */
  static StrictMode of(BeanFactory beans) {
    if (Switches.isOn(beans, "holdfast.spring.strict")) {
      return new StrictMode(true, readExemptions(beans));
    }
    try {
      return new StrictMode(false, readExemptions(beans));
    } catch (RuntimeException unreadable) {
      // For example, the list has a placeholder that only the tests define.
      return OFF;
    }
  }

  private static List<String> readExemptions(BeanFactory beans) {
    Environment environment = beans.getBean("environment", Environment.class);
    StringBuilder places = new StringBuilder(environment.getProperty(EXEMPT, ""));
    for (int i = 0; environment.containsProperty(EXEMPT + "[" + i + "]"); i++) {
      places.append(',').append(environment.getProperty(EXEMPT + "[" + i + "]"));
    }
    return List.of(normalize(places.toString()).split(",", -1));
  }

  /** Leaves only {@code Class} or {@code Class.method}, because some places have no package. */
  private static String normalize(String places) {
    String names = PARAMETERS_OR_SPACE.matcher(places).replaceAll("");
    return QUALIFIER.matcher(names.replace("::", ".").replace('#', '.')).replaceAll("");
  }

  boolean offersExemptions() {
    return !exemptions.isEmpty();
  }

  /** Whether the application has listed the place, whose warnings are then not logged. */
  boolean isExempt(String place) {
    return lists(place, exemptions.stream().filter(it -> !it.isEmpty()).toList());
  }

  /**
   * Whether this is a strict context, and the place is not exempt. An empty entry matches the
   * methods of an anonymous bean class, so those only cause warnings.
   */
  boolean appliesTo(String place) {
    return enabled && !lists(place, exemptions);
  }

  private static boolean lists(String place, List<String> entries) {
    if (entries.isEmpty()) {
      return false;
    }
    String compiled = normalize(place) + ".";
    String source = sourceName(place) + ".";
    return entries.stream()
        .anyMatch(it -> compiled.startsWith(it + ".") || source.startsWith(it + "."));
  }

  /**
   * Kotlin compiles {@code Orders.pay} to names such as {@code Orders.pay-CE2eFd8}, and its lambdas
   * to classes such as {@code Orders$pay$1}.
   */
  private static String sourceName(String place) {
    return KOTLIN_NAME.matcher(normalize(place)).replaceFirst("$1.$2");
  }

  /** The sentence that says how to exempt the place. */
  static String exemptionAdvice(String place) {
    return "If it is safe, add %s to %s".formatted(sourceName(place), EXEMPT);
  }

  /** The same for a release in a helper, which may be safe in only some transactions. */
  static String exemptionAdvice(String helper, String transaction) {
    return ("If it is safe for every caller, add %s to %s. If only this transaction's releases are"
            + " safe, add %s to that list instead")
        .formatted(sourceName(helper), EXEMPT, sourceName(transaction));
  }
}
