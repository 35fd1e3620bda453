package dev.holdfast.redis.topology;

import dev.holdfast.spi.Endpoint;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which server keeps which slots, as one server of a Cluster sees it.
 *
 * @param ranges the slots that are kept by somebody
 * @param servers all servers that were named, replicas too
 */
public record SlotMap(List<Range> ranges, Set<Endpoint> servers) {

  /**
   * Slots in a row.
   *
   * @param first the first
   * @param last the last, included
   * @param primary who keeps them
   */
  public record Range(int first, int last, Endpoint primary) {}

  /**
   * Reads the answer to {@code CLUSTER SLOTS}: for each range its first and last slot, its primary
   * and its replicas.
   *
   * @param source who has answered; it is meant where no host is named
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
          .ifPresent(
              primary ->
                  ranges.add(new Range(number(fields.get(0)), number(fields.get(1)), primary)));
    }
    return new SlotMap(List.copyOf(ranges), Set.copyOf(servers));
  }

  /** A question mark is the host of a server whose name is not known yet. */
  private static Optional<Endpoint> endpoint(List<?> fields, Endpoint source) {
    @Nullable Object host = fields.get(0);
    String name = host == null || host.toString().isEmpty() ? source.host() : host.toString();
    int port = number(fields.get(1));
    return name.equals("?") || port == 0 ? Optional.empty() : Optional.of(new Endpoint(name, port));
  }

  private static int number(Object field) {
    return Integer.parseInt(field.toString());
  }

  /** Who keeps a slot. */
  public Optional<Endpoint> primary(int slot) {
    return ranges.stream()
        .filter(range -> range.first() <= slot && slot <= range.last())
        .findFirst()
        .map(Range::primary);
  }
}
