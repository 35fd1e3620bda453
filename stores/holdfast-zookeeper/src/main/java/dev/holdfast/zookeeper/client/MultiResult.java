package dev.holdfast.zookeeper.client;

import java.util.List;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.data.Stat;

/**
 * The outcome of a ZooKeeper transaction ({@code multi}).
 *
 * @param code {@code OK}, or the conflict that aborted it
 * @param results one result per operation
 */
public record MultiResult(Code code, List<OpResult> results) {
  /** Whether the transaction was committed. */
  public boolean ok() {
    return code == Code.OK;
  }

  /** The metadata from the last operation, which must have been a committed {@code setData}. */
  public Stat lastStat() {
    return ((OpResult.SetDataResult) results.get(results.size() - 1)).getStat();
  }

  /** The index of the operation that aborted the transaction; -1 if none did. */
  public int failedOpIndex() {
    for (int i = 0; i < results.size(); i++) {
      if (results.get(i) instanceof OpResult.ErrorResult error && error.getErr() != 0) {
        return i;
      }
    }
    return -1;
  }
}
