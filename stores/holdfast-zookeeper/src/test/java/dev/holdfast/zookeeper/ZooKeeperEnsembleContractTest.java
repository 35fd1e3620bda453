package dev.holdfast.zookeeper;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.StoreContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;

@StoreContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.zookeeper.ZooKeeperUnderTest$Ensemble")
@ConfigurationParameter(key = "tck.modelSeeds", value = "4")
class ZooKeeperEnsembleContractTest {}
