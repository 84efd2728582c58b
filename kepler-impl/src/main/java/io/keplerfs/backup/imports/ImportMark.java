package io.keplerfs.backup.imports;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.backup.s3.S3Source;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What an import remembers of an object, in a note of its file. Each field but the first has the first 16 hex digits of a SHA-256:
 *
 * <pre>
 * format = 1 | blank | writer | blank | object | blank | tags | blank | notes
 * </pre>
 *
 * @param writer of the id of the version, and the address of the source. A copy of the file has the note too, but another id
 * @param object of the ETag, length and date in the listing of the source
 * @param tags of the note with the tags
 * @param notes of the other notes
 */
record ImportMark(String writer, String object, String tags, String notes) {
    static final String NOTE = "kepler.imported";

    private static final Pattern TEXT = Pattern.compile("1 (\\w+) (\\w+) (\\w+) (\\w+)");

    /** The cluster writes the note of the encryption by itself. */
    private static final Set<String> NOT_COMPARED = Set.of(NOTE, S3Notes.TAGS, S3Notes.ENCRYPTION);

    static ImportMark of(VersionId version, String address, S3Source.Listed object, Notes notes) {
        return new ImportMark(hash(version + " " + address), hashOf(object), hashOfTags(notes), hashOfOthers(notes));
    }

    /** Empty unless an import from this address has written this very version. */
    static Optional<ImportMark> in(FileInfo file, String address) {
        Matcher fields = TEXT.matcher(file.notes().pairs().getOrDefault(NOTE, ""));
        return fields.matches() && fields.group(1).equals(hash(file.version() + " " + address))
                ? Optional.of(new ImportMark(fields.group(1), fields.group(2), fields.group(3), fields.group(4)))
                : Optional.empty();
    }

    Notes addTo(Notes others) {
        return others.with(NOTE, String.join(" ", "1", writer, object, tags, notes));
    }

    ImportMark withTagsOf(Notes changed) {
        return new ImportMark(writer, object, hashOfTags(changed), notes);
    }

    boolean isOf(S3Source.Listed listed) {
        return object.equals(hashOf(listed));
    }

    boolean hasTagsOf(Notes others) {
        return tags.equals(hashOfTags(others));
    }

    /** Whether the file still has the notes that the import gave it. */
    boolean isUntouched(FileInfo file) {
        return hasTagsOf(file.notes()) && notes.equals(hashOfOthers(file.notes()));
    }

    private static String hashOf(S3Source.Listed object) {
        return hash(object.etag() + " " + object.sizeBytes() + " "
                + object.modifiedAt().toEpochMilli());
    }

    private static String hashOfTags(Notes notes) {
        return hash(notes.pairs().getOrDefault(S3Notes.TAGS, ""));
    }

    private static String hashOfOthers(Notes notes) {
        StringBuilder text = new StringBuilder();
        new TreeMap<>(notes.pairs()).forEach((name, value) -> {
            if (!NOT_COMPARED.contains(name)) {
                text.append(name).append('\0').append(value).append('\0');
            }
        });
        return hash(text.toString());
    }

    private static String hash(String text) {
        return Hashing.sha256().hashString(text, UTF_8).toString().substring(0, 16);
    }
}
