package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An invalid declaration fails startup, with a message that names the method. */
class FaultyDeclarationsTest {

  static class Typo {
    @Locked("order:#{#oderId}")
    public void pay(String orderId) {}
  }

  static class MalformedExpression {
    @Locked("order:#{#orderId")
    public void pay(String orderId) {}
  }

  static class MissingDelimiters {
    @Locked("#orderId")
    public void pay(String orderId) {}
  }

  static class MissingDelimitersAfterText {
    @Locked("order:#orderId")
    public void pay(String orderId) {}
  }

  static class Braces {
    @Locked("order:{orderId}")
    public void pay(String orderId) {}
  }

  static class Nameless {
    @Locked
    public void pay(String orderId) {}
  }

  static class Primitive {
    @Locked(name = "x", ifBusy = Locked.IfBusy.SKIP)
    public int pay() {
      return 1;
    }
  }

  static class PlainFuture {
    @Locked("x")
    public @Nullable Future<String> pay() {
      return null;
    }
  }

  static class NoUnit {
    @Locked(name = "x", waitFor = "5")
    public void pay() {}
  }

  static class NoDuration {
    @Locked(name = "x", lease = "soonish")
    public void pay() {}
  }

  static class NoFallback {
    @Locked(name = "x", fallback = "missing")
    public void pay() {}
  }

  static class NoClient {
    @Locked(name = "x", client = "missing")
    public void pay() {}
  }

  static class TooShort {
    @Locked(name = "x", atLeast = "5s", atMost = "1s")
    public void pay() {}
  }

  static class TwoLeases {
    @Locked("x")
    public void pay(Lease one, Lease other) {}
  }

  static class Uninterruptible {
    @Locked(name = "x", onLost = Locked.OnLost.INTERRUPT)
    public CompletableFuture<String> pay() {
      return new CompletableFuture<>();
    }
  }

  static class NameAndNames {
    @Locked(name = "x", names = "y")
    public void pay() {}
  }

  static class TypoInNames {
    @Locked(names = {"x", "y:#{#di}"})
    public void pay(String id) {}
  }

  static class NoPermits {
    @Locked(name = "x", permits = "0")
    public void pay() {}
  }

  static class FencedPermits {
    @Locked(name = "x", permits = "2", fenced = true)
    public void pay() {}
  }

  static class PermitWithLease {
    @Locked(name = "x", permits = "2")
    public void pay(Lease lease) {}
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "Typo | uses #oderId, and there is no such parameter; the parameters are [orderId]",
        "MalformedExpression | cannot be parsed",
        "MissingDelimiters | write #{#orderId}",
        "MissingDelimitersAfterText | write #{#orderId}",
        "Braces | write #{#orderId}",
        "Nameless | has no name",
        "Primitive | a skipped call has no int to return",
        "PlainFuture | return a CompletableFuture",
        "NoUnit | has no unit; write 5s",
        "NoDuration | is not a duration",
        "NoFallback | there is no fallback 'missing'",
        "NoClient | there is no bean 'missing'",
        "TooShort | is shorter than atLeast 5s",
        "TwoLeases | only one Lease parameter",
        "Uninterruptible | no thread to interrupt",
        "NameAndNames | has both name and names",
        "TypoInNames | uses #di",
        "NoPermits | permits is '0'",
        "FencedPermits | cannot be combined with fenced",
        "PermitWithLease | cannot be combined with a Lease parameter",
      })
  void invalidDeclaration_failsStartup(String bean, String message) throws Exception {
    Class<?> type = Class.forName(FaultyDeclarationsTest.class.getName() + "$" + bean);
    assertThatThrownBy(() -> TestApplication.start("memory://faulty", type).close())
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageStartingWith(bean + ".pay(")
        .hasMessageContaining(message);
  }
}
