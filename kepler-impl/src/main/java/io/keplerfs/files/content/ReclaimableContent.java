package io.keplerfs.files.content;

import io.keplerfs.Waiting;
import io.keplerfs.base.wire.BlockStream;
import io.keplerfs.files.admission.HeldArrays;
import io.keplerfs.files.format.Manifest;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.SoftReference;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the content of a large inline file for a reader, as long as the heap can spare it. Once the garbage collector has taken it, the
 * next read fetches it again. So any number of files can be open. Thread-safe.
 */
final class ReclaimableContent implements HeldArrays.Reader {
    private final Supplier<CompletableFuture<EmbeddedFileSnapshot>> reopen;
    private volatile SoftReference<EmbeddedFileSnapshot> kept;

    /** Null until the budget has room for the content. */
    private volatile @Nullable EmbeddedFileSnapshot held;

    /** @param reopen reads the same version again. It must not refer to the content */
    ReclaimableContent(EmbeddedFileSnapshot whole, Supplier<CompletableFuture<EmbeddedFileSnapshot>> reopen) {
        this.kept = new SoftReference<>(whole);
        this.reopen = reopen;
    }

    Optional<EmbeddedFileSnapshot> ifKept() {
        return Optional.ofNullable(held).or(() -> Optional.ofNullable(kept.get()));
    }

    @Override
    @SuppressWarnings("ByteBufferBackingArray") // the whole array is held
    public Optional<byte[]> hold() {
        EmbeddedFileSnapshot whole = kept.get();
        held = whole;
        return whole != null && whole.manifest().content() instanceof Manifest.Inline inline
                ? Optional.of(inline.unchecked().array())
                : Optional.empty();
    }

    /** Completes with a snapshot that holds the content. Fails as unavailable if the content is gone, and the version too. */
    CompletableFuture<EmbeddedFileSnapshot> whole() {
        return ifKept().map(CompletableFuture::completedFuture)
                .orElseGet(() -> reopen.get().thenApply(again -> {
                    kept = new SoftReference<>(again);
                    return again;
                }));
    }

    InputStream stream(long offset, long length) {
        return new Range(offset, offset + length);
    }

    /** For one caller at a time. */
    private final class Range extends BlockStream {
        private final long end;
        private long position;

        /** The rest of the range. Its content was checked when it was opened. */
        private SoftReference<InputStream> rest = new SoftReference<>(null);

        Range(long position, long end) {
            this.position = position;
            this.end = end;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            Objects.checkFromIndexSize(offset, length, into.length);
            if (length == 0 || position == end) {
                return length == 0 ? 0 : -1;
            }
            InputStream source = rest.get();
            if (source == null) {
                source = Waiting.forResult(whole()).stream(position, end - position);
                rest = new SoftReference<>(source);
            }
            int count = source.read(into, offset, length);
            position += count;
            return count;
        }

        @Override
        public byte[] readAllBytes() throws IOException {
            byte[] all = new byte[available()];
            readNBytes(all, 0, all.length);
            return all;
        }

        @Override
        public int available() {
            return (int) (end - position);
        }
    }
}
