package dev.holdfast.tck.fault;

import java.time.Duration;

/**
 * What happens to one call or message on its way.
 *
 * @param requestArrives whether it reaches the other side
 * @param responseArrives whether an answer finds its way back; meaningless if it does not arrive,
 *     and for messages
 * @param requestDelay how long the way there takes
 * @param responseDelay how long the way back takes
 */
public record DeliveryFault(
    boolean requestArrives,
    boolean responseArrives,
    Duration requestDelay,
    Duration responseDelay) {

  /** Nothing goes wrong and nothing takes time. */
  public static final DeliveryFault NONE =
      new DeliveryFault(true, true, Duration.ZERO, Duration.ZERO);

  /** The call is lost. */
  public static final DeliveryFault REQUEST_LOST =
      new DeliveryFault(false, false, Duration.ZERO, Duration.ZERO);

  /** The call is carried out, its answer is lost. */
  public static final DeliveryFault RESPONSE_LOST =
      new DeliveryFault(true, false, Duration.ZERO, Duration.ZERO);

  /**
   * Nothing goes wrong but the way there takes long.
   *
   * @param requestDelay how long
   * @return the fate
   */
  public static DeliveryFault delayRequest(Duration requestDelay) {
    return new DeliveryFault(true, true, requestDelay, Duration.ZERO);
  }

  /**
   * Nothing goes wrong but the way back takes long.
   *
   * @param responseDelay how long
   * @return the fate
   */
  public static DeliveryFault delayResponse(Duration responseDelay) {
    return new DeliveryFault(true, true, Duration.ZERO, responseDelay);
  }
}
