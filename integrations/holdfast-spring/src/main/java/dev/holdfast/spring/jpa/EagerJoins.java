package dev.holdfast.spring.jpa;

import java.util.ArrayDeque;
import java.util.Queue;
import org.hibernate.engine.FetchTiming;
import org.hibernate.metamodel.mapping.AttributeMapping;
import org.hibernate.metamodel.mapping.EmbeddableValuedModelPart;
import org.hibernate.metamodel.mapping.EntityAssociationMapping;
import org.hibernate.metamodel.mapping.ForeignKeyDescriptor;
import org.hibernate.metamodel.mapping.ManagedMappingType;
import org.jspecify.annotations.Nullable;

/**
 * Builds HQL fetch joins for an entity's eager to-one associations, which Hibernate would otherwise
 * load with one query per row.
 */
final class EagerJoins {

  private static final int MAX_DEPTH = 4;
  private static final int MAX_JOINS = 16;

  /** An entity or embeddable in the query, and the association that led to it. */
  private record Source(
      String path,
      ManagedMappingType type,
      @Nullable EntityAssociationMapping parentAssociation,
      int depth) {}

  private EagerJoins() {}

  /** Returns the HQL joins to append to {@code from Type e}. */
  static String of(ManagedMappingType root) {
    StringBuilder hql = new StringBuilder();
    int joins = 0;
    Queue<Source> sources = new ArrayDeque<>();
    sources.add(new Source("e", root, null, 0));
    while (!sources.isEmpty()) {
      Source source = sources.remove();
      for (int i = 0; i < source.type().getNumberOfAttributeMappings(); i++) {
        AttributeMapping attribute = source.type().getAttributeMapping(i);
        String path = source.path() + "." + attribute.getAttributeName();
        if (attribute instanceof EmbeddableValuedModelPart embedded && !embedded.isVirtual()) {
          sources.add(
              new Source(
                  path,
                  embedded.getEmbeddableTypeDescriptor(),
                  source.parentAssociation(),
                  source.depth()));
        } else if (attribute instanceof EntityAssociationMapping association
            && attribute.getMappedFetchOptions().getTiming() == FetchTiming.IMMEDIATE
            && !isInverseOf(association, source.parentAssociation())
            && source.depth() < MAX_DEPTH
            && joins < MAX_JOINS) {
          String alias = "j" + joins++;
          hql.append(" left join fetch ").append(path).append(' ').append(alias);
          sources.add(
              new Source(
                  alias,
                  association.getAssociatedEntityMappingType(),
                  association,
                  source.depth() + 1));
        }
      }
    }
    return hql.toString();
  }

  /** Whether the two associations are the two sides of the same one-to-one. */
  private static boolean isInverseOf(
      EntityAssociationMapping association, @Nullable EntityAssociationMapping parentAssociation) {
    if (parentAssociation == null
        || parentAssociation.getSideNature() == association.getSideNature()) {
      return false;
    }
    ForeignKeyDescriptor key = association.getForeignKeyDescriptor();
    return key.getAssociationKey()
        .equals(parentAssociation.getForeignKeyDescriptor().getAssociationKey());
  }
}
