package io.keplerfs.files.write;

import io.keplerfs.PutOptions;
import io.keplerfs.base.encryption.Keystream;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.Manifest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/**
 * Adds ranges to a {@link Join} whose sources or whose target may be encrypted. A keystream belongs to one place in one file, so such
 * bytes are read and stored anew, a chunk at a time. Each call must wait for the future of the one before.
 *
 * @param target encrypts the new file or part from its start. Empty if it is not encrypted
 * @param given the options of the caller
 */
record Recoding(PieceReader reader, Join join, Optional<Keystream> target, PutOptions given) {
    /** Appends content that is in no chunk. */
    CompletableFuture<Void> addLoose(byte[] content) {
        return join.addLoose(apply(target, content));
    }

    CompletableFuture<Void> add(int part, StoredRange source) {
        return shares(source)
                ? join.add(part, "", source)
                : reader.keystream(source, given).thenCompose(cipher -> addAnew(source, cipher));
    }

    /** Makes the manifest out of one range. */
    CompletableFuture<Manifest> copy(StoredRange source) {
        return shares(source) ? join.copy(source) : add(1, source).thenCompose(added -> join.finish());
    }

    private boolean shares(StoredRange source) {
        return target.isEmpty() && !PieceReader.needsDecryption(source, given);
    }

    private CompletableFuture<Void> addAnew(StoredRange rest, Optional<Keystream> cipher) {
        int step = reader.node().uploadBuffers().sizeBytes();
        List<Long> starts = LongStream.iterate(rest.offset(), start -> start < rest.end(), start -> start + step)
                .boxed()
                .toList();
        return reader.node()
                .loop()
                .forEach(
                        starts,
                        start -> addSlice(
                                new StoredRange(
                                        rest.register(),
                                        rest.version(),
                                        rest.manifest(),
                                        start,
                                        Math.min(start + step, rest.end())),
                                cipher));
    }

    private CompletableFuture<Void> addSlice(StoredRange slice, Optional<Keystream> cipher) {
        NodeContext node = reader.node();
        return node.uploadBuffers()
                .inTurn(
                        node.loop(),
                        given.timeout(),
                        () -> reader.stored(slice, given.timeout())
                                .thenComposeAsync(
                                        bytes -> join.addOwn(apply(target, apply(cipher, bytes))),
                                        node.workers().hashing()));
    }

    static byte[] apply(Optional<Keystream> cipher, byte[] bytes) {
        return cipher.map(present -> present.apply(bytes)).orElse(bytes);
    }
}
