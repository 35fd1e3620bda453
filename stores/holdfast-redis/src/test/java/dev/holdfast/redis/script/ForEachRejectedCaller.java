package dev.holdfast.redis.script;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs a test with the session id, epoch (connection number) and expected reply of each caller that
 * a script rejects: a session that is missing with the counter, the ended session {@code expired},
 * and the live session {@code s} on an outdated connection. Test sessions are stored with epoch 3.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ParameterizedTest
@CsvSource({"missing, 3, forgotten", "expired, 3, gone", "s, 2, stale"})
@interface ForEachRejectedCaller {}
