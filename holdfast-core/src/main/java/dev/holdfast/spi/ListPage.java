package dev.holdfast.spi;

import dev.holdfast.LockSummary;
import java.util.List;
import java.util.Optional;

/**
 * One page of {@link LockStore#list}.
 *
 * @param found the resources on this page; may be empty even if more pages follow
 * @param next the cursor of the next page; empty on the last page
 */
public record ListPage(List<LockSummary> found, Optional<String> next) {

  /**
   * Copies the list.
   *
   * @param found the resources on this page
   * @param next the cursor of the next page
   */
  public ListPage {
    found = List.copyOf(found);
  }
}
