package io.keplerfs.nio;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.SoftReference;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The label by which the URIs of a file system lead back to it. Thread-safe.
 *
 * <p>A file system of a {@link RegisteredNode} has the label of that node. Any other takes a label with its first URI: the empty
 * one, or a number if that is taken for a bucket of the same name, which may be in another cluster.
 */
final class UriLabel {
    /** No label of a node contains a tilde. */
    private static final String NUMBERED = "fs~";

    // The lock of the class guards these three, and the label of each instance.
    private static final Map<Name, Holder> TAKEN = new HashMap<>();
    private static final ReferenceQueue<BucketFileSystem> COLLECTED = new ReferenceQueue<>();
    private static long lastNumber;

    private final String bucket;
    private final BucketFileSystem files;
    private @Nullable String label;

    private record Name(String label, String bucket) {}

    /** Soft, so that a URI outlives the last path of its file system, and one that nobody closes does not keep its memory. */
    private static final class Holder extends SoftReference<BucketFileSystem> {
        final Name name;

        Holder(Name name, BucketFileSystem files) {
            super(files, COLLECTED);
            this.name = name;
        }
    }

    /** @param ofNode empty if the file system is not that of a registered node */
    UriLabel(String ofNode, String bucket, BucketFileSystem files) {
        this.label = ofNode.isEmpty() ? null : ofNode;
        this.bucket = bucket;
        this.files = files;
    }

    /** Finds an open file system that has taken this label. */
    static synchronized Optional<BucketFileSystem> find(String label, String bucket) {
        return Optional.ofNullable(TAKEN.get(new Name(label, bucket)))
                .map(Holder::get)
                .filter(BucketFileSystem::isOpen);
    }

    String get() {
        synchronized (UriLabel.class) {
            if (label == null) {
                for (Reference<?> gone = COLLECTED.poll(); gone instanceof Holder holder; gone = COLLECTED.poll()) {
                    TAKEN.remove(holder.name, holder);
                }
                label = find("", bucket).isEmpty() ? "" : NUMBERED + ++lastNumber;
                Name name = new Name(label, bucket);
                TAKEN.put(name, new Holder(name, files));
            }
            return label;
        }
    }

    void release() {
        synchronized (UriLabel.class) {
            if (label != null) {
                TAKEN.computeIfPresent(
                        new Name(label, bucket), (name, holder) -> holder.refersTo(files) ? null : holder);
            }
        }
    }
}
