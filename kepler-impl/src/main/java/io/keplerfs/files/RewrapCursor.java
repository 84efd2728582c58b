package io.keplerfs.files;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.base.Splitter;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.ListOptions;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;

/**
 * How far a pass of {@link EmbeddedDataKeys} has come. It is never stored.
 *
 * <pre>
 * keys " " bucket " " stage " " version, or zeros " " after
 * </pre>
 *
 * @param keys the fingerprint of the keys with which the pass began
 * @param after where the listing of the stage goes on. Empty at its start
 */
record RewrapCursor(String keys, String bucket, Stage stage, VersionId version, String after) {
    /** Versions come last, because an upload becomes one. */
    enum Stage {
        UPLOADS,
        CONFLICTS,
        VERSIONS
    }

    static RewrapCursor parse(String text) throws InvalidRequestException {
        List<String> fields = Splitter.on(' ').limit(5).splitToList(text);
        try {
            checkArgument(fields.size() == 5);
            return new RewrapCursor(
                    fields.get(0),
                    fields.get(1),
                    Stage.valueOf(fields.get(2)),
                    VersionId.parse(fields.get(3)),
                    fields.get(4));
        } catch (IllegalArgumentException wrong) {
            throw new InvalidRequestException(
                    "this is no cursor of a step that wraps data keys. Begin without one", wrong);
        }
    }

    static RewrapCursor startOf(String keys, String bucket, Stage stage) {
        return new RewrapCursor(keys, bucket, stage, VersionId.NONE, "");
    }

    /** The next page of this stage, or else the start of the following one. */
    RewrapCursor then(Optional<String> next, Stage following) {
        return next.map(key -> new RewrapCursor(keys, bucket, stage, VersionId.NONE, key))
                .orElseGet(() -> startOf(keys, bucket, following));
    }

    ListOptions page() {
        ListOptions all = ListOptions.prefix("");
        return after.isEmpty() ? all : all.withAfter(after);
    }

    @Override
    public String toString() {
        return keys + " " + bucket + " " + stage + " " + version + " " + after;
    }
}
