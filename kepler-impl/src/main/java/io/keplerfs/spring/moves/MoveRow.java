package io.keplerfs.spring.moves;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.InvalidDataAccessApiUsageException;

/**
 * A row as a move has read it. The key of a moved file says which row and which old content it was made for, so a row and that knowledge
 * change in one commit. Any other key is an <i>upload</i>, also one that was copied from another row.
 *
 * <pre>
 * FOLDER/moved-ROW-CONTENT-UUID.ENDING   ROW is the hash of the id, and CONTENT that of the old content and its description
 * </pre>
 *
 * @param key as the column has it
 * @param columns by their labels, in any case. The first has the key
 */
record MoveRow(List<Object> ids, @Nullable String key, Map<String, Object> columns) {
    private static final Pattern MOVED = Pattern.compile("(?:^|/)moved-([0-9a-f]{16})-([0-9a-f]{16})-[^/]*$");

    /** In place of a key, this word asks for the old content, which ends a conflict. */
    static final String REQUEST = "move";

    MoveRow {
        for (String label : List.of("file_name", "content_type", "file_folder")) {
            if (columns.get(label) instanceof byte[]) {
                throw new InvalidDataAccessApiUsageException("the column " + label
                        + " is binary. Convert it to text in FileMove.withColumns, as BIN_TO_UUID does");
            }
        }
    }

    /** The values of all columns but the key, in a form that can be compared. */
    String otherColumns() {
        return Arrays.deepToString(columns.values().stream().skip(1).toArray());
    }

    /** A binary id is an array, which equals no other. */
    String id() {
        return Arrays.deepToString(ids.toArray());
    }

    Optional<String> presentKey() {
        return Optional.ofNullable(key).filter(text -> !text.isEmpty());
    }

    boolean isRequest() {
        return REQUEST.equals(key);
    }

    boolean isUpload() {
        return presentKey().isPresent() && !isRequest() && movedContent().isEmpty();
    }

    long hashOfId() {
        return hash(id());
    }

    /** Stands for this row while it has this key. */
    long hashWithKey() {
        return hash(id() + "\0" + key);
    }

    /** What the key of its moved file begins with, after the folder of the move. */
    String prefixFor(long content) {
        String subfolder = Objects.toString(columns.get("file_folder"), "");
        return subfolder + (subfolder.isEmpty() || subfolder.endsWith("/") ? "" : "/") + "moved-" + hexOfId() + "-"
                + HexFormat.of().toHexDigits(content ^ hashOfDescription()) + "-";
    }

    /** The hash of the old content from which its file was made, or another number if the description differs. Empty for an upload. */
    Optional<Long> movedContent() {
        Matcher moved = MOVED.matcher(presentKey().orElse(""));
        return moved.find() && moved.group(1).equals(hexOfId())
                ? Optional.of(HexFormat.fromHexDigitsToLong(moved.group(2)) ^ hashOfDescription())
                : Optional.empty();
    }

    /** A row is read before its content, so a file may have got the name and the type of the former one. */
    private long hashOfDescription() {
        return hash(columns.get("file_name") + "\0" + columns.get("content_type") + "\0" + columns.get("file_folder"));
    }

    private String hexOfId() {
        return HexFormat.of().toHexDigits(hashOfId());
    }

    private static long hash(String text) {
        return Hashing.sha256().hashString(text, UTF_8).asLong();
    }
}
