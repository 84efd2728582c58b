package io.keplerfs.cluster.register.value;

import io.keplerfs.spi.Ballot;
import java.util.List;
import java.util.Optional;

/**
 * One page of the keys that have a value, in byte order, without tombstones.
 *
 * @param more whether there may be keys above the last entry. False is certain
 */
public record ListResult(List<Entry> entries, boolean more) {
    /** The key after which the next page begins. Empty on the last page. */
    public Optional<String> next() {
        return more ? Optional.of(entries.get(entries.size() - 1).key()) : Optional.empty();
    }

    /**
     * One listed key or folder.
     *
     * @param accepted the ballot of the value, zero for a folder
     * @param value the value. Its payload ends with the {@link Summary}, unless the caller asked for all of it.
     *     {@link RegisterValue#NONE} for a folder
     */
    public record Entry(String key, Ballot accepted, RegisterValue value) {}
}
