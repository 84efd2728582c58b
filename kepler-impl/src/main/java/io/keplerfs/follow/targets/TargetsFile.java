package io.keplerfs.follow.targets;

import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import io.keplerfs.base.wire.JsonTrees;
import io.keplerfs.base.wire.StrictJson;
import io.keplerfs.text.FileKinds;
import io.keplerfs.text.PathText;
import io.keplerfs.text.TextFile;
import io.keplerfs.text.Words;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the targets of the operator. The file is a JSON object with the fields of each {@link Target} under its name.
 *
 * <p>Each method throws an IllegalArgumentException that names target and field, and repeats no secret.
 */
public final class TargetsFile {
    /** Each target has a thread on every node. */
    public static final int MAX_TARGETS = 64;

    private static final String EXAMPLE = "{\"offsite\": {\"kind\": \"s3\", \"url\": ...}}";
    private static final Logger log = LoggerFactory.getLogger(TargetsFile.class);

    private TargetsFile() {}

    /** Returns the targets of the file and the given ones, by name, and checks their CA files. Credentials follow the file. */
    public static Map<String, Target> merge(Optional<Path> file, List<Target> given) {
        Map<String, Target> all = new TreeMap<>();
        for (Target target : Stream.concat(file.map(TargetsFile::watched).orElse(List.of()).stream(), given.stream())
                .toList()) {
            if (all.put(target.name(), target) != null) {
                throw new IllegalArgumentException("target '" + target.name() + "' is named twice");
            }
            checkAuthorities(target);
        }
        if (all.size() > MAX_TARGETS) {
            throw new IllegalArgumentException(all.size() + " targets are too many, allowed are " + MAX_TARGETS);
        }
        return all;
    }

    /** A pipe can be read only once. */
    private static List<Target> watched(Path file) {
        List<Target> targets = read(file);
        return FileKinds.isFile(file) ? new WatchedTargetsFile(file, targets).targets() : targets;
    }

    public static List<Target> read(Path file) {
        String setting = "TARGETS_FILE (targetsFile) " + file + ": ";
        try {
            List<Target> targets = parse(TextFile.read(file));
            if (TextFile.isOpenToOthers(file)) {
                log.warn("other users can read the secrets in {}. Run: chmod 600 {}", file, file);
            }
            return targets;
        } catch (IOException unreadable) {
            // The value may be the JSON itself, which can also be too long for a name.
            if (PathText.mayBeSecret(file.toString()) || (file.toString().contains("{") && !Files.exists(file))) {
                throw new IllegalArgumentException(
                        "TARGETS_FILE (targetsFile) takes the path of a file, and not its content");
            } else if (unreadable instanceof NoSuchFileException) {
                throw new IllegalArgumentException(setting + "there is no such file");
            }
            throw new IllegalArgumentException(setting + "it cannot be read (" + unreadable + ")", unreadable);
        } catch (JsonParseException | IllegalArgumentException refused) {
            throw new IllegalArgumentException(setting + refused.getMessage(), refused);
        }
    }

    static List<Target> parse(String text) {
        JsonElement json = StrictJson.parse(Words.trim(text));
        if (!json.isJsonObject()) {
            throw new IllegalArgumentException("an object such as " + EXAMPLE + " is needed");
        }
        return JsonTrees.members(json.getAsJsonObject()).entrySet().stream()
                .map(member -> target(Target.checkName(member.getKey()), member.getValue()))
                .toList();
    }

    private static Target target(String name, JsonElement json) {
        if (!json.isJsonObject()) {
            throw new IllegalArgumentException("target '" + name + "' is no object. An example is " + EXAMPLE);
        }
        Map<String, String> fields = new HashMap<>();
        JsonTrees.members(json.getAsJsonObject()).forEach((field, value) -> {
            List<JsonElement> parts = value.isJsonArray() ? JsonTrees.elements(value.getAsJsonArray()) : List.of(value);
            if (parts.stream().allMatch(JsonElement::isJsonPrimitive)) {
                fields.put(field, parts.stream().map(JsonElement::getAsString).collect(Collectors.joining(",")));
            } else if (!value.isJsonNull()) {
                throw new IllegalArgumentException("target '" + name + "': field '" + field + "' must be a text");
            }
        });
        Target target = Target.of(name, fields);
        fields.forEach((field, value) -> {
            if (Words.trim(value).isEmpty()) {
                log.warn("target '{}': field '{}' is empty, and counts as absent. Is a variable not set?", name, field);
            }
        });
        return target;
    }

    private static void checkAuthorities(Target target) {
        try {
            if (target.caFile().isPresent()) {
                TargetTrust.chainsOf(target);
            }
        } catch (IOException unusable) {
            throw new IllegalArgumentException(unusable.getMessage(), unusable);
        }
    }
}
