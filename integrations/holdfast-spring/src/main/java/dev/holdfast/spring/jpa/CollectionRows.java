package dev.holdfast.spring.jpa;

import java.lang.reflect.Array;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.persister.collection.CollectionPersister;
import org.jspecify.annotations.Nullable;

/** Reads the collections of one mapping as rows that can be compared. */
@SuppressWarnings("removal") // The successors of the Type getters, still in 7, offer no Type.
record CollectionRows(Values values, CollectionPersister persister) {

  /** One row. Its index is a position or a map key, and null in sets and bags. */
  record Element(@Nullable Object index, Object value, Key key) {}

  /** Equal for rows with the same stored values. */
  record Key(@Nullable Object index, @Nullable Object value) {}

  @SuppressWarnings("unchecked") // The elements come from a collection with the same mapping.
  static void add(Object target, @Nullable Object index, @Nullable Object value) {
    if (target instanceof Map) {
      ((Map<@Nullable Object, @Nullable Object>) target).put(index, value);
      return;
    }
    Collection<@Nullable Object> collection = (Collection<@Nullable Object>) target;
    while (index instanceof Integer position && collection.size() < position) {
      collection.add(null);
    }
    collection.add(value);
  }

  List<Element> elements(PersistentCollection<?> collection) {
    List<Element> elements = new ArrayList<>();
    Iterator<?> rows = collection.entries(persister);
    for (int i = 0; rows.hasNext(); i++) {
      Object row = rows.next();
      Object index = persister.hasIndex() ? collection.getIndex(row, i, persister) : null;
      addElement(elements, index, collection.getElement(row));
    }
    return elements;
  }

  /** The elements when the collection was last read or written. */
  List<Element> snapshot(PersistentCollection<?> collection) {
    Object stored = collection.getStoredSnapshot();
    Object snapshot = stored instanceof List<?> it ? it.toArray() : stored;
    List<Element> elements = new ArrayList<>();
    if (snapshot instanceof Map<?, ?> map) {
      map.forEach((index, value) -> addElement(elements, index, value));
    } else if (snapshot != null && snapshot.getClass().isArray()) {
      for (int index = 0; index < Array.getLength(snapshot); index++) {
        addElement(elements, index, Array.get(snapshot, index));
      }
    } else {
      // An immutable or read-only collection has no snapshot.
      return elements(collection);
    }
    return elements;
  }

  void addElement(List<Element> elements, @Nullable Object index, @Nullable Object value) {
    // Hibernate stores no row for null.
    if (value != null) {
      boolean indexed = persister.hasIndex();
      Object indexKey = indexed ? values.comparisonKey(persister.getIndexType(), index) : null;
      Object valueKey = values.comparisonKey(persister.getElementType(), value);
      elements.add(new Element(indexed ? index : null, value, new Key(indexKey, valueKey)));
    }
  }

  /** Multiset difference: duplicates are counted. */
  static List<Element> minus(List<Element> elements, List<Element> subtracted) {
    Map<Key, Integer> counts = new HashMap<>();
    subtracted.forEach(it -> counts.merge(it.key(), 1, Integer::sum));
    List<Element> rest = new ArrayList<>(elements);
    rest.removeIf(it -> counts.merge(it.key(), -1, Integer::sum) >= 0);
    return rest;
  }

  static boolean same(List<Element> one, List<Element> other) {
    return one.size() == other.size() && minus(one, other).isEmpty();
  }

  static List<Key> keys(List<Element> elements) {
    return elements.stream().map(Element::key).toList();
  }
}
