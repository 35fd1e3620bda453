package dev.holdfast.redis.redlock;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.StoreContracts;
import dev.holdfast.tck.StoreUnderTest;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.SampledBelow;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.ExcludePackages;

@StoreContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.redis.redlock.RedlockUnderTest$Five")
@ExcludePackages("dev.holdfast.tck.session")
@SampledBelow(Depth.FULL)
class RedlockApiContractTest {}
