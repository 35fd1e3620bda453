/** Failures that users of other lock libraries have reported on etcd. */
package dev.holdfast.etcd.cases;
