package dev.holdfast.spring.support;

import org.jspecify.annotations.Nullable;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/** The web request that the calling thread is serving. This class loads without spring-web. */
public final class WebRequests {
  private static final boolean SPRING_WEB_PRESENT =
      Libraries.hasClass("org.springframework.web.context.request.RequestContextHolder");

  private WebRequests() {}

  /** Identifies the request; null if there is none. */
  public static @Nullable Object current() {
    return SPRING_WEB_PRESENT ? RequestContextHolder.getRequestAttributes() : null;
  }

  /**
   * Runs the action when Spring ends the request, on the thread that ends it. It replaces the
   * request's earlier action of that name.
   */
  public static void atEnd(Object request, String name, Runnable action) {
    ((RequestAttributes) request)
        .registerDestructionCallback(name, action, RequestAttributes.SCOPE_REQUEST);
  }
}
