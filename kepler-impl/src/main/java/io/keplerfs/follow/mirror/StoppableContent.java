package io.keplerfs.follow.mirror;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** A file whose streams fail when the mirror is paused or removed. So a large file does not hold that up. */
record StoppableContent(Site.Content content, ClaimGuard guard) implements Site.Content {
    @Override
    public long sizeBytes() {
        return content.sizeBytes();
    }

    @Override
    public Site.Description description() {
        return content.description();
    }

    @Override
    public InputStream stream(long offset, long length) throws IOException {
        return new FilterInputStream(content.stream(offset, length)) {
            @Override
            public int read() throws IOException {
                guard.requireRunning();
                return in.read();
            }

            @Override
            public int read(byte[] into, int at, int most) throws IOException {
                guard.requireRunning();
                return in.read(into, at, most);
            }
        };
    }
}
