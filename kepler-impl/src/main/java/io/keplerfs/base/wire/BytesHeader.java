package io.keplerfs.base.wire;

/** The HTTP header that tells whether a body is the content of a file, or its stored bytes. They differ if the file is encrypted. */
public final class BytesHeader {
    public static final String NAME = "X-Kepler-Bytes";
    public static final String CONTENT = "content";
    public static final String STORED = "stored";

    private BytesHeader() {}

    public static String of(boolean storedBytes) {
        return storedBytes ? STORED : CONTENT;
    }
}
