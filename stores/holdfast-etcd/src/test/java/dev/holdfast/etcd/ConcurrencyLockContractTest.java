package dev.holdfast.etcd;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.StoreContracts;
import dev.holdfast.tck.StoreUnderTest;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.SampledBelow;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.IncludePackages;

/**
 * Runs the shared lock contract tests with {@code layout=concurrency}, the key layout of {@code
 * etcdctl lock}.
 */
@StoreContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.etcd.EtcdUnderTest$ConcurrencyLayout")
@IncludePackages("dev.holdfast.tck.lock")
@SampledBelow(Depth.FULL)
class ConcurrencyLockContractTest {}
