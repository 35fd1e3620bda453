package dev.holdfast.etcd;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.SessionContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.ExcludeClassNamePatterns;

/**
 * Runs the shared session contract tests on a three-member etcd cluster. With {@code
 * -Detcd.members=3}, the other suites also use a cluster.
 */
@SessionContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.etcd.EtcdUnderTest$ThreeMembers")
@ExcludeClassNamePatterns(".*ModelContract")
class EtcdClusterContractTest {}
