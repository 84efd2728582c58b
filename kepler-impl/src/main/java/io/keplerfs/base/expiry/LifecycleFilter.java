package io.keplerfs.base.expiry;

import io.keplerfs.FileInfo;
import io.keplerfs.base.s3.S3Names;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Chooses the objects of a lifecycle rule. An object must meet every part.
 *
 * @param largerThan in bytes, -1 for any size
 * @param smallerThan in bytes
 */
public record LifecycleFilter(
        List<String> prefixes, List<Map.Entry<String, String>> tags, long largerThan, long smallerThan) {
    /** Every key that matches begins with this. */
    String prefix() {
        return prefixes.stream().max(Comparator.comparingInt(String::length)).orElse("");
    }

    boolean needsOnlyTheKey() {
        return tags.isEmpty() && largerThan < 0 && smallerThan == Long.MAX_VALUE;
    }

    boolean matchesKey(String key) {
        return prefixes.stream().allMatch(key::startsWith);
    }

    boolean matches(FileInfo file) {
        return file.sizeBytes() > largerThan
                && file.sizeBytes() < smallerThan
                && matchesKey(file.key())
                && (tags.isEmpty() || hasTags(file));
    }

    private boolean hasTags(FileInfo file) {
        Map<String, String> stored = S3Names.tagsOf(file.notes());
        return tags.stream().allMatch(tag -> tag.getValue().equals(stored.get(tag.getKey())));
    }
}
