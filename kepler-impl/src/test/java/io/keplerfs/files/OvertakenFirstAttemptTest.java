package io.keplerfs.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileInfo;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A proxy or a slow link holds a first attempt back, so that its retry arrives before it. */
class OvertakenFirstAttemptTest {
    private static final String KEY = "order";

    private final VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);

    private CompletableFuture<FileInfo> send(PutOptions options, OptionalLong sentAt) {
        Patience client = new Patience() {
            @Override
            public boolean isOver() {
                return false;
            }

            @Override
            public Optional<ClientRequest> request() {
                return Optional.of(new ClientRequest(options.version(), options.isRetry(), sentAt));
            }
        };
        return client.bind(cluster.node(1).cluster)
                .bucket(VirtualCluster.BUCKET)
                .putAsync(KEY, "late".getBytes(UTF_8), options);
    }

    @Test
    void itGetsTheRefusalOfItsRetry() {
        cluster.put(1, KEY, new byte[1]);
        VersionId id = VersionId.notBefore(cluster.millis(), 1);
        cluster.pass(Duration.ofSeconds(1));
        OptionalLong sentAt = OptionalLong.of(cluster.millis());
        cluster.pass(Duration.ofSeconds(3));

        assertThat(cluster.failureOf(send(PutOptions.ifAbsent().retryOf(id), OptionalLong.empty())))
                .isInstanceOf(PreconditionFailedException.class);
        cluster.delete(1, KEY);
        CompletableFuture<FileInfo> first = send(PutOptions.ifAbsent().withVersion(id), sentAt);
        cluster.until(first::isDone);

        assertThat(cluster.await(cluster.node(2).bucket().findAsync(KEY))).isEmpty();
        assertThat(cluster.failureOf(first)).isInstanceOf(PreconditionFailedException.class);
    }

    @ParameterizedTest
    @CsvSource({"true, false", "false, false", "true, true", "false, true"})
    void soDoesAnEmbeddedCall(boolean hasTime, boolean appends) {
        cluster.put(1, KEY, new byte[1]);
        VersionId id = hasTime ? VersionId.notBefore(cluster.millis(), 1) : VersionId.parse("e4".repeat(16));
        BiFunction<Integer, PutOptions, CompletableFuture<FileInfo>> write = (node, options) -> appends
                ? ((AsyncAppends) cluster.node(node).bucket())
                        .appendAsync(KEY, new ByteArrayInputStream(new byte[2]), options, AsyncAppends.Guard.OPEN)
                : cluster.putLater(node, KEY, new byte[2], options);
        cluster.pass(Duration.ofSeconds(1));
        cluster.network.slow(cluster.node(3).id(), 400);
        CompletableFuture<FileInfo> first = write.apply(3, PutOptions.ifAbsent().withVersion(id));
        cluster.pass(Duration.ofMillis(10));

        assertThat(cluster.failureOf(write.apply(1, PutOptions.ifAbsent().retryOf(id))))
                .isInstanceOf(PreconditionFailedException.class);
        cluster.delete(1, KEY);
        assertThat(first).isNotDone();
        cluster.network.heal();
        cluster.until(first::isDone);

        assertThat(cluster.await(cluster.node(2).bucket().findAsync(KEY))).isEmpty();
        assertThat(cluster.failureOf(first)).isInstanceOf(PreconditionFailedException.class);
        cluster.pass(Duration.ofMillis(10));
        assertThat(cluster.await(write.apply(2, PutOptions.ifAbsent().withVersion(id)))
                        .version())
                .isEqualTo(id);
    }

    @Test
    void itUndoesNoLaterPutAlthoughItsIdIsDaysOld() {
        VersionId id = VersionId.notBefore(cluster.millis() - Duration.ofDays(2).toMillis(), 1);
        OptionalLong sentAt = OptionalLong.of(cluster.millis());
        cluster.pass(Duration.ofSeconds(3));

        cluster.await(send(PutOptions.defaults().retryOf(id), OptionalLong.empty()));
        for (int count = 0; count < 20; count++) {
            cluster.put(1, KEY, "later".getBytes(UTF_8));
        }
        CompletableFuture<FileInfo> first = send(PutOptions.defaults().withVersion(id), sentAt);
        cluster.until(first::isDone);

        assertThat(new String(cluster.get(2, KEY), UTF_8)).isEqualTo("later");
    }
}
