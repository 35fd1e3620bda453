package dev.holdfast.spring.boot.properties;

import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.util.List;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Warns about property values that are valid, but probably do not mean what their author intended.
 * It does not correct them, because instances that run an older release would then interpret the
 * same configuration differently.
 */
public final class SuspectValues {

  /** Read by {@code @ConditionalOnProperty}, for which everything but "false" is true. */
  private static final List<String> SWITCHES =
      List.of("holdfast.enabled", "holdfast.observations.enabled", "holdfast.test.memory");

  private static final String INVISIBLE = "[\\p{Z}\\p{Cc}\\p{Cf}]";

  private SuspectValues() {}

  public static void report(Environment environment) {
    Binder binder = Binder.get(environment);
    PropertyNames.DURATIONS.stream()
        .map(PropertyNames.PREFIX::concat)
        .forEach(name -> checkUnit(name, valueOf(binder, name).strip()));
    SWITCHES.forEach(name -> checkSwitch(name, valueOf(binder, name)));
    checkKeyPrefix(valueOf(binder, "holdfast.key-prefix"));
  }

  private static String valueOf(Binder binder, String name) {
    return String.valueOf(binder.bind(name, String.class).orElse(""));
  }

  private static void checkUnit(String name, String value) {
    if (value.matches("\\+?0*[1-9]\\d*")) {
      Reporter.LOG_ONLY.report(Warning.DURATION_WITHOUT_UNIT, name, value);
    }
  }

  private static void checkSwitch(String name, String value) {
    if (!value.equalsIgnoreCase("false") && value.strip().matches("(?i)false|no|off|0")) {
      Reporter.LOG_ONLY.report(Warning.SWITCH_STAYS_ON, name, value);
    }
  }

  private static void checkKeyPrefix(String value) {
    String problem;
    if (value.matches("(?s).*[\\xC2-\\xF4][\\x80-\\xBF].*")) {
      problem = "contains UTF-8 text that was read as ISO 8859-1, as in a .properties file";
    } else if (value.matches("(?s)" + INVISIBLE + ".*|.*" + INVISIBLE)) {
      problem = "begins or ends with a space or an invisible character";
    } else if (value.matches("(?s)[\"'‘“„].*")) {
      problem = "begins with a quotation mark";
    } else if (value.matches("(?s).*\\s#.*")) {
      problem = "contains a comment";
    } else {
      return;
    }
    Reporter.LOG_ONLY.report(Warning.SUSPECT_KEY_PREFIX, problem);
  }
}
