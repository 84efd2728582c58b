package io.keplerfs.nio;

import io.keplerfs.Bucket;
import io.keplerfs.IndeterminateException;
import io.keplerfs.inner.PathChange;
import io.keplerfs.nio.protocol.AtomicMoves;
import io.keplerfs.nio.protocol.Environment;
import io.keplerfs.nio.protocol.FileLocks;
import io.keplerfs.nio.protocol.NodeCalls;
import io.keplerfs.nio.protocol.Repeats;
import io.keplerfs.nio.protocol.Reservations;
import io.keplerfs.text.Glob;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.channels.Channel;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The file system of one bucket. It knows only its open channels and their locks. Thread-safe. */
final class BucketFileSystem extends FileSystem {
    /** Appends to different files rarely share one. */
    private static final int APPEND_TURNS = 256;

    private final UriLabel label;
    private final WatchFeed watchFeed;
    private final AsyncWriters asyncWriters = new AsyncWriters();
    private final ListedDirectories listed = new ListedDirectories();
    private final LookupHints hints = new LookupHints();
    private final Bucket bucket;
    private final FileStore store;
    private final Repeats repeats;
    private final FileLocks locks;
    private final NodeCalls node;
    private final Reservations reservations;

    /** Counts the writes of this file system. */
    private final AtomicLong changes = new AtomicLong();

    private final Object[] appendTurns =
            Stream.generate(Object::new).limit(APPEND_TURNS).toArray();

    /** Weak, so that a channel that nobody closes does not keep its memory. Guarded by itself. */
    private final Set<Channel> channels = Collections.newSetFromMap(new WeakHashMap<>());

    /** The appenders whose bytes {@link #close} must store, even if the application has dropped them. */
    private final Set<AppendingFile> unstored = ConcurrentHashMap.newKeySet();

    /** Held during {@link #close}, so that a second call returns no earlier than the first. */
    private final Object closing = new Object();

    /** Ends before {@code open}, because appenders still need the bucket then. Guarded by {@code channels}. */
    private boolean takesChannels = true;

    private volatile boolean open = true;

    /** @param label of the node that URIs name. Empty for none */
    BucketFileSystem(String label, Bucket bucket) {
        this(label, bucket, Environment.PROCESS);
    }

    BucketFileSystem(String label, Bucket bucket, Environment environment) {
        this.label = new UriLabel(label, bucket.name(), this);
        this.watchFeed = new WatchFeed(bucket);
        this.repeats = new Repeats(environment);
        this.node = new NodeCalls(bucket, repeats);
        this.locks = new FileLocks(bucket, repeats);
        this.reservations = new Reservations(bucket, repeats);
        this.bucket = bucket;
        this.store = new BucketFileStore(bucket.name());
    }

    /** Every call to the cluster begins here. */
    Bucket bucket() {
        if (!open) {
            throw new ClosedFileSystemException();
        }
        return bucket;
    }

    Repeats repeats() {
        return repeats;
    }

    AtomicMoves moves() {
        return new AtomicMoves(bucket(), repeats);
    }

    /** See {@link NodeCalls#offer}. A node changes no directory, so it is not asked about a path that was one. */
    Optional<VersionId> offerToNode(BucketPath path, PathChange wanted) throws IOException {
        return !open || path.isRoot() || hints.hadMarker(path) || (seemsToNeedMarker(path, wanted) && declinesSlowly())
                ? Optional.empty()
                : change(() -> node.offer(path.key(), wanted));
    }

    /** See {@link NodeCalls#declinesSlowly}. */
    boolean declinesSlowly() {
        return node.declinesSlowly();
    }

    /** Whether the change takes a file out of a directory that had no marker, which a node declines. */
    private boolean seemsToNeedMarker(BucketPath path, PathChange wanted) {
        BucketPath directory = path.directory();
        boolean leaves = wanted instanceof PathChange.Move move
                ? !move.targetKey()
                        .substring(0, move.targetKey().lastIndexOf('/') + 1)
                        .equals(directory.prefix())
                : wanted instanceof PathChange.Delete;
        return leaves && !directory.isRoot() && hints.wasDirectory(directory) && !hints.hadMarker(directory);
    }

    ListedDirectories listed() {
        return listed;
    }

    LookupHints hints() {
        return hints;
    }

    Reservations reservations() {
        return reservations;
    }

    FileLocks locks() {
        return locks;
    }

    /** The monitor under which appends to a file run, so that those of one process do not race. */
    Object appendTurn(BucketPath path) {
        return appendTurns[Math.floorMod(path.key().hashCode(), APPEND_TURNS)];
    }

    /** Runs a write, after which no walk trusts its listing. */
    <T> T change(Retry.Call<T> write) throws IOException {
        try {
            return write.run();
        } finally {
            changes.incrementAndGet();
        }
    }

    long changeCount() {
        return changes.get();
    }

    /** The open channels that write this file. */
    List<OpenFile> writersOf(BucketPath path) {
        String key = path.key();
        synchronized (channels) {
            return channels.stream()
                    .flatMap(channel -> channel instanceof OpenFile file ? Stream.of(file) : Stream.empty())
                    .filter(file -> file.isLinkedWriter()
                            && file.path().getFileSystem().equals(this)
                            && file.path().key().equals(key))
                    .toList();
        }
    }

    FileStore store() {
        return store;
    }

    URI uriOf(String absolutePath) {
        try {
            return new URI(
                    KeplerFileSystemProvider.SCHEME, label.get(), "/" + bucket.name() + absolutePath, null, null);
        } catch (URISyntaxException impossible) { // the constructor quotes what a URI does not allow
            throw new IllegalStateException(impossible);
        }
    }

    /** Lets {@link #close} end a new channel. */
    <C extends Channel> C track(C channel) throws IOException {
        synchronized (channels) {
            if (takesChannels) {
                channels.add(channel);
                return channel;
            }
        }
        end(channel);
        throw new ClosedFileSystemException();
    }

    /** Lets a reader or a copy see the lines that this file system may truncate next. */
    void storeAppendsTo(BucketPath path) throws IOException {
        for (AppendingFile appender : List.copyOf(unstored)) {
            if (appender.isWriterOf(path)) {
                appender.awaitRecord();
                appender.storeForReader();
            }
        }
    }

    void keepUntilStored(AppendingFile appender, boolean hasChanges) {
        if (hasChanges) {
            unstored.add(appender);
        } else {
            unstored.remove(appender);
        }
    }

    /**
     * Stores what the open appenders were given, and ends all channels. The file system is closed in any case.
     *
     * @throws IOException if the bytes of an appender were not stored. Further failures are suppressed by it
     */
    @Override
    public void close() throws IOException {
        synchronized (closing) {
            List<Channel> left;
            synchronized (channels) {
                takesChannels = false;
                left = List.copyOf(channels);
            }
            List<IOException> failures = new ArrayList<>();
            try {
                left.forEach(channel -> storeIfAppender(channel, failures));
            } finally {
                open = false;
                watchFeed.close();
                label.release();
                for (Channel channel : left) {
                    try {
                        end(channel);
                    } catch (IOException failure) {
                        failures.add(failure);
                    }
                }
            }
            throwFirst(failures);
        }
    }

    private static void storeIfAppender(Channel channel, List<IOException> failures) {
        if (channel instanceof AppendingFile appender) {
            try {
                appender.closeWithFileSystem();
            } catch (IOException | RuntimeException failure) {
                failures.add(new IOException(
                        "the file system is closed, but the last bytes for " + appender.path()
                                + (failure instanceof IndeterminateException ? " may not have been" : " were not")
                                + " appended, because of " + failure,
                        failure));
            }
        }
    }

    /** Throws the first of some failures, which suppresses the others. */
    static void throwFirst(List<IOException> failures) throws IOException {
        if (!failures.isEmpty()) {
            failures.subList(1, failures.size()).forEach(failures.get(0)::addSuppressed);
            throw failures.get(0);
        }
    }

    /** Closing a writer would store half of a file. */
    private static void end(Channel channel) throws IOException {
        if (channel instanceof OpenFile file) {
            file.discard(new ClosedFileSystemException());
        } else if (channel instanceof BucketFileChannel fileChannel) {
            fileChannel.discard(new ClosedFileSystemException());
        } else {
            channel.close();
        }
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public FileSystemProvider provider() {
        return KeplerFileSystemProvider.SHARED;
    }

    @Override
    public boolean isReadOnly() {
        return false;
    }

    @Override
    public String getSeparator() {
        return "/";
    }

    @Override
    public Iterable<Path> getRootDirectories() {
        return List.of(getPath("/"));
    }

    @Override
    public Iterable<FileStore> getFileStores() {
        return List.of(store);
    }

    @Override
    public Set<String> supportedFileAttributeViews() {
        return AttributeNames.VIEWS;
    }

    @Override
    public Path getPath(String first, String... more) {
        return BucketPath.parse(
                this,
                Stream.concat(Stream.of(first), Stream.of(more))
                        .filter(part -> !part.isEmpty())
                        .collect(Collectors.joining("/")));
    }

    @Override
    public PathMatcher getPathMatcher(String syntaxAndPattern) {
        int colon = syntaxAndPattern.indexOf(':');
        if (colon <= 0) {
            throw new IllegalArgumentException("'" + syntaxAndPattern + "' must begin with glob: or regex:");
        }
        String syntax = syntaxAndPattern.substring(0, colon);
        String text = syntaxAndPattern.substring(colon + 1);
        Pattern pattern = switch (syntax.toLowerCase(Locale.ROOT)) {
            case "glob" -> Glob.compile(text);
            case "regex" -> Pattern.compile(text);
            default -> throw new UnsupportedOperationException("the syntax is glob or regex, not " + syntax);
        };
        return path -> pattern.matcher(path.toString()).matches();
    }

    @Override
    public UserPrincipalLookupService getUserPrincipalLookupService() {
        return Principals.LOOKUP;
    }

    @Override
    public WatchService newWatchService() {
        return watchFeed.newService();
    }

    AsyncWriters asyncWriters() {
        return asyncWriters;
    }

    WatchFeed watchFeed() {
        return watchFeed;
    }

    @Override
    public String toString() {
        return uriOf("/").toString();
    }
}
