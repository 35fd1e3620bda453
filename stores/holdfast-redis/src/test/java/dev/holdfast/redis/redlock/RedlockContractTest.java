package dev.holdfast.redis.redlock;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.SessionContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;

@SessionContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.redis.redlock.RedlockUnderTest$Five")
class RedlockContractTest {}
