package dev.holdfast.redis.topology;

import dev.holdfast.spi.Endpoint;
import java.util.concurrent.CompletionStage;

/** The servers that decide on a failover: the sentinels, or the primaries of a Cluster. */
public interface Witnesses {

  /** Asks whether a majority still names the server as a primary. Never fails. */
  CompletionStage<Boolean> confirm(Endpoint server);

  /** Returns how many replicas could replace it, as far as is known without asking. */
  int replicasOf(Endpoint server);

  /** Ends the sentence "neither all its replicas nor ...", and may add a remedy. */
  String describeMissingVotes();
}
