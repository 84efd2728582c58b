package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.BUCKET;
import static io.keplerfs.files.VirtualCluster.content;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes files with a hold in each way, after a forced view has left their bucket with a record that knows of no versions. */
@Tag("busy")
class LostSettingsTest {
    private static final RegisterKey RECORD = BucketRecord.registerOf(BUCKET);
    private static final PutOptions HELD = PutOptions.defaults()
            .withNotes(Notes.NONE.withHold(
                    Hold.NONE.withRetention(Hold.Mode.COMPLIANCE, Instant.parse("2999-01-01T00:00:00Z"))));

    private static final Map<String, BiFunction<Bucket, String, CompletableFuture<?>>> CHANGES = new TreeMap<>(Map.of(
            "small put",
            (bucket, key) -> bucket.putAsync(key, new byte[1]),
            "large put",
            (bucket, key) -> bucket.putAsync(key, content(2)),
            "copy",
            (bucket, key) -> bucket.copyAsync("source", key, PutOptions.defaults()),
            "append",
            (bucket, key) -> ((AsyncAppends) bucket)
                    .appendAsync(
                            key, new ByteArrayInputStream(new byte[1]), PutOptions.defaults(), AsyncAppends.Guard.OPEN),
            "delete",
            Bucket::deleteAsync,
            "fast put",
            (bucket, key) ->
                    bucket.putAsync(key, new byte[1], PutOptions.defaults().withDurability(Durability.FAST)),
            "fast delete",
            (bucket, key) -> bucket.deleteAsync(key, DeleteOptions.defaults().withDurability(Durability.FAST))));

    private final VirtualCluster cluster = new VirtualCluster(3);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noChangeErasesAVersionWithAHold(boolean keepsOlderRecord) {
        VirtualCluster.Node survivor = cluster.node(1);
        cluster.put(1, "source", content(3));
        RegisterRow older = cluster.look(1, tables -> tables.register(RECORD));
        cluster.await(survivor.cluster.changeBucketAsync(
                BUCKET, settings -> settings.withVersioning(Versioning.ON).withHolds()));
        List<FileInfo> held = CHANGES.keySet().stream()
                .map(key -> cluster.await(cluster.putLater(1, key, content(1), HELD)))
                .toList();
        cluster.pass(Duration.ofSeconds(5));
        cluster.node(2).crash();
        cluster.node(3).crash();
        cluster.await(survivor.store().write(tables -> {
            tables.removeRegister(RECORD);
            if (keepsOlderRecord) {
                tables.putRegister(older);
            }
            return true;
        }));
        cluster.await(survivor.viewAdmin.force(List.of(survivor.id())));
        cluster.pass(Duration.ofSeconds(30));
        Bucket bucket = cluster.await(survivor.cluster.createBucketAsync(BUCKET));
        assertThat(cluster.await(survivor.cluster.bucketInfoAsync(BUCKET))
                        .settings()
                        .versioning())
                .isEqualTo(Versioning.OFF);

        CHANGES.forEach((key, change) -> cluster.await(change.apply(bucket, key)));
        cluster.pass(VirtualCluster.HOUR.multipliedBy(3));

        assertThat(held).allSatisfy(file -> {
            byte[] kept = cluster.await(bucket.versions()
                    .snapshotAsync(file.key(), file.version(), GetOptions.defaults())
                    .thenCompose(snapshot -> snapshot.readAsync(0, content(1).length)));
            assertThat(kept).isEqualTo(content(1));
            // Expiry rules remove versions with this call.
            assertThat(cluster.failureOf(
                            bucket.versions().deleteAsync(file.key(), file.version(), DeleteOptions.defaults())))
                    .isInstanceOf(ForbiddenException.class);
        });
        assertThat(cluster.get(1, "large put")).isEqualTo(content(2));
    }
}
