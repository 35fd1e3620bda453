/** Inspection, listing and revocation. Internal. */
@NullMarked
package dev.holdfast.zookeeper.admin;

import org.jspecify.annotations.NullMarked;
