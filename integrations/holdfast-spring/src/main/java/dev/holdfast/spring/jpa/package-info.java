/**
 * Refreshes a thread's JPA persistence contexts after the thread has acquired a lock. Not public
 * API.
 *
 * <p>The same jar supports Hibernate 6.3 to 7, so this package may call only those methods of
 * Hibernate's API and SPI that have the same signature in all of them. {@code HibernateVersions}
 * wraps the methods that differ.
 */
@NullMarked
package dev.holdfast.spring.jpa;

import org.jspecify.annotations.NullMarked;
