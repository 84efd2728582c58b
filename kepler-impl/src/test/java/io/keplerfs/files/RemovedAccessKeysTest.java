package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.IndeterminateException;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.base.notes.ReservedNotes;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A removal never leaves only a tombstone unnoticed, because settings and exports could add the key again once that is swept. */
class RemovedAccessKeysTest {
    private final VirtualCluster cluster = new VirtualCluster(3);
    private final AccessKeys keys = cluster.node(1).cluster.accessKeys();
    private final String id = cluster.await(keys.createAsync(AccessKeyOptions.named("leaked")))
            .key()
            .id();

    private boolean isMarked(String key) {
        return cluster.await(cluster.node(2)
                .cluster
                .forGateway()
                .bucket(ReservedNotes.SYSTEM_BUCKET)
                .findAsync(ReservedNotes.KEY_MARKS + key)
                .handle((mark, noBucket) -> mark != null && mark.isPresent()));
    }

    private boolean hasTombstone(int node) {
        return cluster.look(node, tables -> tables.tombstonesAfter(null, 10)).stream()
                .anyMatch(row -> row.key().key().equals(id));
    }

    @Test
    void theMarkOutlivesANodeThatCrashesDuringTheRemoval() {
        var removal = keys.removeAsync(id);
        while (!hasTombstone(2)) {
            assertThat(removal).isNotCompletedExceptionally();
        }
        cluster.node(1).crash();
        cluster.pass(Duration.ofMinutes(1));

        assertThat(cluster.await(cluster.node(2).cluster.accessKeys().listAsync()))
                .isEmpty();
        assertThat(isMarked(id)).isTrue();
    }

    @Test
    void aKeyThatCannotBeMarkedIsRevokedAndTheCallFailsUntilItIsMarked() {
        EmbeddedCluster user = cluster.node(1).cluster;
        cluster.await(user.createBucketAsync(ReservedNotes.SYSTEM_BUCKET));

        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(cluster.failureOf(keys.removeAsync(id)))
                    .isInstanceOf(IndeterminateException.class)
                    .hasMessageContainingAll(id, "Repeat");
            assertThat(cluster.await(keys.listAsync())).isEmpty();
        }
        cluster.await(user.deleteBucketAsync(ReservedNotes.SYSTEM_BUCKET));

        assertThat(cluster.failureOf(keys.removeAsync(id))).isInstanceOf(NotFoundException.class);
        assertThat(isMarked(id)).isTrue();
    }

    @Test
    void anIdThatNoKeyHasHadGetsNoMark() {
        assertThat(cluster.failureOf(keys.removeAsync("mistyped"))).isInstanceOf(NotFoundException.class);

        assertThat(isMarked("mistyped")).isFalse();
    }
}
