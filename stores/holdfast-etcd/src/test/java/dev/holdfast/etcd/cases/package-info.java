/** Failures that users of other libraries have met on etcd. */
package dev.holdfast.etcd.cases;
