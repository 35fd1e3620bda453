package dev.holdfast.redis.topology;

import dev.holdfast.spi.Endpoint;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The assignment of slots to primaries, as one Cluster server sees it.
 *
 * @param ranges the assigned slots
 * @param servers all listed servers, including replicas
 */
public record SlotMap(List<Range> ranges, Set<Endpoint> servers) {

  /**
   * A range of consecutive slots.
   *
   * @param first the first slot
   * @param last the last slot, inclusive
   * @param primary the server that owns them
   * @param replicas how many replicas it has that the Cluster has not declared failed
   */
  public record Range(int first, int last, Endpoint primary, int replicas) {}

  /**
   * Parses the reply to {@code CLUSTER SLOTS}: for each range its first and last slot, its primary
   * and its replicas.
   *
   * @param source the server that replied, whose host replaces a missing one
   */
  static SlotMap parse(List<?> reply, Endpoint source) {
    List<Range> ranges = new ArrayList<>();
    Set<Endpoint> servers = new LinkedHashSet<>();
    for (Object entry : reply) {
      List<?> fields = (List<?>) entry;
      for (Object server : fields.subList(2, fields.size())) {
        endpoint((List<?>) server, source).ifPresent(servers::add);
      }
      endpoint((List<?>) fields.get(2), source)
          .ifPresent(primary ->
              ranges.add(
                  new Range(
                      number(fields.get(0)), number(fields.get(1)), primary, fields.size() - 3)));
    }
    return new SlotMap(List.copyOf(ranges), Set.copyOf(servers));
  }

  /** A question mark stands for a host that is not known yet. */
  private static Optional<Endpoint> endpoint(List<?> fields, Endpoint source) {
    @Nullable Object host = fields.get(0);
    String name = host == null || host.toString().isEmpty() ? source.host() : host.toString();
    int port = number(fields.get(1));
    return name.equals("?") || port == 0 ? Optional.empty() : Optional.of(new Endpoint(name, port));
  }

  private static int number(Object field) {
    return Integer.parseInt(field.toString());
  }

  Set<Endpoint> primaries() {
    return ranges.stream().map(Range::primary).collect(Collectors.toSet());
  }

  /** Is empty unless the server is a primary. */
  Optional<Integer> replicasOf(Endpoint server) {
    return ranges.stream()
        .filter(it -> it.primary().equals(server))
        .findFirst()
        .map(Range::replicas);
  }

  /** Returns the owner of a slot. */
  public Optional<Endpoint> primary(int slot) {
    return ranges.stream()
        .filter(range -> range.first() <= slot && slot <= range.last())
        .findFirst()
        .map(Range::primary);
  }
}
