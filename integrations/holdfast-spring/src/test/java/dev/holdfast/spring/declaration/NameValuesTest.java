package dev.holdfast.spring.declaration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.declaration.LockName.Use;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.testing.LogCapture;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.InetAddress;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.xml.datatype.DatatypeFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.util.ClassUtils;

/** Values that only cause a warning, in each form of expression. Names must be plain SpEL's. */
@SuppressWarnings("JavaUtilDate") // Applications pass these types.
class NameValuesTest {
  private static final BigDecimal DECIMAL = new BigDecimal("7.00");
  private static final ZonedDateTime UTC = ZonedDateTime.parse("2027-03-01T01:00Z");
  private static final ZonedDateTime SEOUL = UTC.withZoneSameInstant(ZoneOffset.ofHours(9));

  record Key(Object part) {}

  /** Prints one field, as Lombok and Kotlin do. */
  static class Data {
    final Object shown;
    final Object hidden = DECIMAL;
    final Data parent = this;

    Data(Object shown) {
      this.shown = shown;
    }

    @Override
    public String toString() {
      return "Data(shown=" + shown + ", parent=7.00)";
    }
  }

  public static class Keys {
    public Object same(Object v) {
      return v;
    }

    public String format(Object v) {
      return "key";
    }
  }

  @Test
  void equalValues_warn_andThePrintedRemedyGivesOneName() throws Exception {
    DatatypeFactory xml = DatatypeFactory.newInstance();
    byte[] address = {127, 0, 0, 1};
    for (List<?> pair :
        List.<List<?>>of(
            List.of(new Date(0), new Timestamp(0)),
            List.of(java.sql.Date.valueOf("2027-03-01")),
            List.of(Time.valueOf("10:00:00")),
            List.of(GregorianCalendar.from(UTC), GregorianCalendar.from(SEOUL)),
            List.of(UTC, SEOUL, UTC.toOffsetDateTime(), SEOUL.toOffsetDateTime()),
            List.of(UTC.toOffsetDateTime().toOffsetTime(), SEOUL.toOffsetDateTime().toOffsetTime()),
            List.of(new BigDecimal("7"), DECIMAL),
            List.of(InetAddress.getByAddress(address), InetAddress.getByAddress("host", address)),
            List.of(
                xml.newXMLGregorianCalendar(GregorianCalendar.from(UTC)),
                xml.newXMLGregorianCalendar(GregorianCalendar.from(SEOUL))))) {
      Set<List<String>> names = new HashSet<>();
      for (Object value : pair) {
        String remedy = "#v" + assertWarns("#v", value).replaceAll(".*; use its |\\. .*", "");
        assertSilent(remedy, value);
        assertSilent("'a' + " + remedy, value);
        names.add(evaluate(remedy, value, Use.SINGLE, true));
      }
      assertThat(names).hasSize(1);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "#v",
        "'a' + #v",
        "#v + 'a'",
        "'a'.concat(#v.toString())",
        "T(String).format('a%s', #v)",
        "'a%s'.formatted(#v)",
        "T(String).join(':', 'a', '' + #v)",
        "#v?.toString()",
        "#v.toString().trim()",
        "true ? #v : 'none'",
        "'a' + (#v ?: 'none')",
        "{#v}[0]",
        "@keys.same(#v)",
        "args[0]"
      })
  void everyForm_warnsOfVaryingValuesOnly(String expression) {
    for (Object value :
        List.of(
            DECIMAL,
            new Date(0),
            SEOUL,
            new Key(new Key(DECIMAL)),
            new Key(List.of(SEOUL)),
            new Key(Map.of(1, Optional.of(SEOUL))),
            new Key(Set.of(1, 2)),
            new Data(SEOUL))) {
      assertWarns(expression, value);
    }
    for (Object value :
        List.of(
            "a",
            7,
            7L,
            7.5,
            BigInteger.TEN,
            LocalDate.EPOCH,
            Instant.EPOCH,
            UUID.randomUUID(),
            DayOfWeek.MONDAY,
            new Key(new Key(7)),
            new Key(new TreeSet<>(Set.of(1, 2))),
            new Data(7))) {
      assertSilent(expression, value);
    }
  }

  @Test
  void conversions_warn_unlessTheValueIsNormalized() {
    assertWarns("T(String).valueOf(#v)", SEOUL);
    assertWarns("'a'.concat(#v)", DECIMAL);
    assertWarns("#v.toPlainString()", DECIMAL);
    assertSilent("'a' + (#v + #v).stripTrailingZeros()", DECIMAL);
    assertSilent("#v.setScale(3).abs().toString()", DECIMAL);
    assertSilent("'%.2f'.formatted(#v) + T(String).format('%.2f', #v)", DECIMAL);
    assertWarns("#v.part().toString()", new Key(SEOUL));
    assertWarns("#v?.part.toString()", new Key(SEOUL));
    assertSilent("T(String).format('%tQ', #v)", new Date(0));
    assertSilent("T(java.text.MessageFormat).format('{0,number,0.00}', #v)", DECIMAL);
    assertSilent("#v.toString() == '1' ? 'a' : 'b'", SEOUL);
    assertSilent("#v > 5 ? 'large' : 'small'", DECIMAL);
    assertSilent("@keys.format(#v)", DECIMAL);
    assertSilent("T(java.time.format.DateTimeFormatter).ISO_INSTANT.format(#v)", SEOUL);
  }

  @Test
  void hashCodes_warnIfTheyVary() {
    for (String expression : List.of("#v.hashCode()", "T(java.util.Objects).hash(1, #v)")) {
      for (Object value :
          List.of(new Object(), DayOfWeek.MONDAY, new Key(DayOfWeek.MONDAY), DECIMAL)) {
        assertThat(assertWarns(expression, value)).contains("hash code");
      }
      for (Object value : List.of("a", 7, new Date(0), new Key("a"), new Key(Set.of(1, 2)))) {
        assertSilent(expression, value);
      }
    }
    assertSilent("#v.name().hashCode()", DayOfWeek.MONDAY);
    assertSilent("T(java.util.Arrays).hashCode(#v)", new int[] {1});
  }

  @Test
  void valueThatIsRejectedElsewhere_onlyWarnsBehindAConversion() {
    for (Object value :
        List.of(Optional.empty(), Optional.of(1), List.of(), Set.of(1, 2), new Key(null))) {
      assertWarns("#v.toString()", value);
    }
    assertSilent("T(java.util.Objects).toString(#v, 'none')", null);
    assertSilent("new java.net.URI(#v, 'a', #v)", null);
  }

  @Test
  void elementsOfSeveralNames_areChecked() {
    for (String expression : List.of("#v", "#v.toArray()", "#v.![#this]", "{#v[0].abs()}")) {
      assertThat(evaluate(expression, List.of(DECIMAL), Use.ONE_OF_SEVERAL, false))
          .containsExactly("7.00");
      assertThatThrownBy(() -> evaluate(expression, List.of(DECIMAL), Use.ONE_OF_SEVERAL, true))
          .hasMessageContaining("BigDecimal");
    }
    assertThat(evaluate("#v.![stripTrailingZeros()]", List.of(DECIMAL), Use.ONE_OF_SEVERAL, true))
        .containsExactly("7");
  }

  @Test
  void strictMode_failsForACollectionOrOptional() {
    for (Object value : List.of(List.of(1), Optional.of(1))) {
      assertThatThrownBy(() -> evaluate("#v", value, Use.SINGLE, true))
          .isInstanceOf(LockedDeclarationException.class);
    }
  }

  @Test
  void receiver_isEvaluatedOnce() {
    AtomicInteger calls = new AtomicInteger();
    evaluate("#v.incrementAndGet().toString()", calls, Use.SINGLE, true);
    assertThat(calls).hasValue(1);
  }

  private static String assertWarns(String expression, Object value) {
    Reporter.forgetAll();
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
      for (Use use : Use.values()) {
        assertThat(evaluate(expression, value, use, false))
            .containsExactly(plain(expression, value));
        assertThatThrownBy(
                () -> evaluate(expression, value, use, true), "%s of %s", expression, value)
            .isInstanceOf(LockedDeclarationException.class);
      }
      assertThat(warnings.messages())
          .doesNotHaveDuplicates()
          .allMatch(it -> it.startsWith("Keys.same"));
      return warnings.messages().get(0);
    }
  }

  private static void assertSilent(String expression, Object value) {
    for (Use use : Use.values()) {
      assertThat(evaluate(expression, value, use, true)).containsExactly(plain(expression, value));
    }
  }

  private static String plain(String expression, Object value) {
    StandardEvaluationContext context = new StandardEvaluationContext();
    context.setVariable("v", value);
    context.setBeanResolver((_, name) -> new Keys());
    return String.valueOf(
        new SpelExpressionParser()
            .parseExpression(expression.replace("args[0]", "#v"))
            .getValue(context));
  }

  private static List<String> evaluate(String expression, Object value, Use use, boolean strict) {
    StandardEnvironment environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .addFirst(new MapPropertySource("test", Map.of("holdfast.spring.strict", strict)));
    DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
    beans.registerSingleton("environment", environment);
    beans.registerSingleton("keys", new Keys());
    Method method = ClassUtils.getMethod(Keys.class, "same", Object.class);
    return new LockName("#{" + expression + "}", "Keys.same", method, beans, use)
        .evaluate(new Keys(), new Object[] {value}, Keys.class);
  }
}
