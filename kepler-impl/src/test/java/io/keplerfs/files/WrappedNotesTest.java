package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.inner.CurrentNotes;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.sim.pool.Tenant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An application's wrapper changes the notes of the version that it has read, which a versioned bucket may have replaced. */
class WrappedNotesTest {
    private final VirtualCluster cluster = new VirtualCluster(1, FormatLevel.NEWEST);
    private final Bucket tenant = Tenant.of(cluster.node(1).bucket());

    private FileInfo put(Notes notes) {
        return cluster.await(
                tenant.putAsync("log", new byte[1], PutOptions.defaults().withNotes(notes)));
    }

    @Test
    void aChangeThatAnotherWriterMayHaveBuiltOnIsNotRepeated() {
        cluster.await(cluster.node(1)
                .cluster
                .changeBucketAsync(
                        VirtualCluster.BUCKET, settings -> settings.withVersioning(BucketSettings.Versioning.ON)));
        FileInfo seen = put(Notes.NONE.with("count", "0"));
        put(Notes.NONE.with("count", "2"));
        Notes next = Notes.NONE.with("count", "1");

        assertThat(cluster.await(CurrentNotes.OF_ANY_VERSION.replaceAsync(
                                InnerBucket.notesOf(tenant), seen, next, false))
                        .notes())
                .isEqualTo(next);
    }

    @ParameterizedTest
    @CsvSource({"third, old, true", "new, old, false", "third, new, false", "third, third, false"})
    void aChangeOfTwoPairsIsRepeatedIfOneIsOldAndNoneIsNew(String a, String b, boolean isRepeated) {
        cluster.await(cluster.node(1)
                .cluster
                .changeBucketAsync(
                        VirtualCluster.BUCKET, settings -> settings.withVersioning(BucketSettings.Versioning.ON)));
        FileInfo seen = put(Notes.NONE.with("a", "old").with("b", "old"));
        put(Notes.NONE.with("a", a).with("b", b));
        Notes next = Notes.NONE.with("a", "new").with("b", "new");

        var change = CurrentNotes.OF_ANY_VERSION.replaceAsync(InnerBucket.notesOf(tenant), seen, next, false);

        if (isRepeated) {
            assertThat(cluster.failureOf(change)).isInstanceOf(PreconditionFailedException.class);
        } else {
            assertThat(cluster.await(change).notes()).isEqualTo(next);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, false", "false, true"})
    void aChangeThatOnlyAReplacedVersionHasMustBeRepeated(boolean predatesVersioning, boolean isDeleted) {
        FileInfo first = put(Notes.NONE.with("state", "old"));
        cluster.await(cluster.node(1)
                .cluster
                .changeBucketAsync(
                        VirtualCluster.BUCKET, settings -> settings.withVersioning(BucketSettings.Versioning.ON)));
        FileInfo seen = predatesVersioning ? first : put(first.notes());
        put(Notes.NONE);
        if (isDeleted) {
            cluster.await(tenant.deleteAsync("log", DeleteOptions.defaults()));
        }

        assertThat(cluster.failureOf(CurrentNotes.OF_ANY_VERSION.replaceAsync(
                        InnerBucket.notesOf(tenant), seen, seen.notes().with("state", "new"), false)))
                .isInstanceOf(PreconditionFailedException.class);
    }
}
