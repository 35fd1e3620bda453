package dev.holdfast.etcd;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.etcd.EtcdSession.Place;
import dev.holdfast.etcd.wire.Found;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Looks whether the store still has some requests as they were granted. One read, beside the
 * renewal; if it fails, the next one looks again.
 */
final class HeldLook {

  private static final Logger LOGGER = System.getLogger(HeldLook.class.getName());

  private final Parts parts;
  private final EtcdSession session;
  private final List<Known> held;

  HeldLook(Parts parts, EtcdSession session, List<Known> held) {
    this.parts = parts;
    this.session = session;
    this.held = held;
  }

  /** Completes when it has looked, or could not. */
  CompletableFuture<Void> run(Duration limit) {
    if (held.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    List<Op> ops =
        held.stream().map(known -> Op.look(session.keyOf(known.resource(), known.id()))).toList();
    return parts
        .calls()
        .txnLimit()
        .read(ops, rpc -> parts.calls().inTurn(rpc, limit))
        .thenAccept(this::compare)
        .exceptionally(
            failure -> {
              if (parts.errors.of(failure, "") instanceof StoreRefusedException refused) {
                LOGGER.log(
                    Level.WARNING,
                    "Cannot check whether held locks were deleted: {0}",
                    refused.getMessage());
              }
              return null;
            });
  }

  private void compare(List<Found> answer) {
    Set<RequestId> missing = new HashSet<>();
    for (int i = 0; i < held.size(); i++) {
      RequestId id = held.get(i).id();
      Place place = session.place(id);
      Found found = answer.get(i);
      if (place != null
          && place.holds()
          && found.keys().stream().noneMatch(key -> key.createRevision() == place.created())) {
        missing.add(id);
      }
    }
    if (!missing.isEmpty()) {
      session.events().missing(missing);
    }
  }
}
