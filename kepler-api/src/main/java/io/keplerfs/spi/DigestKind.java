package io.keplerfs.spi;

/** Kind of the items that a digest counts. The order and the numbers are part of the formats on disk and wire. */
public enum DigestKind {
    /** Registers with an accepted value, by key and accepted ballot, without those that decide views. */
    REGISTERS(0),
    /** Live references, by chunk, upload and whether the chunk is LIVE. */
    CHUNKS(1);

    private final int code;

    DigestKind(int code) {
        this.code = code;
    }

    /** The number in formats. */
    public int code() {
        return code;
    }
}
