package io.keplerfs.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What the bucket must hold, by the operations that have reported success. The thread of the test owns it. */
final class Model {
    /** The lifecycle rule removes older versions here, and nowhere else. */
    static final String EXPIRING = "logs/";

    static final List<String> FOLDERS = List.of("docs/", EXPIRING);
    static final List<String> NAMES = List.of("a", "b.bin", "c d+e", "sub/f", "sub/g%20", "sub/deep/h");

    private static final Pattern ABOUT_KEYS = Pattern.compile("encryption keys?\\b|\\bkey ('|&apos;)(default|second)");

    record Version(FileInfo file, Content content) {}

    record Past(Instant time, Map<String, Content> files) {}

    final SortedMap<String, Content> files = new TreeMap<>();
    final List<Version> versions = new ArrayList<>();
    final List<Past> pasts = new ArrayList<>();

    /** The cases that have occurred, of those that the order of the steps does not guarantee. */
    final Set<Object> reached = new HashSet<>();

    /** Why nodes have refused writes for the sake of their keys. */
    final List<String> refusals = new ArrayList<>();

    /** Whether the nodes may have different keys, or may not know yet that they have the same again. */
    boolean keysMayDiffer;

    /** A write may be refused only while keys differ, and the message must name them as the cause. */
    void noteRefusal(String message) {
        assertThat(message).as("the cause of a refusal").containsPattern(ABOUT_KEYS);
        assertThat(keysMayDiffer).as("keys differ, as this says: %s", message).isTrue();
        refusals.add(message);
    }

    static String anyKey(Random random) {
        return anyOf(FOLDERS, random) + anyOf(NAMES, random);
    }

    static <T> T anyOf(List<T> choices, Random random) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** The keys that only one side has, or that have other bytes there. */
    static List<String> differences(Map<String, Content> one, Map<String, Content> other) {
        return Stream.concat(one.keySet().stream(), other.keySet().stream())
                .distinct()
                .filter(key -> !Objects.equals(one.get(key), other.get(key)))
                .toList();
    }

    static SortedMap<String, Content> below(String prefix, Map<String, Content> files) {
        SortedMap<String, Content> part = new TreeMap<>(files);
        part.keySet().removeIf(key -> !key.startsWith(prefix));
        return part;
    }

    /** The present files, with these in place of one folder. */
    SortedMap<String, Content> with(String prefix, Map<String, Content> folder) {
        SortedMap<String, Content> all = new TreeMap<>(files);
        all.keySet().removeIf(key -> key.startsWith(prefix));
        all.putAll(folder);
        return all;
    }
}
