/** Inspection, listing and revocation. */
@NullMarked
package dev.holdfast.etcd.admin;

import org.jspecify.annotations.NullMarked;
