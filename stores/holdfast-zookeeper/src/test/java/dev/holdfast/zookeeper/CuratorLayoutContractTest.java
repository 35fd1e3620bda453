package dev.holdfast.zookeeper;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.StoreContracts;
import dev.holdfast.tck.StoreUnderTest;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.SampledBelow;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.ExcludeTags;
import org.junit.platform.suite.api.IncludePackages;

/** The contracts of exclusive locks with {@code layout=curator}, where names must be paths. */
@StoreContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.zookeeper.ZooKeeperUnderTest$Curator")
@IncludePackages({"dev.holdfast.tck.session", "dev.holdfast.tck.lock"})
@ExcludeTags("any-name")
@SampledBelow(Depth.FULL)
class CuratorLayoutContractTest {}
