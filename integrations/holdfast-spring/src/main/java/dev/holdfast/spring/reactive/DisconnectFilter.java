package dev.holdfast.spring.reactive;

import java.time.Duration;
import org.reactivestreams.Subscription;
import org.springframework.core.Ordered;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * Lets a WebFlux request finish its work under a lock when its client disconnects, as a servlet
 * request does. A request that holds no lock, or is only waiting for one, is cancelled at once.
 *
 * @param timeout the longest delay of a cancellation; zero disables the filter
 */
public record DisconnectFilter(Duration timeout) implements WebFilter, Ordered {

  @Override
  public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
    if (timeout.isZero()) {
      return chain.filter(exchange);
    }
    return Mono.defer(() -> chain.filter(exchange))
        .transform(
            Operators.<Void, Void>lift((_, server) -> new RequestSubscriber(server, timeout)));
  }

  /** Runs before all other filters, because they may take locks too. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }

  /**
   * Intercepts the cancellation that the server sends when the client disconnects, and lets {@link
   * RequestCancellation} decide when to pass it on.
   */
  private static final class RequestSubscriber extends Operators.DeferredSubscription
      implements CoreSubscriber<Void> {

    private final CoreSubscriber<? super Void> server;
    private final RequestCancellation cancellation;
    private final Context context;

    RequestSubscriber(CoreSubscriber<? super Void> server, Duration timeout) {
      this.server = server;
      cancellation = new RequestCancellation(super::cancel, timeout);
      context = server.currentContext().put(RequestCancellation.class, cancellation);
    }

    @Override
    public void cancel() {
      cancellation.onDisconnect();
    }

    @Override
    public Context currentContext() {
      return context;
    }

    @Override
    public void onSubscribe(Subscription handling) {
      set(handling);
      server.onSubscribe(this);
    }

    @Override
    public void onNext(Void unused) {}

    @Override
    public void onError(Throwable failure) {
      if (cancellation.wasDelayed()) {
        // Work under a lock continued after the disconnect and failed. WebFlux's handlers would
        // ignore the error because the client is gone, so have Reactor log it as dropped.
        Operators.onErrorDropped(failure, context);
      } else {
        // The client is still connected, or the request was cancelled at once. Pass the error to
        // WebFlux's handlers, so that a mere effect of the cancellation, such as an interrupted
        // blocking call, is not logged as dropped.
        server.onError(failure);
      }
    }

    @Override
    public void onComplete() {
      server.onComplete();
    }
  }
}
