package io.keplerfs.backup.site;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileVersion;
import io.keplerfs.Notes;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What a key has besides its current file: older versions, delete markers, and its fencing token. A site has it only for the keys that
 * have had older versions, markers, or a token without a file. With HASH for the SHA-256 of the key, its objects are:
 *
 * <pre>
 * .kepler/lists/HASH        {"format":1,"key":"a.txt","current":ID,"token":7,"versions":[{"stamp":TEXT,"copy":FINGERPRINT}]}
 * .kepler/versions/HASH/ID  the copy of one version, in the same form as that of a current file
 * </pre>
 *
 * @param current the version that was current. It has a line too if it was an older version before
 * @param token the highest one of the key. The stamp of the current copy has it too, but that copy is written after the list
 * @param lines the oldest first
 */
public record VersionList(String key, Optional<VersionId> current, Optional<Long> token, List<Line> lines) {
    public static final String LISTS = SiteKeys.RESERVED + "lists/";
    public static final String VERSIONS = SiteKeys.RESERVED + "versions/";
    private static final int FORMAT = 1;

    /** Far more than the lines of the most versions that a key can have. */
    private static final int MAX_BYTES = 256 << 20;

    private static final Site.Description AS_JSON =
            new Site.Description("application/json", Map.of(), Notes.NONE, List.of());

    /** @param fingerprint of the copy. Empty for a delete marker, which has none */
    public record Line(VersionStamp stamp, String fingerprint) {
        public static Line of(FileVersion version) {
            return new Line(
                    VersionStamp.of(version.file(), OptionalLong.empty(), false),
                    version.marker() ? "" : Fingerprint.of(version.file()));
        }

        public boolean isMarker() {
            return fingerprint.isEmpty();
        }
    }

    private static final Codec<VersionStamp> STAMP = Codec.TEXT.map(
            VersionStamp::toText,
            text -> VersionStamp.parse(text).orElseThrow(() -> new IllegalArgumentException("no stamp: " + text)));

    private static final Codec<Line> LINE = Codec.object(json -> new Line(
            json.field("stamp", Line::stamp, STAMP), json.fieldUnless("", "copy", Line::fingerprint, Codec.TEXT)));

    private static final Codec<VersionList> JSON = Codec.object(json -> {
        json.format(FORMAT);
        return new VersionList(
                json.field("key", VersionList::key, Codec.TEXT),
                json.optional("current", VersionList::current, Codec.VERSION_ID),
                json.optional("token", VersionList::token, Codec.LONG),
                json.field("versions", VersionList::lines, LINE.list()));
    });

    public VersionList {
        lines = List.copyOf(lines);
    }

    public static VersionList empty(String key) {
        return new VersionList(key, Optional.empty(), Optional.empty(), List.of());
    }

    public static String nameOf(String key) {
        return LISTS + hashOf(key);
    }

    public static String folderOfCopies(String key) {
        return VERSIONS + hashOf(key) + "/";
    }

    public static String nameOfCopy(String key, VersionId version) {
        return folderOfCopies(key) + version;
    }

    private static String hashOf(String key) {
        return Hashing.sha256().hashString(key, UTF_8).toString();
    }

    public Site.Content toContent() {
        return new BytesContent(JSON.bytes(this), AS_JSON);
    }

    public static VersionList read(Site.Entry entry, Site.Content content) throws IOException {
        try (InputStream bytes = CopyCheck.open(entry, content)) {
            return JSON.parse(new String(bytes.readNBytes(MAX_BYTES), UTF_8))
                    .filter(list -> nameOf(list.key).equals(entry.key()))
                    .orElseThrow(() -> new CorruptFileException(
                            "the list of versions " + entry.key() + " is damaged, or a newer release has written it"));
        }
    }
}
