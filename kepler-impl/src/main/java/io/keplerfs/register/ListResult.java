package io.keplerfs.register;

import io.keplerfs.spi.Ballot;
import java.util.List;
import java.util.Optional;

/** The result of listing keys. */
public sealed interface ListResult {
    /**
     * Keys that have a value, in byte order, without tombstones.
     *
     * @param more whether there may be keys above the last entry. False is certain
     */
    record Page(List<Entry> entries, boolean more) implements ListResult {
        /** The key after which the next page begins. Empty on the last page. */
        public Optional<String> next() {
            return more ? Optional.of(entries.get(entries.size() - 1).key()) : Optional.empty();
        }
    }

    /** Too few owners of a shard answered. */
    record Unavailable(String reason) implements ListResult {}

    /**
     * One listed key or folder.
     *
     * @param accepted the ballot of the value, zero for a folder
     * @param value the value. Its payload ends with the {@link Summary}, unless the caller asked for all of it.
     *     {@link RegisterValue#NONE} for a folder
     */
    record Entry(String key, Ballot accepted, RegisterValue value) {}
}
