package dev.holdfast.redis.redlock;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Warns about Redlock setups that tolerate fewer failures than their node count suggests: fewer
 * than three nodes, an even number, or several nodes on one host.
 */
final class TopologyCheck {

  private static final int NODES_MIN = 3;

  private TopologyCheck() {}

  /** Warnings about nodes of the form {@code host:port}. */
  static List<String> warnings(List<String> nodes) {
    List<String> warnings = new ArrayList<>();
    if (nodes.size() < NODES_MIN) {
      warnings.add(
          "Redlock over "
              + nodes.size()
              + " nodes tolerates no node failure. Use three or five, or redis-plain:// for one.");
    } else if (nodes.size() % 2 == 0) {
      warnings.add(
          "Redlock over "
              + nodes.size()
              + " nodes tolerates no more failures than over "
              + (nodes.size() - 1)
              + ". Use an odd number.");
    }
    Set<String> hosts = new HashSet<>();
    for (String node : nodes) {
      if (!hosts.add(node.substring(0, node.lastIndexOf(':')))) {
        warnings.add(
            "Redlock nodes share the host of "
                + node
                + " and would fail together. Use a separate machine for each node.");
        break;
      }
    }
    return warnings;
  }
}
