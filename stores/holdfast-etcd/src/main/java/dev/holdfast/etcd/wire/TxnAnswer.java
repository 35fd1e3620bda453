package dev.holdfast.etcd.wire;

import java.util.ArrayList;
import java.util.List;

/**
 * The answer to a transaction.
 *
 * @param held whether its conditions held
 * @param revision the revision of the store at which it was carried out; that of its writes
 * @param steps what the steps have found, in their order
 */
public record TxnAnswer(boolean held, long revision, List<Found> steps) {

  static TxnAnswer read(ProtoReader in) {
    boolean held = false;
    long revision = 0;
    List<Found> steps = new ArrayList<>();
    while (in.next()) {
      switch (in.field()) {
        case 1 -> revision = Rpcs.revision(in.message());
        case 2 -> held = in.flag();
        case 3 -> steps.add(Found.read(in.message()));
        default -> {}
      }
    }
    return new TxnAnswer(held, revision, List.copyOf(steps));
  }
}
