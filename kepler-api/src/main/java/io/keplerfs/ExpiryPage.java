package io.keplerfs;

import io.keplerfs.text.Description;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * One page of {@link Bucket#dryRunExpiry}.
 *
 * @param items in the order of their keys. There may be none although another page follows
 * @param next where the following page starts, empty on the last page
 */
public record ExpiryPage(List<Item> items, Optional<String> next) {
    public ExpiryPage {
        items = List.copyOf(items);
    }

    /**
     * A file, version, delete marker or upload that a rule would delete.
     *
     * @param key key of the file
     * @param id id of the version or of the upload
     * @param sizeBytes 0 for a marker and for an upload
     * @param writtenAt when the version was written, or the upload began
     * @param marker whether it is a delete marker
     */
    public record Item(String key, String id, long sizeBytes, Instant writtenAt, boolean marker) {}

    @Override
    public String toString() {
        return new Description("ExpiryPage")
                .with("items", items)
                .with("next", next)
                .toString();
    }
}
