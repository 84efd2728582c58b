package io.keplerfs.spi;

import java.util.Arrays;

/**
 * A register without the part of its value that no listing needs, which is usually the content of a small file.
 *
 * @param cut the row. If it is {@linkplain RegisterRow#live live}, its value ends with the listed bytes. Never put it into a store
 * @param valueBytes length of the whole value
 */
public record RegisterOutline(RegisterRow cut, int valueBytes) {
    /** The outline of a whole row. */
    public static RegisterOutline of(RegisterRow row) {
        int valueBytes = row.value().length;
        if (!row.live() || row.listedBytes() >= valueBytes) {
            return new RegisterOutline(row, valueBytes);
        }
        byte[] listed = Arrays.copyOf(row.value(), row.listedBytes());
        return new RegisterOutline(
                new RegisterRow(row.key(), row.promised(), row.accepted(), listed, row.memory()), valueBytes);
    }

    /** The register. */
    public RegisterKey key() {
        return cut.key();
    }
}
