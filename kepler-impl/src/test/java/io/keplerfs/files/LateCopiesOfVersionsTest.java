package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A proxy repeats a client's request in a bucket that keeps versions. */
class LateCopiesOfVersionsTest {
    private static final byte[] CONTENT = {1};

    private static Bucket asClient(VirtualCluster cluster, VersionId id) {
        ClientRequest first = new ClientRequest(Optional.of(id), false, OptionalLong.empty());
        return Patience.ENDLESS
                .withRequest(Optional.of(first))
                .bind(cluster.node(1).cluster)
                .bucket(VirtualCluster.BUCKET);
    }

    @ParameterizedTest
    @EnumSource(names = {"SIX", "SEVEN"})
    void aPutThatWasReplacedBeforeVersioningDoesNotRunAgain(FormatLevel level) {
        VirtualCluster cluster = new VirtualCluster(1, level);
        VersionedBucket bucket = new VersionedBucket(cluster);
        VersionId id = VersionId.notBefore(cluster.millis(), 1);
        PutOptions options = PutOptions.defaults().withVersion(id);
        cluster.await(asClient(cluster, id).putAsync("a", CONTENT, options));
        bucket.put("a", CONTENT, PutOptions.defaults());
        FileInfo second = bucket.put("a", CONTENT, PutOptions.defaults());
        FileInfo last = bucket.put("a", CONTENT, PutOptions.ifMatch(second.etag()));
        bucket.set(Versioning.ON);

        cluster.await(asClient(cluster, id).putAsync("a", CONTENT, options).handle((done, doubt) -> true));

        assertThat(bucket.ids("a")).containsExactly(last.version());
    }

    @Test
    void theCopyOfAMoveGetsItsFirstAnswerAfterItsClaimHasChanged() {
        VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);
        VersionedBucket bucket = new VersionedBucket(cluster);
        bucket.set(Versioning.ON);
        FileInfo source = bucket.put("a", CONTENT, PutOptions.defaults());
        VersionId id = VersionId.notBefore(cluster.millis(), 1);
        MoveClaim claim = new MoveClaim(true, "a", source.version(), "b", VersionId.NONE, id);
        FileInfo claimed =
                cluster.await(bucket.at(1).versions().replaceNotesAsync(source, claim.addTo(source.notes()), false));
        List<Piece> whole = List.of(new Piece(source.bucket(), "a", Optional.of(source.version()), 0, Piece.TO_END));
        PutOptions options = PutOptions.ifAbsent().withVersion(id);
        cluster.await(asClient(cluster, id).joinAsync("b", whole, options));
        cluster.await(bucket.at(1)
                .versions()
                .replaceNotesAsync(claimed, claim.released().addTo(claimed.notes()), false));

        FileInfo again = cluster.await(asClient(cluster, id).joinAsync("b", whole, options));

        assertThat(again.version()).isEqualTo(id);
    }
}
