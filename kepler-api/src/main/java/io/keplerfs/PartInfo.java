package io.keplerfs;

import java.time.Instant;
import java.util.Optional;

/**
 * Describes one stored part of a {@link PartUpload}.
 *
 * @param number its place in the file, from 1
 * @param sizeBytes its length
 * @param tag names its content: the SHA-256 of the bytes in hexadecimal digits. A {@linkplain PartUpload#join joined} part has
 *     32 digits that stand for version and range, because its bytes were not read. If the writer gave
 *     {@link Notes} with a tag, it is that tag. In an encrypted upload, a blank and a salt follow
 * @param receipt says where the part is durable. Present only in the result of a write
 * @param modifiedAt when the part was stored. For a part of a complete file, the time of that file
 */
public record PartInfo(int number, long sizeBytes, String tag, Optional<Receipt> receipt, Instant modifiedAt) {
    /** Chooses this part with this content. */
    public PartChoice choice() {
        return new PartChoice(number, tag);
    }
}
