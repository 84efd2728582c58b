package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import com.google.common.primitives.Bytes;
import io.keplerfs.PartInfo;
import io.keplerfs.base.encryption.DataKey;
import io.keplerfs.base.encryption.Keystream;
import io.keplerfs.base.encryption.SaltedTag;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.InlineTail;
import io.keplerfs.files.format.Manifest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * Adds ranges and bytes to a {@link Join} whose file is plain, or is encrypted in parts under one data key. Each call must wait for the
 * future of the one before.
 *
 * <p>A keystream counts from the start of its part. So the start of a part that has the same data key keeps its chunks and its salt. All
 * other bytes are encrypted under a fresh random salt, because an attempt that has failed may have used the next bytes of any known one.
 */
final class KeyedJoin {
    /** The most parts that one range becomes when it is encrypted anew. */
    static final int MOST_NEW_PARTS = 1000;

    private final PieceReader reader;
    private final NodeContext node;
    private final Join join;
    private final Optional<DataKey> key;
    private final Duration timeout;
    private int lastPart;

    /**
     * A stored file, and what decrypts it.
     *
     * @param parts empty if it is plain, or was encrypted as a whole
     */
    record Source(StoredRange whole, Optional<DataKey> key, List<PartInfo> parts) {
        StoredRange range(long from, long to) {
            return new StoredRange(whole.register(), whole.version(), whole.manifest(), from, to);
        }

        boolean hasKey(Optional<DataKey> other) {
            return key.isPresent() ? other.filter(key.get()::isSameAs).isPresent() : other.isEmpty();
        }
    }

    /** One part of the new file. */
    private record Part(int number, String tag, Optional<Keystream> cipher) {}

    /** @param lastPart the number of the last part that the join has already */
    KeyedJoin(PieceReader reader, Join join, Optional<DataKey> key, int lastPart, Duration timeout) {
        this.reader = reader;
        this.node = reader.node();
        this.join = join;
        this.key = key;
        this.lastPart = lastPart;
        this.timeout = timeout;
    }

    /** The tag of a part with this salt. The name that an S3 client has given to a part would be wrong for a piece of it. */
    static String tagOf(String salt) {
        return SaltedTag.of(SaltedTag.APPENDED, salt).toString();
    }

    /** Adds a range, and shares as many of its chunks as it can. */
    CompletableFuture<Void> share(Source source, long from, long to) {
        if (key.isEmpty() && source.key.isEmpty()) {
            return join.add(1, "", source.range(from, to));
        } else if (source.parts.isEmpty() || !source.hasKey(key)) {
            // A mirror or a restore cannot send a part without a salt.
            return rewrite(source, from, to);
        }
        List<Supplier<CompletableFuture<Void>>> steps = new ArrayList<>();
        long next = 0;
        for (PartInfo part : source.parts) {
            long start = next;
            next += part.sizeBytes();
            long end = Math.min(to, next);
            String salt = SaltedTag.parse(part.tag()).salt();
            if (start >= from && start < end && !salt.isEmpty()) {
                steps.add(() -> join.add(++lastPart, tagOf(salt), source.range(start, end)));
            } else if (Math.max(from, start) < end) {
                steps.add(() -> rewrite(source, Math.max(from, start), end));
            }
        }
        return node.loop().forEach(steps, Supplier::get);
    }

    /** Reads a range, and stores it in whole chunks. */
    CompletableFuture<Void> rewrite(Source source, long from, long to) {
        long chunkBytes = node.uploadBuffers().sizeBytes();
        long partBytes = chunkBytes * Math.max(2, 1 + (to - from) / chunkBytes / MOST_NEW_PARTS);
        return node.loop()
                .forEach(
                        starts(from, to, partBytes),
                        start -> newPart().thenCompose(part -> {
                            long end = Math.min(to, start + partBytes);
                            return node.loop()
                                    .forEach(
                                            starts(start, end, chunkBytes),
                                            at -> rewrite(
                                                    source, source.range(at, Math.min(end, at + chunkBytes)), part));
                        }));
    }

    private static List<Long> starts(long from, long to, long step) {
        return LongStream.iterate(from, start -> start < to, start -> start + step)
                .boxed()
                .toList();
    }

    private CompletableFuture<Void> rewrite(Source source, StoredRange slice, Part part) {
        Optional<Keystream> old =
                source.key.map(its -> Keystream.of(its, source.parts, slice.offset(), slice.length()));
        return node.uploadBuffers()
                .inTurn(
                        node.loop(),
                        timeout,
                        () -> reader.stored(slice, timeout)
                                .thenComposeAsync(
                                        bytes -> store(part, Recoding.apply(old, bytes)),
                                        node.workers().hashing()));
    }

    /** Adds content as one part. */
    CompletableFuture<Void> add(byte[] content) {
        int chunkBytes = node.uploadBuffers().sizeBytes();
        if (content.length <= chunkBytes) {
            return content.length == 0 ? completedFuture(null) : newPart().thenCompose(part -> store(part, content));
        }
        return newPart()
                .thenCompose(part -> node.loop()
                        .forEach(
                                Lists.partition(Bytes.asList(content), chunkBytes),
                                some -> store(part, Bytes.toArray(some))));
    }

    /** Completes with the tail that has this content as one more part. Stores nothing. */
    CompletableFuture<InlineTail> addTo(InlineTail tail, byte[] content) {
        lastPart += tail.parts().size();
        return content.length == 0
                ? completedFuture(tail)
                : newPart()
                        .thenApply(part -> tail.plus(
                                Recoding.apply(part.cipher, content),
                                part.cipher.map(any -> new InlineTail.Part(part.number, content.length, part.tag))));
    }

    private CompletableFuture<Void> store(Part part, byte[] content) {
        return join.addChunk(part.number, part.tag, Recoding.apply(part.cipher, content));
    }

    private CompletableFuture<Part> newPart() {
        if (key.isEmpty()) {
            return completedFuture(new Part(1, "", Optional.empty()));
        }
        return reader.encryption()
                .newSalt()
                .thenApply(salt -> new Part(++lastPart, tagOf(salt), Optional.of(Keystream.of(key.get(), salt))));
    }

    CompletableFuture<Manifest> finish() {
        return join.finish();
    }
}
