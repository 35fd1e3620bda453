package dev.holdfast.etcd.wire;

import java.util.ArrayList;
import java.util.List;

/**
 * The response to a transaction.
 *
 * @param succeeded whether all its conditions held
 * @param revision the store revision after it ran; its writes have this revision
 * @param results the result of each operation, in order
 */
public record TxnResult(boolean succeeded, long revision, List<OpResult> results) {

  static TxnResult parse(ProtoReader in) {
    boolean succeeded = false;
    long revision = 0;
    List<OpResult> results = new ArrayList<>();
    while (in.next()) {
      switch (in.field()) {
        case 1 -> revision = Rpcs.revision(in.message());
        case 2 -> succeeded = in.flag();
        case 3 -> results.add(OpResult.parse(in.message()));
        default -> {}
      }
    }
    return new TxnResult(succeeded, revision, List.copyOf(results));
  }
}
