/** Sessions in both layouts, assembled from the other packages. */
@NullMarked
package dev.holdfast.etcd.session;

import org.jspecify.annotations.NullMarked;
