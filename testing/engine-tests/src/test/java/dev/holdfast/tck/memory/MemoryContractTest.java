package dev.holdfast.tck.memory;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.StoreContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;

@StoreContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.tck.memory.MemoryUnderTest")
// These tests mostly wait, and every other store's build waits for them.
@ConfigurationParameter(
    key = "junit.jupiter.execution.parallel.config.fixed.parallelism",
    value = "8")
class MemoryContractTest {}
