package io.keplerfs.nio;

import java.nio.file.FileStore;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import org.jspecify.annotations.Nullable;

/** Describes a bucket as a file store. A bucket does not know its room, so it reports the most: 0 would stop careful writers. */
final class BucketFileStore extends FileStore {
    private final String name;

    BucketFileStore(String name) {
        this.name = name;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String type() {
        return KeplerFileSystemProvider.SCHEME;
    }

    @Override
    public boolean isReadOnly() {
        return false;
    }

    @Override
    public long getTotalSpace() {
        return Long.MAX_VALUE;
    }

    @Override
    public long getUsableSpace() {
        return Long.MAX_VALUE;
    }

    @Override
    public long getUnallocatedSpace() {
        return Long.MAX_VALUE;
    }

    @Override
    public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
        return AttributeView.NAMES.containsKey(type);
    }

    @Override
    public boolean supportsFileAttributeView(String view) {
        return AttributeNames.VIEWS.contains(view);
    }

    @Override
    public <V extends FileStoreAttributeView> @Nullable V getFileStoreAttributeView(Class<V> type) {
        return null;
    }

    @Override
    public Object getAttribute(String attribute) {
        return switch (attribute) {
            case "totalSpace", "usableSpace", "unallocatedSpace" -> Long.MAX_VALUE;
            default -> throw new UnsupportedOperationException("a bucket has no attribute " + attribute);
        };
    }

    @Override
    public String toString() {
        return name;
    }
}
