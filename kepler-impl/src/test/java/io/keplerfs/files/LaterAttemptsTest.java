package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.ids.InvocationIds;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Sends the retries of an AWS SDK as the S3 gateway does. Each attempt has an id with the time of its arrival. */
@NullMarked
class LaterAttemptsTest {
    private static final String KEY = "file";
    private static final byte[] LATER = {1};
    private static final byte[] RETRIED = {2};
    private static final int CALL = 0;

    private VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);

    private void firstAttempt(int call, byte[] content) {
        cluster.pass(Duration.ofMillis(5));
        VersionId id = InvocationIds.at(cluster.millis(), call);
        cluster.await(cluster.putLater(1, KEY, content, PutOptions.defaults().withVersion(id)));
    }

    private void fillLedger() {
        for (int call = 1; call <= 2 * Ledger.MOST_ENTRIES; call++) {
            firstAttempt(call, LATER);
        }
    }

    private CompletableFuture<FileInfo> retry() {
        VersionId id = InvocationIds.at(cluster.millis(), CALL);
        return Patience.ENDLESS
                .withRequest(Optional.of(ClientRequest.ofLaterAttempt(Optional.of(id), cluster.millis())))
                .bind(cluster.node(2).cluster)
                .bucket(VirtualCluster.BUCKET)
                .putAsync(KEY, RETRIED, PutOptions.defaults().withVersion(id));
    }

    @Test
    void aRetryDoesNotRunOnceItsOutcomeIsDropped() {
        firstAttempt(CALL, RETRIED);
        fillLedger();
        cluster.pass(Duration.ofMinutes(14));

        assertThat(cluster.failureOf(retry())).isInstanceOf(IndeterminateException.class);
        assertThat(cluster.get(3, KEY)).isEqualTo(LATER);
    }

    @Test
    void aRetryRunsOnAFileThatHasBecomeQuiet() {
        fillLedger();
        cluster.pass(Duration.ofMinutes(16));
        firstAttempt(-1, LATER);

        cluster.await(retry());

        assertThat(cluster.get(3, KEY)).isEqualTo(RETRIED);
    }

    @ParameterizedTest
    @EnumSource(names = {"SIX", "SEVEN"})
    void aRetryRunsOnAFileThatWasJustWritten(FormatLevel level) {
        cluster = new VirtualCluster(3, level);
        firstAttempt(1, LATER);
        firstAttempt(2, LATER);
        cluster.pass(Duration.ofMillis(100));

        cluster.await(retry());

        assertThat(cluster.get(3, KEY)).isEqualTo(RETRIED);
    }
}
