package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.base.encryption.Keystream;
import io.keplerfs.files.content.FileEncryption;
import io.keplerfs.files.content.FileRangeReader;
import io.keplerfs.files.content.PartLists;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.lookup.CurrentVersionReader;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reads the content of pieces, for a join that cannot share their chunks. Thread-safe. */
record PieceReader(NodeContext node, CurrentVersionReader versions, PartLists partLists, FileEncryption encryption) {
    /** Whether its stored bytes are not what the join must write. */
    static boolean needsDecryption(StoredRange source, PutOptions given) {
        return !given.storedBytes() && FileEncryption.hasKey(source.manifest().notes());
    }

    /** Completes with what decrypts the range from its start. Empty if that is not needed. */
    CompletableFuture<Optional<Keystream>> keystream(StoredRange source, PutOptions given) {
        if (!needsDecryption(source, given)) {
            return completedFuture(Optional.empty());
        }
        return encryption
                .keyOf(
                        ManifestCommitter.name(source.register()),
                        source.manifest().notes())
                .thenCombine(
                        partLists.of(source.manifest(), source.pin(), Instant.EPOCH, given.timeout()),
                        (key, parts) ->
                                key.map(present -> Keystream.of(present, parts, source.offset(), source.length())));
    }

    /** Reads a range that fits into memory. */
    CompletableFuture<byte[]> content(StoredRange source, PutOptions given) {
        return keystream(source, given)
                .thenCompose(cipher -> stored(source, given.timeout())
                        .thenApply(bytes ->
                                cipher.map(present -> present.apply(bytes)).orElse(bytes)));
    }

    CompletableFuture<byte[]> stored(StoredRange source, Duration timeout) {
        return source.manifest().content() instanceof Manifest.Inline inline
                ? source.bytesOf(inline)
                : new FileRangeReader(
                                node.chunkReader(),
                                source.manifest(),
                                source.pin(),
                                GetOptions.defaults().withTimeout(timeout),
                                () -> versions.requireKept(source.register(), source.version(), timeout),
                                source.offset(),
                                source.end())
                        .readAll();
    }
}
