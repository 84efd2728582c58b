package io.keplerfs.examples.web.kubernetes;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.Yaml;

/** A file of Kubernetes objects, or a part of it. A part that is missing has the value null. */
record Manifest(@Nullable Object value) {
    static Manifest read(Path file) throws IOException {
        return parse(Files.readString(file));
    }

    static Manifest parse(String yaml) {
        Iterable<Object> objects = new Yaml().loadAll(yaml);
        return new Manifest(StreamSupport.stream(objects.spliterator(), false).toList());
    }

    /** Follows a path such as {@code spec.replicas}. */
    Manifest at(String path) {
        Manifest found = this;
        for (String key : path.split("\\.")) {
            found = found.field(key);
        }
        return found;
    }

    /** Takes one key, which may have dots. */
    Manifest field(String key) {
        return new Manifest(value instanceof Map<?, ?> map ? map.get(key) : null);
    }

    Stream<String> keys() {
        return value instanceof Map<?, ?> map ? map.keySet().stream().map(String::valueOf) : Stream.empty();
    }

    Stream<Manifest> items() {
        return value instanceof List<?> list ? list.stream().map(Manifest::new) : Stream.empty();
    }

    /** The first item of this list with that text at the path. */
    Manifest item(String path, String text) {
        return items().filter(item -> item.at(path).is(text)).findFirst().orElse(new Manifest(null));
    }

    boolean exists() {
        return value != null;
    }

    boolean is(String text) {
        return value != null && text().equals(text);
    }

    String text() {
        if (value == null) {
            throw new AssertionError("the manifest lacks a value that is needed here");
        }
        return value.toString();
    }

    int number(int byDefault) {
        return value == null ? byDefault : Integer.parseInt(text());
    }

    /** Whether this map of labels selects those. */
    boolean selects(Manifest labels) {
        return value instanceof Map<?, ?> wanted
                && labels.value instanceof Map<?, ?> present
                && present.entrySet().containsAll(wanted.entrySet());
    }
}
