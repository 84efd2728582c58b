package io.keplerfs.files.cleanup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.GetOptions;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.repair.audit.VersionChunks;
import io.keplerfs.files.content.ChunkOffsets;
import io.keplerfs.files.context.ChunkReader;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.RegisterReader;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.HistoryReader;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists the chunks of files and of the losers of conflicts, from their manifests. Thread-safe. */
public record ManifestVersionChunks(RegisterReader reader, ChunkReader chunks, HistoryReader pages, Executor hashing)
        implements VersionChunks {

    private static final Logger log = LoggerFactory.getLogger(ManifestVersionChunks.class);

    @Override
    public List<Version> of(RegisterRow row) {
        RegisterKey key = row.key();
        try {
            RegisterValue value = RegisterValue.decode(row.value());
            return ChunkedVersion.in(key, value).stream()
                    .map(version -> describe(key, value, version))
                    .toList();
        } catch (MalformedMessageException unreadable) {
            log.warn("{} cannot be read here, so its chunks are not audited: {}", key, unreadable.getMessage());
            return List.of();
        }
    }

    @Override
    public CompletableFuture<Integer> countDamagedInline(List<RegisterRow> rows) {
        List<RegisterRow> files = rows.stream()
                .filter(row -> BucketRecord.holdsManifest(row.key()))
                .toList();
        return files.isEmpty()
                ? completedFuture(0)
                : CompletableFuture.supplyAsync(
                        () -> files.stream()
                                .mapToInt(ManifestVersionChunks::countDamaged)
                                .sum(),
                        hashing);
    }

    private static int countDamaged(RegisterRow row) {
        try {
            List<StoredVersion> damaged = History.of(RegisterValue.decode(row.value()))
                    .versions()
                    .filter(version -> version.manifest().content() instanceof Manifest.Inline inline
                            ? !inline.fitsHash()
                            : !version.manifest().tail().fitsHash())
                    .toList();
            damaged.forEach(version -> log.warn(
                    "audit: version {} of {} does not match its SHA-256 on this node. Read it through another node, and put it again",
                    version.id(),
                    ManifestCommitter.name(row.key())));
            return damaged.size();
        } catch (MalformedMessageException reportedWithItsChunks) {
            return 0;
        }
    }

    private Version describe(RegisterKey key, RegisterValue value, ChunkedVersion version) {
        ChunkOffsets offsets = new ChunkOffsets(chunks, version.manifest(), version.pin(), GetOptions.defaults());
        // The time of the value would keep all versions of a busy key young for ever.
        long writtenMillis = version.isLoser() || version.id().equals(value.id())
                ? value.writtenMillis()
                : version.manifest().written().clusterMillis();
        return new Version(
                version.id(),
                roleOf(key, value, version),
                version.pin(),
                writtenMillis,
                version.manifest().sizeBytes(),
                offsets.parts(),
                offsets::part,
                () -> isKept(key, version),
                () -> version.item() instanceof HistoryPage page
                        ? within(key, value, page)
                        : completedFuture(List.of()));
    }

    private static Role roleOf(RegisterKey key, RegisterValue value, ChunkedVersion version) {
        if (version.isLoser()) {
            return Role.LOSER;
        } else if (PartUploadName.isPart(key)) {
            return Role.PART;
        } else if (version.item() instanceof HistoryPage) {
            return Role.PAGE;
        }
        return version.id().equals(StoredVersion.idOf(value)) ? Role.CURRENT : Role.OLDER;
    }

    private CompletableFuture<List<Version>> within(RegisterKey key, RegisterValue value, HistoryPage page) {
        return pages.read(key, page)
                .thenApply(versions -> versions.stream()
                        .filter(version -> version.manifest().hasChunks())
                        .map(version -> describe(key, value, new ChunkedVersion(key, version, false)))
                        .toList());
    }

    private CompletableFuture<Boolean> isKept(RegisterKey key, ChunkedVersion version) {
        return reader.read(key)
                .thenCompose(found -> version.isLoser()
                        ? completedFuture(ChunkedVersion.in(key, found.value()).stream()
                                .map(ChunkedVersion::pin)
                                .anyMatch(version.pin()::equals))
                        : pages.needs(key, found.value(), version.pin().upload()));
    }
}
