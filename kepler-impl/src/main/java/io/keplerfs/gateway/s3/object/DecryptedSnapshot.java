package io.keplerfs.gateway.s3.object;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.encryption.DataKey;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.encryption.Keystream;
import io.keplerfs.text.ByteRange;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the plain text of one range of an encrypted object. Thread-safe.
 *
 * @param salts by the offset at which their part begins
 */
record DecryptedSnapshot(Call call, FileSnapshot stored, DataKey key, NavigableMap<Long, String> salts)
        implements FileSnapshot {
    /** What a salt takes in memory, about. */
    private static final int SALT_BYTES = 160;

    /** Completes with the stored object itself if it is not encrypted. */
    static CompletableFuture<FileSnapshot> of(Call call, FileSnapshot stored, ByteRange range, Encryption encryption) {
        if (!(encryption instanceof Encryption.Aes aes)) {
            return completedFuture(stored);
        }
        call.exchange().hold(SALT_BYTES * Math.min(PartUpload.MAX_PARTS, 2 + range.length() / ObjectPart.MIN_BYTES));
        return ObjectPart.allOf(call, stored).thenApply(parts -> {
            NavigableMap<Long, String> salts = new TreeMap<>(Map.of(0L, Encryption.WHOLE));
            parts.stream()
                    .filter(part ->
                            part.range().end() > range.first() && part.range().first() < range.end())
                    .forEach(part -> salts.put(part.range().first(), part.tag().salt()));
            return new DecryptedSnapshot(call, stored, aes.key(), salts);
        });
    }

    @Override
    public FileInfo info() {
        return stored.info();
    }

    @Override
    public InputStream stream(long offset, long length) {
        return new Keystream(key, salts, offset).apply(stored.stream(offset, length));
    }

    @Override
    public CompletableFuture<byte[]> readAsync(long offset, int length) {
        return call.onEventLoop(stored.readAsync(offset, length))
                .thenApply(bytes -> new Keystream(key, salts, offset).apply(bytes));
    }

    @Override
    public CompletableFuture<List<PartInfo>> partsAsync() {
        return stored.partsAsync();
    }
}
