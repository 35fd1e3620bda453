package dev.holdfast.zookeeper;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.StoreContracts;
import dev.holdfast.tck.StoreUnderTest;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.SampledBelow;
import org.junit.platform.suite.api.ConfigurationParameter;

@StoreContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.zookeeper.ZooKeeperUnderTest$Single")
@SampledBelow(Depth.CI)
class ZooKeeperContractTest {}
