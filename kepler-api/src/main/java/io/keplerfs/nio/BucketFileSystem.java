package io.keplerfs.nio;

import io.keplerfs.Bucket;
import io.keplerfs.text.Glob;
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
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The file system of one bucket. It caches nothing, and knows only its open channels. Thread-safe. */
final class BucketFileSystem extends FileSystem {
    private final UriLabel label;
    private final WatchFeed watchFeed;
    private final Bucket bucket;
    private final FileStore store;

    /** Weak, so that a channel that nobody closes does not keep its memory. Guarded by itself. */
    private final Set<Channel> channels = Collections.newSetFromMap(new WeakHashMap<>());

    private volatile boolean open = true;

    /** @param label of the node that URIs name. Empty for none */
    BucketFileSystem(String label, Bucket bucket) {
        this.label = new UriLabel(label, bucket.name(), this);
        this.watchFeed = new WatchFeed(bucket);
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
            if (open) {
                channels.add(channel);
                return channel;
            }
        }
        end(channel);
        throw new ClosedFileSystemException();
    }

    @Override
    public void close() throws IOException {
        List<Channel> left;
        synchronized (channels) {
            open = false;
            left = List.copyOf(channels);
        }
        watchFeed.close();
        label.release();
        for (Channel channel : left) {
            end(channel);
        }
    }

    /** Closing a writer would store half of a file. */
    private static void end(Channel channel) throws IOException {
        if (channel instanceof WriteChannel writer) {
            writer.discard(new ClosedFileSystemException());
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
        throw new UnsupportedOperationException("files in a bucket have no owner");
    }

    @Override
    public WatchService newWatchService() {
        return watchFeed.newService();
    }

    WatchFeed watchFeed() {
        return watchFeed;
    }

    @Override
    public String toString() {
        return uriOf("/").toString();
    }
}
