package dev.holdfast.jdbc.mysql;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.StoreContracts;
import dev.holdfast.tck.StoreUnderTest;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.SampledBelow;
import org.junit.platform.suite.api.ConfigurationParameter;

/**
 * Classes run in alphabetical order, and this package keeps the suite apart from MariaDB's. Side by
 * side, their polling clients saturate two cores, and calls with short timeouts fail.
 */
@StoreContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.jdbc.JdbcUnderTest$Mysql")
@SampledBelow(Depth.FULL)
class MysqlContractTest {}
