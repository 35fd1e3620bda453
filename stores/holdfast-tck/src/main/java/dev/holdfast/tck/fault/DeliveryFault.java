package dev.holdfast.tck.fault;

import java.time.Duration;

/**
 * The loss or delay that affects one store call.
 *
 * @param requestArrives whether the request reaches the store
 * @param responseArrives whether the response reaches the client; ignored if the request is lost
 * @param requestDelay the latency of the request
 * @param responseDelay the latency of the response
 */
public record DeliveryFault(
    boolean requestArrives,
    boolean responseArrives,
    Duration requestDelay,
    Duration responseDelay) {

  /** No loss and no delay. */
  public static final DeliveryFault NONE =
      new DeliveryFault(true, true, Duration.ZERO, Duration.ZERO);

  /** The request is lost. */
  public static final DeliveryFault REQUEST_LOST =
      new DeliveryFault(false, false, Duration.ZERO, Duration.ZERO);

  /** The store executes the request, but the response is lost. */
  public static final DeliveryFault RESPONSE_LOST =
      new DeliveryFault(true, false, Duration.ZERO, Duration.ZERO);

  /**
   * Delays the request.
   *
   * @param requestDelay the latency
   * @return the fault
   */
  public static DeliveryFault delayRequest(Duration requestDelay) {
    return new DeliveryFault(true, true, requestDelay, Duration.ZERO);
  }

  /**
   * Delays the response.
   *
   * @param responseDelay the latency
   * @return the fault
   */
  public static DeliveryFault delayResponse(Duration responseDelay) {
    return new DeliveryFault(true, true, Duration.ZERO, responseDelay);
  }
}
