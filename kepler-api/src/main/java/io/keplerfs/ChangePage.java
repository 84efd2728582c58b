package io.keplerfs;

import java.util.List;

/**
 * Contains the next changes of a bucket, see {@link Bucket#changePage}.
 *
 * @param changes at most one for each key
 * @param cursor continues the feed behind this page. A page without changes has one too
 * @param more whether further changes are waiting. If not, pause before you ask again
 */
public record ChangePage(List<Change> changes, String cursor, boolean more) {
    public ChangePage {
        changes = List.copyOf(changes);
    }
}
