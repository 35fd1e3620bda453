package dev.holdfast.etcd;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.SessionContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;

/** Runs the session contracts with {@code layout=concurrency}. */
@SessionContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.etcd.EtcdUnderTest$ConcurrencyLayout")
class ConcurrencyContractTest {}
