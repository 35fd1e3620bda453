package dev.holdfast.spring.reactive;

import java.time.Duration;
import org.springframework.core.Ordered;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * Lets a WebFlux request finish its work under a lock when its client disconnects, as a servlet
 * request does. A request that holds no lock, or is only waiting for one, is cancelled at once.
 */
public final class DisconnectFilter implements WebFilter, Ordered {

  private final Duration timeout;

  /**
   * Creates the filter.
   *
   * @param timeout the longest delay of a cancellation; zero disables the filter
   */
  public DisconnectFilter(Duration timeout) {
    this.timeout = timeout;
  }

  @Override
  public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
    if (timeout.isZero()) {
      return chain.filter(exchange);
    }
    return Mono.create(
        sink -> {
          Disposable.Swap handling = Disposables.swap();
          RequestCancellation cancellation = new RequestCancellation(handling, timeout);
          Context context =
              Context.of(sink.contextView()).put(RequestCancellation.class, cancellation);
          handling.update(
              chain.filter(exchange).subscribe(null, sink::error, sink::success, context));
          sink.onCancel(cancellation::onDisconnect);
        });
  }

  /** First, since other filters may take locks too. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }
}
