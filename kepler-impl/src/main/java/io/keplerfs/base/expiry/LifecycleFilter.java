package io.keplerfs.base.expiry;

import com.google.gson.JsonObject;
import io.keplerfs.FileInfo;
import io.keplerfs.base.wire.JsonTrees;
import io.keplerfs.text.S3Notes;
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
        JsonObject stored = JsonTrees.parse(file.notes().pairs().getOrDefault(S3Notes.TAGS, "{}"))
                .getAsJsonObject();
        return tags.stream()
                .allMatch(tag -> stored.has(tag.getKey())
                        && stored.get(tag.getKey()).getAsString().equals(tag.getValue()));
    }
}
