package io.keplerfs;

import io.keplerfs.text.Description;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * What a writer keeps beside a version, and may {@linkplain Bucket#annotate change} later. Listings show the notes too. Tag and
 * pairs have at most {@value #MAX_BYTES} bytes of UTF-8 together.
 *
 * @param tag the writer's own name for the content, such as its hash. Empty for none. {@link PutOptions#withIfTag} compares it
 * @param pairs any names and values
 * @param hold keeps the version from being removed. It needs a bucket with {@link BucketSettings#holds()}
 */
public record Notes(String tag, Map<String, String> pairs, Hold hold) {
    /** The most bytes of the notes of one version. */
    public static final int MAX_BYTES = 32 << 10;

    /** The most characters of a tag. A file keeps the tags of all its parts. */
    public static final int MAX_TAG_LENGTH = 256;

    /** The notes of a version that was put without any. */
    public static final Notes NONE = new Notes("", Map.of(), Hold.NONE);

    public Notes {
        Objects.requireNonNull(tag, "tag");
        Objects.requireNonNull(hold, "hold");
        pairs = Map.copyOf(pairs);
    }

    /** Replaces {@link #tag()}. */
    public Notes withTag(String value) {
        return new Notes(value, pairs, hold);
    }

    /** Adds or replaces one pair. */
    public Notes with(String name, String value) {
        Map<String, String> changed = new HashMap<>(pairs);
        changed.put(name, value);
        return new Notes(tag, changed, hold);
    }

    /** Removes one pair, if it is there. */
    public Notes without(String name) {
        Map<String, String> changed = new HashMap<>(pairs);
        changed.remove(name);
        return new Notes(tag, changed, hold);
    }

    /** Replaces {@link #hold()}. */
    public Notes withHold(Hold value) {
        return new Notes(tag, pairs, value);
    }

    /** Counts the pairs without showing them, because they may hold policies and wrapped keys. */
    @Override
    public String toString() {
        return new Description("Notes")
                .with("tag", tag)
                .with("pairs", pairs)
                .with("hold", hold.equals(Hold.NONE) ? "" : hold)
                .toString();
    }
}
