package dev.holdfast.tck.moving;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.ExcludeTags;
import org.junit.platform.suite.api.IncludeClassNamePatterns;
import org.junit.platform.suite.api.SelectPackages;
import org.junit.platform.suite.api.Suite;

/** The client-level contracts of the primitives that can move. */
@Suite
// These use semaphores, or expect one address.
@ExcludeTags("single-store")
@SelectPackages({"dev.holdfast.tck.lock", "dev.holdfast.tck.readwrite"})
@IncludeClassNamePatterns(".*Contract")
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.tck.moving.MovingUnderTest")
class MovingContractTest {}
