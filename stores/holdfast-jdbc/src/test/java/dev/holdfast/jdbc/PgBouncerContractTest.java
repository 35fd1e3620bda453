package dev.holdfast.jdbc;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.StoreContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;

@StoreContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.jdbc.PgBouncerUnderTest")
class PgBouncerContractTest {}
