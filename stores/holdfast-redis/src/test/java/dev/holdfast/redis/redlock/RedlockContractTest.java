package dev.holdfast.redis.redlock;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.SessionContracts;
import dev.holdfast.tck.StoreUnderTest;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.SampledBelow;
import org.junit.platform.suite.api.ConfigurationParameter;

@SessionContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.redis.redlock.RedlockUnderTest$Five")
@SampledBelow(Depth.CI)
class RedlockContractTest {}
