package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.BUCKET;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.VersionPage;
import io.keplerfs.files.format.History;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Makes calls about versions in a {@link VirtualCluster}, and waits for their results. */
record VersionedBucket(VirtualCluster cluster) {

    /** Nine versions with these notes overflow the register, so that the oldest move into a page. */
    static final PutOptions HEAVY = PutOptions.defaults().withNotes(Notes.NONE.with("ballast", "x".repeat(8 << 10)));

    void change(UnaryOperator<BucketSettings> change) {
        cluster.await(cluster.node(1).cluster.changeBucketAsync(BUCKET, change));
    }

    void set(Versioning versioning) {
        change(settings -> settings.withVersioning(versioning));
    }

    Bucket at(int node) {
        return cluster.node(node).bucket();
    }

    FileInfo put(String key, byte[] content, PutOptions options) {
        return cluster.await(cluster.putLater(1, key, content, options));
    }

    /** Puts the contents of these seeds, and returns the ids with the newest first. */
    List<VersionId> putHeavy(String key, int from, int to) {
        List<VersionId> ids = new ArrayList<>();
        for (int seed = from; seed < to; seed++) {
            ids.add(
                    0,
                    cluster.await(cluster.putLater(1 + seed % 3, key, VirtualCluster.content(seed), HEAVY))
                            .version());
            cluster.pass(Duration.ofMillis(20));
        }
        return ids;
    }

    byte[] get(String key, VersionId version) {
        FileSnapshot file = cluster.await(at(2).versions().snapshotAsync(key, version, GetOptions.defaults()));
        return cluster.await(file.readAsync(0, (int) file.info().sizeBytes()));
    }

    CompletableFuture<Optional<FileVersion>> removeLater(String key, VersionId version) {
        return at(3).versions().deleteAsync(key, version, DeleteOptions.defaults());
    }

    void remove(String key, VersionId version) {
        cluster.await(removeLater(key, version));
    }

    /** Lists page by page, each through another node. */
    List<FileVersion> list(ListOptions first, Consumer<VersionPage> afterEach) {
        List<FileVersion> all = new ArrayList<>();
        VersionPage page = cluster.await(at(1).versions().listPageAsync(first, Optional.empty()));
        for (int number = 1; ; number++) {
            all.addAll(page.versions());
            afterEach.accept(page);
            if (page.next().isEmpty()) {
                return all;
            }
            ListOptions next = first.withAfter(page.next().get());
            page = cluster.await(at(1 + number % 3).versions().listPageAsync(next, page.nextVersion()));
        }
    }

    List<FileVersion> list(String prefix) {
        return list(ListOptions.prefix(prefix), page -> {});
    }

    List<VersionId> ids(String prefix) {
        return list(prefix).stream().map(version -> version.file().version()).toList();
    }

    History history(String key) {
        RegisterKey register = cluster.await(cluster.node(1).cluster.registerOf(BUCKET, key));
        return History.of(cluster.await(cluster.node(1).parts.registerReader().read(register))
                .value());
    }
}
