/** Sessions, their renewal and their notifications. Internal. */
@NullMarked
package dev.holdfast.zookeeper.session;

import org.jspecify.annotations.NullMarked;
