package io.keplerfs.backup.site;

import java.io.ByteArrayInputStream;
import java.io.InputStream;

/** A small file in memory. */
public final class BytesContent implements Site.Content {
    private final byte[] bytes;
    private final Site.Description description;

    public BytesContent(byte[] bytes, Site.Description description) {
        this.bytes = bytes;
        this.description = description;
    }

    @Override
    public long sizeBytes() {
        return bytes.length;
    }

    @Override
    public Site.Description description() {
        return description;
    }

    @Override
    public InputStream stream(long offset, long length) {
        return new ByteArrayInputStream(bytes, (int) offset, (int) length);
    }
}
