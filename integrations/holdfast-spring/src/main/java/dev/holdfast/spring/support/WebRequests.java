package dev.holdfast.spring.support;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/** The web request that the calling thread is serving. This class loads without spring-web. */
public final class WebRequests {
  private static final boolean SPRING_WEB_PRESENT =
      Libraries.hasClass("org.springframework.web.context.request.RequestContextHolder");

  private WebRequests() {}

  /**
   * Passes the request to the action when Spring ends it, on the thread that ends it. This replaces
   * the request's earlier action of that name.
   *
   * @return the request; null if there is none
   */
  public static @Nullable Object atEnd(String name, Consumer<Object> action) {
    RequestAttributes request =
        SPRING_WEB_PRESENT ? RequestContextHolder.getRequestAttributes() : null;
    if (request != null) {
      request.registerDestructionCallback(
          name, () -> action.accept(request), RequestAttributes.SCOPE_REQUEST);
    }
    return request;
  }
}
