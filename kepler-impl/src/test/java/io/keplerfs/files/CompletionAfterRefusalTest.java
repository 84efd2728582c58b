package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.PartUpload;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Completes an upload whose record names an earlier attempt, of which a node could not tell whether it has happened. */
class CompletionAfterRefusalTest {
    private final VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);
    private final Bucket bucket = cluster.node(1).bucket();

    private PartUpload uploadOf(String key) {
        PartUpload upload = cluster.await(bucket.beginPartsAsync(key, PutOptions.defaults()));
        cluster.await(upload.putAsync(1, new ByteArrayInputStream(VirtualCluster.content(1)), PutOptions.defaults()));
        return upload;
    }

    private static RegisterKey recordOf(String key, PartUpload upload) {
        return new PartUploadName(VirtualCluster.BUCKET, key, upload.id()).record();
    }

    /** Takes the record of a completed upload with the same parts, and opens it. Returns the id of its attempt. */
    private VersionId leaveAttemptIn(RegisterKey record) {
        FileServices services = cluster.node(1).cluster.services();
        Duration timeout = PutOptions.DEFAULT_TIMEOUT;
        PartUpload other = uploadOf("other");
        VersionId attempt =
                cluster.await(other.completeAsync(PutOptions.defaults())).version();
        byte[] bytes = cluster.await(services.versions.newest(recordOf("other", other), timeout))
                .payload()
                .clone();
        bytes[1] = 0;
        cluster.await(services.committer.commit(record, ChangeFunction.overwriteWith(bytes), timeout));
        return attempt;
    }

    @Test
    void aRefusedCompletionDoesNotHoldUpTheNext() {
        cluster.put(1, "file", new byte[1]);
        PartUpload upload = uploadOf("file");
        leaveAttemptIn(recordOf("file", upload));

        assertThat(cluster.failureOf(upload.completeAsync(PutOptions.ifAbsent())))
                .isInstanceOf(PreconditionFailedException.class);
        cluster.await(upload.completeAsync(PutOptions.defaults()));

        assertThat(cluster.get(2, "file")).isEqualTo(VirtualCluster.content(1));
    }

    @Test
    void neitherDoesTheStoredRefusalOfTheEarlierAttempt() {
        cluster.put(1, "file", new byte[1]);
        PartUpload upload = uploadOf("file");
        VersionId earlier = leaveAttemptIn(recordOf("file", upload));
        assertThat(cluster.failureOf(cluster.putLater(
                        1, "file", new byte[1], PutOptions.ifAbsent().retryOf(earlier))))
                .isInstanceOf(PreconditionFailedException.class);

        cluster.await(upload.completeAsync(PutOptions.defaults()));

        assertThat(cluster.get(2, "file")).isEqualTo(VirtualCluster.content(1));
    }
}
