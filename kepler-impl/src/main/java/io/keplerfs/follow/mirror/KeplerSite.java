package io.keplerfs.follow.mirror;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.CopyAccess;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.VersionPage;
import io.keplerfs.client.TargetClient;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.Target;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Optional;

/**
 * A bucket of another KeplerFS cluster. A copy is an ordinary file with the type, metadata, notes and parts of the original. One more
 * note, {@value #ORIGIN}, has its {@link Origin}. If the original has a note with that name, its value follows after a line break.
 */
public final class KeplerSite implements Site {
    private static final String ORIGIN = "kepler.origin";

    private static final int VERSION_DIGITS = 32;

    private final KeplerCluster cluster;
    private final Bucket bucket;

    /** The site closes the cluster. */
    public KeplerSite(KeplerCluster cluster, String bucket) {
        this.cluster = cluster;
        this.bucket = cluster.bucket(bucket);
    }

    /** Sends no request yet. */
    public static KeplerSite connect(TargetLink link, String bucket) throws OperatorNeededException {
        Target target = link.target();
        // The client would quote such an address, and every reader of the bucket sees the problem of its mirror.
        if (target.urls().stream().anyMatch(url -> !url.getRawPath().matches("/?") || url.getRawQuery() != null)) {
            throw new OperatorNeededException(
                    "target " + target + " cannot be used: its url has more than scheme, host and port");
        }
        try {
            return new KeplerSite(
                    TargetClient.connect(
                            target, link::credentials, link.threads(), link.clock()::nanoTime, link.random()),
                    bucket);
        } catch (IllegalStateException | IllegalArgumentException | UncheckedIOException unusable) {
            // The file of authorities cannot be read.
            OperatorNeededException failure =
                    new OperatorNeededException("target " + target + " cannot be used: " + unusable.getMessage());
            failure.initCause(unusable);
            throw failure;
        }
    }

    @Override
    public boolean keepsVersions() throws KeplerException {
        return cluster.bucketInfo(bucket.name()).settings().versioning() == BucketSettings.Versioning.ON;
    }

    @Override
    public void tryWriting() throws KeplerException {
        bucket.beginParts(OWN_PREFIX + "trial", PutOptions.defaults().withStoredBytes())
                .abort();
    }

    @Override
    public Optional<Entry> stat(String key, Optional<String> version) throws KeplerException {
        return find(key, version).map(FileSnapshot::info).map(file -> {
            String note = file.notes().pairs().getOrDefault(ORIGIN, "");
            return new Entry(key, file.sizeBytes(), file.etag(), version, Origin.parse(note.split("\n", 2)[0]));
        });
    }

    private Optional<FileSnapshot> find(String key, Optional<String> version) throws KeplerException {
        if (version.isEmpty()) {
            return StoredContent.find(bucket, key);
        }
        try {
            return Optional.of(bucket.versions()
                    .snapshot(
                            key,
                            VersionId.parse(version.get()),
                            GetOptions.defaults().withStoredBytes()));
        } catch (NotFoundException absent) {
            return Optional.empty();
        }
    }

    @Override
    public Page list(Optional<String> next) throws KeplerException {
        return listAfter(next.orElse(""));
    }

    @Override
    public Page listAfter(String key) throws KeplerException {
        return current("", key);
    }

    @Override
    public Page listBelow(String prefix, boolean ofVersions, Optional<String> next) throws KeplerException {
        return ofVersions ? versions(prefix, next) : current(prefix, next.orElse(""));
    }

    private Page current(String prefix, String key) throws KeplerException {
        ListPage page = bucket.listPage(ListingComparison.after(prefix, key));
        return new Page(
                page.files().stream()
                        .map(file ->
                                new Listed(file.key(), file.sizeBytes(), Optional.empty(), file.modifiedAt(), false))
                        .toList(),
                page.next());
    }

    @Override
    public Page listVersions(Optional<String> next) throws KeplerException {
        return versions("", next);
    }

    /** The text that continues it is the id of the last version, or zeros, and then the last key. */
    private Page versions(String prefix, Optional<String> next) throws KeplerException {
        VersionPage page = bucket.versions()
                .listPage(
                        ListingComparison.after(
                                prefix,
                                next.map(text -> text.substring(VERSION_DIGITS)).orElse("")),
                        next.map(text -> VersionId.parse(text.substring(0, VERSION_DIGITS)))
                                .filter(id -> !id.equals(VersionId.NONE)));
        return new Page(
                page.versions().stream().map(KeplerSite::listed).toList(),
                page.next().map(key -> page.nextVersion().orElse(VersionId.NONE) + key));
    }

    private static Listed listed(FileVersion version) {
        FileInfo file = version.file();
        return new Listed(file.key(), file.sizeBytes(), Optional.of(file.etag()), file.modifiedAt(), version.marker());
    }

    @Override
    public Content open(Entry entry) throws KeplerException {
        FileSnapshot file = find(entry.key(), entry.version())
                .filter(found -> found.info().etag().equals(entry.etag()))
                .orElseThrow(() -> new PreconditionFailedException("'" + entry.key() + "' has changed at the target"));
        Notes notes = file.info().notes();
        if (entry.origin().isPresent()) {
            String[] lines = notes.pairs().getOrDefault(ORIGIN, "").split("\n", 2);
            notes = lines.length == 1 ? notes.without(ORIGIN) : notes.with(ORIGIN, lines[1]);
        }
        return StoredContent.of(file, notes);
    }

    @Override
    public void put(String key, Origin origin, Content content, Optional<String> seen) throws IOException {
        if (key.equals(SiteKeys.CLAIM)) {
            guardGrants(MirrorClaim.read(content).map(MirrorClaim::settings).orElse(BucketSettings.DEFAULTS));
        }
        Description file = content.description();
        String own = file.notes().pairs().get(ORIGIN);
        Notes notes = file.notes().with(ORIGIN, origin.toText() + (own == null ? "" : "\n" + own));
        try (InputStream bytes = CheckedStream.open(key, content, origin.sha256())) {
            StoredContent.write(
                    bucket,
                    key,
                    new Description(file.contentType(), file.metadata(), notes, file.parts()),
                    bytes,
                    seen);
        }
    }

    @Override
    public void overwrite(String key, byte[] content) throws KeplerException {
        bucket.put(key, content, PutOptions.defaults().withStoredBytes());
    }

    /** The copies keep the ACLs of their originals for a restore. So this bucket must ignore those that the source ignores. */
    private void guardGrants(BucketSettings source) throws KeplerException {
        if (CopyAccess.guarded(source, BucketSettings.DEFAULTS).equals(BucketSettings.DEFAULTS)) {
            return;
        }
        BucketSettings present = cluster.bucketInfo(bucket.name()).settings();
        try {
            if (!CopyAccess.guarded(source, present).equals(present)) {
                cluster.changeBucket(bucket.name(), now -> CopyAccess.guarded(source, now));
            }
        } catch (ForbiddenException lacksRights) {
            // Writing an ACL needs the same rights, so this key cannot make a copy public.
        }
    }

    @Override
    public void delete(String key, String seen) throws KeplerException {
        bucket.delete(key, DeleteOptions.ifMatch(seen));
    }

    @Override
    public void close() {
        cluster.close();
    }
}
