package io.keplerfs.nio.content;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.PendingFile;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.nio.memory.ChannelMemory;
import io.keplerfs.nio.protocol.Repeats;
import io.keplerfs.work.PartBuffer;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Stores one version out of ranges that the cluster has and bytes that must be sent, in one atomic write. Not thread-safe. */
final class Assembly {
    private final Bucket bucket;
    private final Repeats repeats;
    private final List<Step> steps = new ArrayList<>();

    /** Only a multipart upload keeps the data key. A join would encrypt all bytes anew. */
    private boolean isEncrypted;

    private sealed interface Step permits Kept, Sent {}

    private record Kept(Piece range) implements Step {}

    private record Sent(long length, Supplier<InputStream> content) implements Step {}

    Assembly(Bucket bucket, Repeats repeats) {
        this.bucket = bucket;
        this.repeats = repeats;
    }

    void keep(FileInfo file, long from, long to, KeptParts parts) {
        isEncrypted |= parts.isEncrypted();
        for (long start = from; start < to; ) {
            long end = Math.min(to, parts.endOfPartFrom(start));
            steps.add(new Kept(Piece.of(file).withRange(start, end - start)));
            start = end;
        }
    }

    /** @param content gives the bytes from their start, for each attempt */
    void send(long length, Supplier<InputStream> content) {
        if (length > 0) {
            steps.add(new Sent(length, content));
        }
    }

    FileInfo store(String key, PutOptions options) throws IOException {
        Step only =
                steps.isEmpty() ? new Sent(0, InputStream::nullInputStream) : steps.size() == 1 ? steps.get(0) : null;
        if (only instanceof Kept kept && !isEncrypted) {
            return repeats.untilKnown(options, attempt -> bucket.join(key, List.of(kept.range), attempt));
        } else if (only instanceof Sent sent && sent.length <= PartBuffer.MEMORY_BYTES) {
            ChannelMemory.Share loan = repeats.environment().memory().borrow((int) sent.length);
            try (loan) {
                byte[] content = new byte[(int) sent.length];
                new DataInputStream(sent.content.get()).readFully(content);
                return repeats.untilKnown(options, attempt -> bucket.put(key, content, attempt));
            }
        }
        return storeInParts(key, options);
    }

    private FileInfo storeInParts(String key, PutOptions options) throws IOException {
        PendingFile parts = repeats.upload(bucket, key, options);
        try {
            for (Step step : steps) {
                if (step instanceof Kept kept) {
                    parts.joinPart(kept.range);
                } else if (step instanceof Sent sent) {
                    parts.putPart(sent.content);
                }
            }
            return parts.complete(options);
        } catch (IOException | RuntimeException failure) {
            parts.discard(failure);
            throw failure;
        }
    }
}
