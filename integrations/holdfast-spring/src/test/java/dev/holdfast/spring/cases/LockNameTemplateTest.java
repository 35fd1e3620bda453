package dev.holdfast.spring.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.TestApplication;
import dev.holdfast.testing.LogCapture;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.stereotype.Component;

/**
 * Each form of lock name template evaluates as documented, never to the expression's source text.
 *
 * <p>A value in a lock name is <i>stable</i> if its text is the same in every process, unlike an
 * identity hash code. An <i>ambiguous</i> value, such as an {@code Optional} or a {@code HashSet},
 * is probably a mistake and causes a warning.
 */
class LockNameTemplateTest {

  private static final String STORE = "memory://LockNameTemplateTest";

  /** Each method returns the name of its lock. */
  @Component("named")
  static class Named {

    /** Called from lock name expressions. */
    public String key() {
      return "of a bean";
    }

    @Locked("order")
    public @Nullable String text(@Nullable String id) {
      return name();
    }

    @Locked("a#b")
    public @Nullable String hash(@Nullable String id) {
      return name();
    }

    @Locked("#{@named.key()}")
    public @Nullable String bean(@Nullable String id) {
      return name();
    }

    @Locked("order:#{#id}")
    public @Nullable String byName(@Nullable String id) {
      return name();
    }

    @Locked("order:#{#p0}:#{#a0}")
    public @Nullable String byPosition(@Nullable String id) {
      return name();
    }

    @Locked("${region}:#{#id}:#{target.key()}:#{method.name}")
    public @Nullable String all(@Nullable String id) {
      return name();
    }

    @Locked("order:#{#id}")
    public @Nullable String object(@Nullable Object id) {
      return name();
    }

    @Locked("#{'order:' + #id}")
    public String concatenated(@Nullable Object id) {
      return name();
    }

    @Locked("#{(#id != 0 ? 'order:' + #id : 'none').trim()}")
    public String nested(@Nullable Object id) {
      return name();
    }

    @Locked("#{T(String).format('%s:%s', 'order', #id)}")
    public String formatted(@Nullable Object id) {
      return name();
    }

    @Locked("#{'order:' + (#id ?: 'new') + (#id == null ? '' : ':' + #id)}")
    public String defaulted(@Nullable Object id) {
      return name();
    }

    @Locked("#{#tenant + ':' + #id}")
    public String qualified(@Nullable String tenant, int id) {
      return name();
    }

    private static String name() {
      return Locks.currentLease().map(Lease::name).orElse("none");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "text, order",
    "hash, a#b",
    "bean, of a bean",
    "byName, order:7",
    "byPosition, order:7:7",
    "all, eu:7:of a bean:all"
  })
  void template_evaluatesToTheName(String method, String expected) throws Exception {
    try (var context = TestApplication.start(STORE, Named.class)) {
      Named named = context.getBean(Named.class);
      assertThat(Named.class.getMethod(method, String.class).invoke(named, "7"))
          .isEqualTo(expected);
    }
  }

  record Key(@Nullable Object part) {}

  @Test
  void emptyValueOrValueWithoutStableText_isRejected_evenIfNestedOrConcatenated() {
    try (var context = TestApplication.start(STORE, Named.class)) {
      Named named = context.getBean(Named.class);
      Runnable lambda = () -> {};
      for (Object part :
          Arrays.asList(
              null,
              "",
              Optional.empty(),
              OptionalInt.empty(),
              new Object(),
              new Object[] {new Object()},
              Optional.of(new Object()),
              List.of(List.of(new Object())),
              Arrays.asList("", null),
              Map.of("k", new Object()),
              Set.of(1, 2),
              new Key(new Object()),
              new Key(new byte[1]),
              new Key(new String[1]),
              new Key(lambda),
              Objects.toString(new Object()))) {
        for (Consumer<Object> lockedMethod :
            List.<Consumer<Object>>of(
                named::object, named::concatenated, named::nested, named::formatted)) {
          assertThatThrownBy(() -> lockedMethod.accept(part), "%s", part)
              .isInstanceOf(IllegalArgumentException.class)
              .hasMessageContaining("in the lock's name");
        }
      }
    }
  }

  @Test
  void stableValue_isUsedInLockName() {
    try (var context = TestApplication.start(STORE, Named.class)) {
      Named named = context.getBean(Named.class);
      for (Object part :
          List.of(
              "null",
              "Bob@abc.de",
              "john.Doe@cafe",
              UUID.randomUUID(),
              new Key(7),
              new TreeSet<>(Set.of(1, 2)))) {
        assertThat(named.object(part)).isEqualTo("order:" + part);
      }
      assertThat(List.of(named.concatenated(7), named.nested(7), named.formatted(7)))
          .containsOnly("order:7");
      assertThat(named.concatenated(new int[] {7, 8})).isEqualTo("order:7,8");
      assertThat(named.defaulted(null)).isEqualTo("order:new");
      assertThat(named.defaulted(7)).isEqualTo("order:7:7");
    }
  }

  @Test
  void ambiguousValue_isUsedUnchanged_andLoggedOnce() {
    for (Object part :
        List.of(
            Optional.of(7), new Key(null), Arrays.asList(1, null), new HashSet<>(Set.of(1, 2)))) {
      try (var context = TestApplication.start(STORE, Named.class);
          LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
        Named named = context.getBean(Named.class);
        assertThat(List.of(named.object(part), named.object(part))).containsOnly("order:" + part);
        // A collection also gets the warning that it forms one name.
        assertThat(warnings.messages())
            .hasSize(part instanceof Iterable ? 2 : 1)
            .doesNotHaveDuplicates()
            .allMatch(text -> text.contains("#{#id}"));
      }
    }
  }

  @Test
  void collectionInASingleName_isUsedUnchanged_andLoggedOnce() {
    try (var context = TestApplication.start(STORE, Named.class);
        LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
      Named named = context.getBean(Named.class);
      assertThat(named.object(List.of(1))).isEqualTo("order:[1]");
      assertThat(named.object(List.of(1, 2))).isEqualTo("order:[1, 2]");
      assertThat(named.concatenated(new int[] {7, 8})).isEqualTo("order:7,8");
      assertThat(warnings.messages())
          .hasSize(2)
          .allSatisfy(text -> assertThat(text).contains("is a collection", "write names ="));
    }
  }

  @Test
  void emptyOperandNextToNonEmptyOperand_isUsedUnchanged_andLogged() {
    try (var context = TestApplication.start(STORE, Named.class);
        LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
      Named named = context.getBean(Named.class);
      assertThat(named.qualified("", 7)).isEqualTo(":7");
      assertThat(named.qualified(null, 7)).isEqualTo("null:7");
      assertThat(warnings.messages()).singleElement().asString().contains("uses #tenant");
    }
  }

  @Test
  void nullOrEmptyArgument_isRejected_andTheMessageNamesMethodAndExpression() {
    try (var context = TestApplication.start(STORE, Named.class)) {
      Named named = context.getBean(Named.class);
      for (String part : new @Nullable String[] {null, "", "  "}) {
        assertThatThrownBy(() -> named.byName(part))
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageContaining("Named.byName(String)")
            .hasMessageContaining("#{#id}");
      }
      for (Object part : List.of(Optional.empty(), List.of(), new byte[0])) {
        assertThatThrownBy(() -> named.object(part)).hasMessageContaining("is empty");
      }
    }
  }

  @Test
  void argumentWithoutToString_isRejected() {
    try (var context = TestApplication.start(STORE, Named.class)) {
      Named named = context.getBean(Named.class);
      for (Object part : List.of(new Object(), new byte[] {1}, new String[] {"a"})) {
        assertThatThrownBy(() -> named.object(part))
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageContaining("#{#id}")
            .hasMessageContaining("is a " + part.getClass().getTypeName());
      }
      assertThat(named.object(List.of(7, 8))).isEqualTo("order:[7, 8]");
      assertThat(named.object(Thread.State.NEW)).isEqualTo("order:NEW");
    }
  }
}
