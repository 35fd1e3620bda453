package dev.holdfast.spring.jpa;

import java.io.Serializable;
import java.lang.reflect.Array;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.persister.collection.CollectionPersister;
import org.jspecify.annotations.Nullable;

/**
 * Reads every kind of Hibernate collection, and its snapshot, as a list of elements that can be
 * compared.
 */
final class Elements {

  /**
   * One row of a collection.
   *
   * @param index the position or the map key; null for sets and bags
   * @param value the element itself
   * @param comparisonKey the keys of the index and the value; equal for rows with the same stored
   *     values
   */
  record Element(@Nullable Object index, Object value, List<@Nullable Object> comparisonKey) {}

  private final ManagedCollection collection;
  private final CollectionPersister persister;
  private final Values values;

  Elements(ManagedCollection collection, Values values) {
    this.collection = collection;
    this.persister = collection.persister();
    this.values = values;
  }

  List<Element> of(PersistentCollection<?> instance) {
    List<Element> elements = new ArrayList<>();
    Iterator<?> entries = instance.entries(persister);
    for (int i = 0; entries.hasNext(); i++) {
      Object entry = entries.next();
      Object index = persister.hasIndex() ? instance.getIndex(entry, i, persister) : null;
      add(elements, index, instance.getElement(entry));
    }
    return elements;
  }

  /** The elements when the collection was last read or written. */
  List<Element> ofSnapshot() {
    Serializable snapshot = collection.entry().getSnapshot();
    List<Element> elements = new ArrayList<>();
    if (snapshot instanceof Map<?, ?> map) {
      map.forEach((index, value) -> add(elements, index, value));
    } else if (snapshot instanceof Collection<?> list) {
      int index = 0;
      for (Object value : list) {
        add(elements, index++, value);
      }
    } else if (snapshot != null && snapshot.getClass().isArray()) {
      for (int index = 0; index < Array.getLength(snapshot); index++) {
        add(elements, index, Array.get(snapshot, index));
      }
    } else {
      // An immutable or read-only collection has no snapshot, so use its current elements.
      return of(collection.instance());
    }
    return elements;
  }

  private void add(List<Element> elements, @Nullable Object index, @Nullable Object value) {
    // Skip null elements, because Hibernate stores no row for them.
    if (value != null) {
      boolean indexed = persister.hasIndex();
      List<@Nullable Object> comparisonKey =
          Arrays.asList(
              indexed ? values.comparisonKey(collection.indexType(), index) : null,
              values.comparisonKey(collection.elementType(), value));
      elements.add(new Element(indexed ? index : null, value, comparisonKey));
    }
  }

  /** Multiset difference: duplicates are counted. */
  static List<Element> minus(List<Element> elements, List<Element> subtracted) {
    Map<List<@Nullable Object>, Integer> counts = new HashMap<>();
    subtracted.forEach(element -> counts.merge(element.comparisonKey(), 1, Integer::sum));
    List<Element> rest = new ArrayList<>();
    for (Element element : elements) {
      if (counts.merge(element.comparisonKey(), -1, Integer::sum) < 0) {
        rest.add(element);
      }
    }
    return rest;
  }

  static boolean same(List<Element> one, List<Element> other) {
    return one.size() == other.size() && minus(one, other).isEmpty();
  }

  static boolean sameOrder(List<Element> one, List<Element> other) {
    return one.stream()
        .map(Element::comparisonKey)
        .toList()
        .equals(other.stream().map(Element::comparisonKey).toList());
  }
}
