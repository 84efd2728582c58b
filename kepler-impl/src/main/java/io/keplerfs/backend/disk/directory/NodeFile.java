package io.keplerfs.backend.disk.directory;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.stream.JsonWriter;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.JsonTrees;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Identifies the node of a data directory: the file {@code node.json}, UTF-8. Only its format ever changes.
 *
 * <pre>
 * {
 *   "format": 7,                                       the format level that a release must know
 *   "nodeId": "2f1c0e64-6d5b-4c8e-9d0a-0f6a3f7b1c22",  for ever
 *   "label": "node-a",                                 name in the configuration
 *   "createdMillis": 1767225600000                     since 1970
 * }
 * </pre>
 *
 * <p>In a new directory the file is called {@code node.json.tmp} until everything else is durable. A directory with only that
 * file is unfinished, and the next start may begin it again. A directory with {@code node.json} must be complete. The id of the
 * cluster is in the table {@code settings}, because the node learns it later.
 */
public record NodeFile(NodeId nodeId, String label, long createdMillis, int format) {
    public static final String FILE = "node.json";
    public static final String UNPUBLISHED = "node.json.tmp";

    /** Describes a new directory. */
    public NodeFile(NodeId nodeId, String label, long createdMillis) {
        this(nodeId, label, createdMillis, FormatLevel.OLDEST.number());
    }

    public static NodeFile read(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        try {
            JsonObject json = JsonTrees.parse(Files.readString(file)).getAsJsonObject();
            int format = json.get("format").getAsInt();
            if (format > FormatLevel.NEWEST.number()) {
                throw new NewerFormatException(
                        "data directory " + directory + " has format " + format + ", this release knows formats up to "
                                + FormatLevel.NEWEST.number() + ": use a release that is at least as new");
            }
            return new NodeFile(
                    NodeId.parse(json.get("nodeId").getAsString()),
                    json.get("label").getAsString(),
                    json.get("createdMillis").getAsLong(),
                    format);
        } catch (CharacterCodingException
                | JsonParseException
                | IllegalStateException
                | IllegalArgumentException
                | UnsupportedOperationException
                | NullPointerException damaged) {
            throw new IOException(
                    file + " is damaged: restore it, or wipe the directory to join as a new member", damaged);
        }
    }

    /** Refuses the directory of a newer release. A file that is missing or damaged says nothing, and is no reason. */
    public static void refuseNewer(Path directory) throws IOException {
        try {
            read(directory);
        } catch (IOException unreadable) {
            if (unreadable instanceof NewerFormatException) {
                throw unreadable;
            }
        }
    }

    private static final class NewerFormatException extends IOException {
        private static final long serialVersionUID = 1;

        NewerFormatException(String message) {
            super(message);
        }
    }

    /** Writes the file under its temporary name. {@link #publish} renames it. */
    public void prepare(Path directory, Disk disk) throws IOException {
        try (Disk.Output out = disk.create(directory.resolve(UNPUBLISHED))) {
            out.write(ByteBuffer.wrap(toJson().getBytes(StandardCharsets.UTF_8)));
            out.force();
        }
        disk.forceDirectory(directory);
    }

    /** An instance of Gson would load a hundred classes while the node starts. */
    private String toJson() throws IOException {
        StringWriter text = new StringWriter();
        try (JsonWriter json = new JsonWriter(text)) {
            json.setIndent("  ");
            json.setHtmlSafe(true);
            json.beginObject();
            json.name("format").value(format);
            json.name("nodeId").value(nodeId.toString());
            json.name("label").value(label);
            json.name("createdMillis").value(createdMillis);
            json.endObject();
        }
        return text + "\n";
    }

    static void publish(Path directory, Disk disk) throws IOException {
        disk.rename(directory.resolve(UNPUBLISHED), directory.resolve(FILE));
        disk.forceDirectory(directory);
    }
}
