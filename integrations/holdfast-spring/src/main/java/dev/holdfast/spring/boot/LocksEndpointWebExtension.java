package dev.holdfast.spring.boot;

import dev.holdfast.HoldfastException;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.EndpointWebExtension;

/**
 * The HTTP extension of the {@code locks} endpoint. Maps failures to a status code and a {@code
 * reason}: 400 for an invalid name or token, and 503 if the store is unreachable.
 */
@EndpointWebExtension(endpoint = LocksEndpoint.class)
class LocksEndpointWebExtension {

  private final LocksEndpoint endpoint;

  LocksEndpointWebExtension(LocksEndpoint endpoint) {
    this.endpoint = endpoint;
  }

  /** Answers 404 if the lock has no holder or waiter. */
  @ReadOperation
  public WebEndpointResponse<Map<String, Object>> locks(
      @org.springframework.lang.Nullable @Nullable String name) throws Exception {
    return respond(() -> {
      Map<String, Object> body = endpoint.locks(name);
      return body == null
          ? errorResponse(
              WebEndpointResponse.STATUS_NOT_FOUND, "nobody holds '" + name + "' or waits for it")
          : new WebEndpointResponse<>(body);
    });
  }

  @DeleteOperation
  public WebEndpointResponse<Map<String, Object>> release(String name, String token)
      throws Exception {
    return respond(() -> new WebEndpointResponse<>(endpoint.release(name, token)));
  }

  private static WebEndpointResponse<Map<String, Object>> respond(
      Callable<WebEndpointResponse<Map<String, Object>>> operation) throws Exception {
    try {
      return operation.call();
    } catch (IllegalArgumentException invalid) {
      return errorResponse(WebEndpointResponse.STATUS_BAD_REQUEST, invalid.getMessage());
    } catch (HoldfastException failure) {
      return errorResponse(WebEndpointResponse.STATUS_SERVICE_UNAVAILABLE, failure.getMessage());
    }
  }

  private static WebEndpointResponse<Map<String, Object>> errorResponse(
      int status, @Nullable String reason) {
    return new WebEndpointResponse<>(Map.of("reason", String.valueOf(reason)), status);
  }
}
