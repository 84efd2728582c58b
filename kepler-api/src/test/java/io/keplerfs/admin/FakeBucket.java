package io.keplerfs.admin;

import io.keplerfs.Bucket;
import io.keplerfs.ChangePage;
import io.keplerfs.Conflict;
import io.keplerfs.ConflictPage;
import io.keplerfs.Conflicts;
import io.keplerfs.DeleteOptions;
import io.keplerfs.ExpiryPage;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUploads;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.Receipt;
import io.keplerfs.UnavailableException;
import io.keplerfs.Versions;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One bucket of {@link FakeCluster}. */
public final class FakeBucket implements Bucket {
    /** The version that has won each conflict. */
    public static final VersionId WINNER = new VersionId(new UUID(9, 9));

    /** Order of the UTF-8 bytes, as in the listings of a real bucket. */
    private static final Comparator<String> BYTE_ORDER = (one, other) ->
            Arrays.compareUnsigned(one.getBytes(StandardCharsets.UTF_8), other.getBytes(StandardCharsets.UTF_8));

    public record Stored(FileInfo info, byte[] content) {}

    public final NavigableMap<String, Stored> files = new ConcurrentSkipListMap<>(BYTE_ORDER);
    private final Map<String, Stored> conflicts = new ConcurrentSkipListMap<>(BYTE_ORDER);
    private final Set<String> damaged = ConcurrentHashMap.newKeySet();
    private final Set<String> brokenOff = ConcurrentHashMap.newKeySet();
    private final Map<String, Long> tokens = new ConcurrentHashMap<>();
    public final List<Throwable> brokenUploads = new CopyOnWriteArrayList<>();
    private final FakeCluster cluster;
    private final String name;

    /** Options and stream of the last calls, for tests. */
    public volatile @Nullable PutOptions lastPut;

    public volatile @Nullable GetOptions lastGet;
    public volatile @Nullable DeleteOptions lastDelete;
    public volatile @Nullable ListOptions lastList;
    public volatile @Nullable InputStream lastContent;
    public volatile @Nullable Path lastSource;

    /** Wraps every stream a snapshot opens. */
    public volatile UnaryOperator<InputStream> reading = in -> in;

    /** Reads the content of every streamed put. */
    public volatile ContentReader writing = InputStream::readAllBytes;

    @FunctionalInterface
    public interface ContentReader {
        byte[] read(InputStream content) throws IOException;
    }

    FakeBucket(FakeCluster cluster, String name) {
        this.cluster = cluster;
        this.name = name;
    }

    /** Makes reads of this key return damaged content. */
    public void damage(String key) {
        damaged.add(key);
    }

    /** Makes reads of this key fail after half of the bytes. */
    public void breakOff(String key) {
        brokenOff.add(key);
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public FileInfo put(String key, Path source, PutOptions options) throws IOException {
        lastSource = source;
        return Bucket.super.put(key, source, options);
    }

    @Override
    public FileInfo put(String key, InputStream content, PutOptions options) throws IOException {
        cluster.requireBucket(name);
        lastContent = content;
        try {
            return store(key, writing.read(content), options);
        } catch (IOException broken) {
            brokenUploads.add(broken);
            throw broken;
        }
    }

    @Override
    public CompletableFuture<FileInfo> putAsync(String key, InputStream content, PutOptions options) {
        return CompletableFuture.supplyAsync(() -> cluster.answer(() -> put(key, content, options)), task -> {
                    Thread reader = new Thread(task, "fake-put");
                    reader.setDaemon(true);
                    reader.start();
                })
                .thenCompose(answer -> answer);
    }

    @Override
    public CompletableFuture<FileInfo> putAsync(String key, byte[] content, PutOptions options) {
        return cluster.answer(() -> store(key, content, options));
    }

    private synchronized FileInfo store(String key, byte[] content, PutOptions options) throws IOException {
        cluster.requireBucket(name);
        lastPut = options;
        check(key, options.ifMatch(), options.fencingToken().orElse(-1));
        if (options.onlyIfAbsent() && files.containsKey(key)) {
            throw new PreconditionFailedException(key + " exists");
        }
        options.fencingToken().ifPresent(token -> tokens.put(key, token));
        FileInfo info = new FileInfo(
                name,
                key,
                content.length,
                options.version().orElseGet(cluster::nextVersion),
                options.contentType(),
                options.metadata(),
                FakeCluster.NOW,
                Optional.empty(),
                Notes.NONE,
                false);
        files.put(key, new Stored(info, content.clone()));
        List<NodeId> owners = List.of(FakeCluster.SELF, FakeCluster.OTHER);
        return info.withReceipt(new Receipt(options.durability(), 2, owners, List.of(FakeCluster.OTHER)));
    }

    private void check(String key, Optional<String> ifMatch, long token) throws PreconditionFailedException {
        Stored now = files.get(key);
        if (ifMatch.isPresent() && (now == null || !now.info().etag().equals(ifMatch.get()))) {
            throw new PreconditionFailedException(key + " is not " + ifMatch.get());
        }
        if (token >= 0 && tokens.getOrDefault(key, 0L) > token) {
            throw new PreconditionFailedException(
                    "token " + token + " is below " + tokens.get(key), OptionalLong.of(tokens.get(key)), null);
        }
    }

    @Override
    public CompletableFuture<FileSnapshot> snapshotAsync(String key, GetOptions options) {
        return cluster.answer(() -> {
            lastGet = options;
            return new Snapshot(stored(key));
        });
    }

    Stored stored(String key) throws KeplerException {
        cluster.requireBucket(name);
        Stored stored = files.get(key);
        if (stored == null) {
            throw new NotFoundException("there is no file " + name + "/" + key);
        }
        return stored;
    }

    private final class Snapshot implements FileSnapshot {
        private final Stored stored;

        Snapshot(Stored stored) {
            this.stored = stored;
        }

        @Override
        public FileInfo info() {
            return stored.info();
        }

        @Override
        public InputStream stream(long offset, long length) {
            if (offset < 0 || length < 0 || offset + length > stored.content().length) {
                throw new IllegalArgumentException("range " + offset + "+" + length + " is not within the file");
            }
            byte[] content = stored.content();
            if (damaged.contains(info().key())) {
                content = content.clone();
                content[0] ^= 1;
            }
            if (brokenOff.contains(info().key())) {
                return new SequenceInputStream(
                        new ByteArrayInputStream(content, (int) offset, (int) length / 2), new Failing());
            }
            return reading.apply(new ByteArrayInputStream(content, (int) offset, (int) length));
        }

        @Override
        public CompletableFuture<List<PartInfo>> partsAsync() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<byte[]> readAsync(long offset, int length) {
            return cluster.answer(() -> stream(offset, length).readNBytes(length));
        }
    }

    @Override
    public CompletableFuture<Boolean> deleteAsync(String key, DeleteOptions options) {
        return cluster.answer(() -> {
            cluster.requireBucket(name);
            lastDelete = options;
            check(key, options.ifMatch(), options.fencingToken().orElse(-1));
            return files.remove(key) != null;
        });
    }

    /** Adds a conflict with this version as the loser. */
    public void addConflict(FileInfo loser, byte[] content) {
        conflicts.put(loser.key() + "/" + loser.version(), new Stored(loser, content));
    }

    @Override
    public CompletableFuture<FileInfo> joinAsync(String key, List<Piece> pieces, PutOptions options) {
        throw new UnsupportedOperationException("joins are tested with real nodes");
    }

    @Override
    public FileInfo append(String key, InputStream content, PutOptions options) {
        throw new UnsupportedOperationException("appends are tested with real nodes");
    }

    @Override
    public FileInfo annotate(String key, Optional<VersionId> version, UnaryOperator<Notes> change) {
        throw new UnsupportedOperationException("notes are tested with real nodes");
    }

    @Override
    public CompletableFuture<FileInfo> annotateAsync(
            String key, Optional<VersionId> version, UnaryOperator<Notes> change) {
        throw new UnsupportedOperationException("notes are tested with real nodes");
    }

    @Override
    public CompletableFuture<ExpiryPage> dryRunExpiryAsync(ExpiryRule rule, Instant time, Optional<String> after) {
        throw new UnsupportedOperationException("expiry is tested with real nodes");
    }

    @Override
    public PartUploads partUploads() {
        throw new UnsupportedOperationException("parts are tested with real nodes");
    }

    @Override
    public CompletableFuture<ChangePage> changePageAsync(Optional<String> cursor) {
        throw new UnsupportedOperationException("tests of the change feed use real nodes");
    }

    @Override
    public Versions versions() {
        return new CurrentVersions(this);
    }

    @Override
    public Conflicts conflicts() {
        return new Conflicts() {
            @Override
            public Bucket bucket() {
                return FakeBucket.this;
            }

            @Override
            public CompletableFuture<ConflictPage> listPageAsync(ListOptions options) {
                return cluster.answer(() -> {
                    lastList = options;
                    List<String> names = namesFrom(conflicts.keySet().stream(), options);
                    List<Conflict> page = names.stream()
                            .limit(pageSize(options))
                            .map(lost -> new Conflict(conflicts.get(lost).info(), Optional.of(WINNER), Instant.EPOCH))
                            .toList();
                    return new ConflictPage(page, next(names, options));
                });
            }

            @Override
            public CompletableFuture<FileSnapshot> snapshotAsync(String key, VersionId loser, GetOptions options) {
                return cluster.answer(() -> {
                    lastGet = options;
                    Stored stored = conflicts.get(key + "/" + loser);
                    if (stored == null) {
                        throw new NotFoundException("there is no conflict about " + key + " " + loser);
                    }
                    return new Snapshot(stored);
                });
            }

            @Override
            public CompletableFuture<Boolean> dropAsync(String key, VersionId loser) {
                return cluster.answer(() -> conflicts.remove(key + "/" + loser) != null);
            }
        };
    }

    @Override
    public CompletableFuture<ListPage> listPageAsync(ListOptions options) {
        return cluster.answer(() -> {
            cluster.requireBucket(name);
            lastList = options;
            return page(options);
        });
    }

    private ListPage page(ListOptions options) {
        Map<String, Optional<FileInfo>> entries = new LinkedHashMap<>();
        files.forEach((key, stored) -> {
            Optional<String> folder = folderOf(key, options);
            entries.put(folder.orElse(key), folder.isPresent() ? Optional.empty() : Optional.of(stored.info()));
        });
        List<String> names = namesFrom(entries.keySet().stream(), options);
        List<FileInfo> found = new ArrayList<>();
        List<String> folders = new ArrayList<>();
        names.stream()
                .limit(pageSize(options))
                .forEach(entry -> entries.get(entry).ifPresentOrElse(found::add, () -> folders.add(entry)));
        return new ListPage(found, folders, next(names, options));
    }

    private static Optional<String> folderOf(String key, ListOptions options) {
        return options.delimiter().flatMap(delimiter -> {
            int fold = key.indexOf(delimiter, options.prefix().length());
            return fold < 0 ? Optional.empty() : Optional.of(key.substring(0, fold + delimiter.length()));
        });
    }

    /** The names of this page and of all later ones. */
    private static List<String> namesFrom(Stream<String> all, ListOptions options) {
        return all.filter(entry -> entry.startsWith(options.prefix()))
                .filter(entry -> BYTE_ORDER.compare(entry, options.after().orElse("")) > 0)
                .toList();
    }

    private int pageSize(ListOptions options) {
        return Math.min(options.pageSize(), cluster.maxPageSize);
    }

    private Optional<String> next(List<String> names, ListOptions options) {
        return names.size() > pageSize(options) ? Optional.of(names.get(pageSize(options) - 1)) : Optional.empty();
    }

    private static final class Failing extends InputStream {
        @Override
        public int read() throws IOException {
            throw new UnavailableException("every owner went away");
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            return read();
        }
    }
}
