package dev.holdfast.etcd;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.SessionContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.ExcludeClassNamePatterns;

/**
 * What concerns several members. All contracts run on them with {@code -Detcd.members=3} and the
 * other suites.
 */
@SessionContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.etcd.EtcdUnderTest$ThreeMembers")
@ExcludeClassNamePatterns(".*ModelContract")
class EtcdClusterContractTest {}
