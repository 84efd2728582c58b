package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.ids.InvocationIds;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterRow;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replaces and refuses an inline file through an owner, and through a node that is none. Counts the bytes between the nodes. */
class CutPromisesTest {
    private static final String KEY = "file";
    private static final int SIZE = 60_000;
    private static final byte[] OTHER = {1, 2, 3};

    private final VirtualCluster cluster = VirtualCluster.withUsualSizes(4, UnaryOperator.identity());
    private final FileInfo file = cluster.put(1, KEY, content(1));
    private final List<Integer> owners;
    private final int stranger;

    CutPromisesTest() {
        rest();
        owners = IntStream.rangeClosed(1, 4)
                .filter(node -> rowAt(node).isPresent())
                .boxed()
                .toList();
        stranger = IntStream.rangeClosed(1, 4)
                .filter(node -> !owners.contains(node))
                .findFirst()
                .orElseThrow();
    }

    private static byte[] content(int seed) {
        byte[] content = new byte[SIZE];
        new Random(seed).nextBytes(content);
        return content;
    }

    /** Outlasts a cached promise. */
    private void rest() {
        cluster.pass(Duration.ofSeconds(3));
    }

    private Optional<RegisterRow> rowAt(int node) {
        return cluster.look(node, tables -> tables.registersAfter(null, 100)).stream()
                .filter(row -> row.key().key().equals(KEY))
                .findFirst();
    }

    private Bucket through(boolean owner) {
        return cluster.node(owner ? owners.get(0) : stranger).bucket();
    }

    private long bytesOf(Runnable call) {
        long before = cluster.network.bytesBetweenNodes();
        call.run();
        rest();
        return cluster.network.bytesBetweenNodes() - before;
    }

    private void assertRefused(boolean owner, PutOptions options) {
        assertThat(cluster.failureOf(through(owner).putAsync(KEY, OTHER, options)))
                .isInstanceOf(PreconditionFailedException.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aConditionalDeleteFetchesNoContent(boolean owner) {
        assertThat(bytesOf(() -> cluster.await(through(owner).deleteAsync(KEY, DeleteOptions.ifMatch(file.etag())))))
                .isLessThan(SIZE / 4);
        assertThat(cluster.await(through(owner).findAsync(KEY))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPutFetchesNothingOfTheFileThatItReplaces(boolean owner) {
        assertThat(bytesOf(() -> cluster.await(through(owner).putAsync(KEY, OTHER, PutOptions.ifMatch(file.etag())))))
                .isLessThan(SIZE / 4);
        assertThat(cluster.get(stranger, KEY)).isEqualTo(OTHER);

        cluster.put(owners.get(1), KEY, content(2));
        rest();
        assertThat(bytesOf(() -> cluster.await(through(owner).putAsync(KEY, OTHER))))
                .isLessThan(SIZE / 4);
        assertThat(cluster.get(stranger, KEY)).isEqualTo(OTHER);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRefusalFetchesNoContent(boolean owner) {
        assertThat(bytesOf(() -> assertRefused(owner, PutOptions.ifAbsent()))).isLessThan(SIZE / 4);
        assertThat(cluster.get(stranger, KEY)).isEqualTo(content(1));
    }

    /** The ledger keeps the refusal, because an S3 client may repeat its request. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aStoredRefusalKeepsTheContent(boolean owner) {
        Ballot before = rowAt(owners.get(0)).orElseThrow().accepted();

        assertRefused(owner, PutOptions.ifAbsent().withVersion(InvocationIds.at(cluster.millis(), 1)));

        rest();
        for (int node : owners) {
            assertThat(rowAt(node).orElseThrow().accepted()).isGreaterThan(before);
            assertThat(cluster.get(node, KEY)).isEqualTo(content(1));
        }
    }

    /** The first owner lacks the newest value, and only one of the two that have it answers. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aWriteBackKeepsTheContent(boolean owner) {
        RegisterRow old = rowAt(owners.get(0)).orElseThrow();
        cluster.put(owners.get(1), KEY, content(2));
        rest();
        cluster.await(cluster.node(owners.get(0)).store().write(tables -> {
            tables.putRegister(old);
            return true;
        }));
        Ballot before = rowAt(owners.get(1)).orElseThrow().accepted();
        cluster.isolate(owners.get(2));

        assertRefused(owner, PutOptions.ifAbsent());

        for (int node : owners.subList(0, 2)) {
            assertThat(rowAt(node).orElseThrow().accepted()).isGreaterThan(before);
            assertThat(cluster.get(node, KEY)).isEqualTo(content(2));
        }
    }

    /** A restore adds a version even where the bucket keeps none. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aVersionThatStaysKeepsItsContent(boolean owner) {
        PutOptions restored =
                PutOptions.ifMatch(file.etag()).withRestored(Instant.ofEpochMilli(cluster.millis()), true);

        cluster.await(through(owner).putAsync(KEY, OTHER, restored));

        FileSnapshot older =
                cluster.await(through(owner).versions().snapshotAsync(KEY, file.version(), GetOptions.defaults()));
        assertThat(cluster.await(older.readAsync(0, SIZE))).isEqualTo(content(1));
    }
}
