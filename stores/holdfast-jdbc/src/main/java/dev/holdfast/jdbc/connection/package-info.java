/** The connections of a client, and the threads that own them. */
@NullMarked
package dev.holdfast.jdbc.connection;

import org.jspecify.annotations.NullMarked;
