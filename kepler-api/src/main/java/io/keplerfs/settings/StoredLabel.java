package io.keplerfs.settings;

import io.keplerfs.text.FileKinds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the label that a data directory got at its first start. It is the default of every later one. */
public final class StoredLabel {
    /** A label has no character that JSON escapes. */
    private static final Pattern FIELD = Pattern.compile("\"label\"\\s*:\\s*\"([A-Za-z0-9._-]{1,63})\"");

    private StoredLabel() {}

    /** Adds the label to settings that have a data directory and no label. */
    public static void fillIn(Map<Setting<?>, Object> settings) {
        if (!settings.containsKey(Settings.LABEL) && settings.get(Settings.DATA_DIRECTORY) instanceof Path directory) {
            in(directory).ifPresent(label -> settings.put(Settings.LABEL, label));
        }
    }

    /** Empty for a new directory. Also for an unreadable one, because the store tells what is wrong with that. */
    public static Optional<String> in(Path dataDirectory) {
        Path root = dataDirectory.toAbsolutePath().normalize();
        // An interrupted reset leaves only the second file.
        for (String name : List.of("node.json", "node.json.tmp")) {
            if (FileKinds.isFile(root.resolve(name))) {
                return read(root.resolve(name));
            }
        }
        return Optional.empty();
    }

    private static Optional<String> read(Path file) {
        try {
            Matcher field = FIELD.matcher(Files.readString(file));
            return field.find() ? Optional.of(field.group(1)) : Optional.empty();
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }
}
