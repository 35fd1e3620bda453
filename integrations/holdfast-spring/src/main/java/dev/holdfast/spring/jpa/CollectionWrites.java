package dev.holdfast.spring.jpa;

import static dev.holdfast.spring.jpa.CollectionRows.minus;

import dev.holdfast.spring.jpa.CollectionRows.Element;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.collection.spi.PersistentIdentifierBag;
import org.hibernate.engine.spi.CascadeStyle;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.type.ListType;

/**
 * The elements that the next flush would store or delete because of one collection. The inverse
 * side of an association usually has no columns of its own, so only its cascades and orphans count.
 */
@SuppressWarnings("removal") // The successors of the Type getters, still in 7, offer no Type.
record CollectionWrites(List<Element> added, List<Element> removed) {

  static final CollectionWrites NONE = new CollectionWrites(List.of(), List.of());

  /** False if the collection certainly equals its snapshot. */
  static boolean isTouched(PersistentCollection<?> collection, CollectionPersister persister) {
    return collection.isDirty()
        || (collection.wasInitialized()
            && (collection.isDirectlyAccessible() || persister.getElementType().isMutable()));
  }

  static CollectionWrites of(PersistentCollection<?> collection, CollectionRows rows) {
    CollectionPersister persister = rows.persister();
    Values values = rows.values();
    List<Element> current = current(collection, rows);
    List<Element> snapshot = snapshot(collection, rows);
    List<Element> removed = minus(snapshot, current);
    List<Element> added = hasColumns(rows) ? minus(current, snapshot) : new ArrayList<>();
    CascadeStyle cascade = persister.getAttributeMapping().getAttributeMetadata().getCascadeStyle();
    if (persister.isInverse()) {
      // The snapshot can include additions that were queued before the collection was loaded.
      minus(current, added).stream()
          .filter(it -> values.isInsertedBy(cascade, it.value()))
          .forEach(added::add);
    }
    removed.removeIf(it -> !hasColumns(rows) && !values.isOrphanedBy(cascade, it.value()));
    return new CollectionWrites(copies(added, rows), removed);
  }

  /** False for the inverse side of an association, unless it has an order column. */
  private static boolean hasColumns(CollectionRows rows) {
    return !rows.persister().isInverse()
        || rows.persister().getCollectionType() instanceof ListType;
  }

  boolean exceeds(CollectionWrites earlier) {
    return !minus(added, earlier.added).isEmpty() || !minus(removed, earlier.removed).isEmpty();
  }

  /** Leaves only the earlier writes. Does nothing to an array or an identifier bag. */
  void revertTo(CollectionWrites earlier, PersistentCollection<?> collection, CollectionRows rows) {
    if (exceeds(earlier) && !(collection instanceof PersistentIdentifierBag)) {
      List<Element> wanted = minus(current(collection, rows), added);
      wanted.addAll(removed);
      wanted = minus(wanted, earlier.removed);
      wanted.addAll(earlier.added);
      // Taken from the snapshot where possible, because that has the original order.
      List<Element> snapshot = snapshot(collection, rows);
      List<Element> restored = minus(snapshot, minus(snapshot, wanted));
      restored.addAll(minus(wanted, snapshot));
      if (!collection.wasInitialized()) {
        collection.postAction(); // Drops the queued operations.
      } else if (collection instanceof Map<?, ?> map) {
        map.clear();
      } else if (collection instanceof Collection<?> elements) {
        elements.clear();
        restored.sort(Comparator.comparingInt(it -> it.index() instanceof Integer at ? at : 0));
      } else {
        return;
      }
      copies(restored, rows).forEach(it -> CollectionRows.add(collection, it.index(), it.value()));
    }
    // The flag alone would make a flush rewrite a bag, and increment the owner's version.
    if (hasColumns(rows) && !of(collection, rows).exceeds(NONE)) {
      collection.clearDirty();
    }
  }

  private static List<Element> snapshot(PersistentCollection<?> collection, CollectionRows rows) {
    return collection.wasInitialized() ? comparable(rows.snapshot(collection), rows) : List.of();
  }

  private static List<Element> current(PersistentCollection<?> collection, CollectionRows rows) {
    if (collection.wasInitialized()) {
      return comparable(rows.elements(collection), rows);
    }
    List<Element> queued = new ArrayList<>();
    collection.queuedAdditionIterator().forEachRemaining(it -> rows.addElement(queued, null, it));
    return queued;
  }

  /** An inverse collection's element is the same at any position. */
  private static List<Element> comparable(List<Element> elements, CollectionRows rows) {
    return hasColumns(rows)
        ? elements
        : elements.stream()
            .map(it ->
                new Element(it.index(), it.value(), new CollectionRows.Key(null, it.key().value())))
            .toList();
  }

  /** The application can change an embeddable in place. */
  private static List<Element> copies(List<Element> elements, CollectionRows rows) {
    return elements.stream()
        .map(it -> {
          Object copy = rows.values().copy(rows.persister().getElementType(), it.value());
          return new Element(it.index(), copy, it.key());
        })
        .toList();
  }
}
