package dev.holdfast.redis.crash;

import java.time.Duration;

/** The kinds of deployment that replace a crashed primary, with two replicas to choose from. */
enum Topology {
  SENTINEL,
  CLUSTER;

  private static final Duration DETECTION = Duration.ofSeconds(3);

  Deployment start() {
    return this == SENTINEL ? startSentinel() : new ClusterDeployment(DETECTION, 2);
  }

  static SentinelDeployment startSentinel() {
    return new SentinelDeployment(DETECTION);
  }
}
