package dev.holdfast.engine.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LockIteratorTest {

  @Test
  void duplicatesAreDropped_forTheFirstHundredThousandNames() {
    // A stubbed page, because a real store cannot be made to repeat a name on demand.
    ListPage page =
        new ListPage(
            IntStream.concat(IntStream.rangeClosed(1, 100_001), IntStream.of(100_000, 100_001))
                .mapToObj(i -> LockSummary.of(new LockView("n" + i, List.of(), List.of())))
                .toList(),
            Optional.empty());
    List<String> names = new ArrayList<>();

    try (LockClient client = LockClient.connect("memory://LockIteratorTest")) {
      EngineContext delegate = ((SessionServices) client).context();
      LockStore store =
          withStubbedMethod(LockStore.class, delegate.store(), "list", completedFuture(page));
      EngineContext context =
          new EngineContext(store, delegate.time(), delegate.scheduler(), delegate.callbacks());
      new LockIterator(
              withStubbedMethod(SessionServices.class, client, "context", context),
              NamePattern.of("*"))
          .forEachRemaining(lock -> names.add(lock.name()));
    }

    assertThat(names.subList(99_999, names.size()))
        .containsExactly("n100000", "n100001", "n100001");
  }

  private static <T> T withStubbedMethod(
      Class<T> type, Object delegate, String method, Object result) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, called, arguments) ->
                called.getName().equals(method) ? result : called.invoke(delegate, arguments)));
  }
}
