package dev.holdfast.spring.starter.setups;

import static org.junit.jupiter.api.Assertions.assertAll;

import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.function.Executable;

/** Closes resources in the reverse order of their addition, even if some of them fail. */
final class Resources implements AutoCloseable {

  private final Deque<Executable> closers = new ArrayDeque<>();

  <T extends AutoCloseable> T add(T resource) {
    closers.push(resource::close);
    return resource;
  }

  @Override
  public void close() {
    assertAll("Closing resources", closers);
  }
}
