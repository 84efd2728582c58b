package io.keplerfs.files.content;

import io.keplerfs.base.wire.BlockStream;
import io.keplerfs.files.admission.HeldArrays;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.util.Objects;
import java.util.function.LongFunction;

/** Reads a range of a large inline file without keeping its array, so that the content can leave the heap. For one caller at a time. */
final class HeldStream extends BlockStream {
    private final LongFunction<InputStream> restFrom;
    private final HeldArrays.Held content;
    private final long end;
    private long position;

    /** Saves most reads the check of the whole content. */
    private WeakReference<InputStream> rest = new WeakReference<>(null);

    /** @param restFrom opens the range from a position to its end */
    HeldStream(HeldArrays.Held content, LongFunction<InputStream> restFrom, long position, long end) {
        this.content = content;
        this.restFrom = restFrom;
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
            source = restFrom.apply(position);
            rest = new WeakReference<>(source);
        }
        int count = source.read(into, offset, length);
        position += count;
        if (position == end) {
            content.noteRead();
        }
        return count;
    }

    @Override
    public void close() {
        content.noteRead();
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
