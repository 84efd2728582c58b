package io.keplerfs.backup.site;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * What the restore of an empty cluster needs, besides bytes and description, to write the very same version. Its text has at most 110
 * ASCII characters, with a blank between the fields:
 *
 * <pre>
 * id, 32 hex digits | date, milliseconds since 1970 | "versioned" or "plain" | "none", "governance" or "compliance"
 *                   | end of the retention, milliseconds | "legal" or "-" | fencing token or "-" | "list" or "-"
 * </pre>
 *
 * @param token the highest fencing token of the key. Only the current copy has it
 * @param hasList whether the key has a {@link VersionList}. So a restore notices that the site has lost it
 */
public record VersionStamp(
        VersionId id, Instant date, boolean versioned, Hold hold, OptionalLong token, boolean hasList) {
    private static final Pattern TEXT = Pattern.compile("([0-9a-f]{32}) (-?[0-9]{1,18}) (versioned|plain)"
            + " (none|governance|compliance) ([0-9]{1,15}) (legal|-) ([0-9]{1,19}|-) (list|-)");

    public static VersionStamp of(FileInfo version, OptionalLong token, boolean hasList) {
        return new VersionStamp(
                version.version(),
                version.modifiedAt(),
                version.versioned(),
                version.notes().hold(),
                token,
                hasList);
    }

    /** The id for a copy without a stamp. It follows from the copy, so each restore gives the file the same one. */
    public static VersionId idFor(Origin origin) {
        return VersionId.notBefore(
                Math.max(0, origin.writtenAt().toEpochMilli()),
                Hashing.sha256()
                        .hashString(origin.fingerprint() + origin.sha256(), UTF_8)
                        .asLong());
    }

    public static OptionalLong highest(OptionalLong token, OptionalLong other) {
        return LongStream.concat(token.stream(), other.stream()).max();
    }

    /** Whether a copy without a stamp lacks nothing but the id. */
    public boolean isOrdinary() {
        return hold.equals(Hold.NONE) && token.isEmpty() && !hasList;
    }

    public String toText() {
        return String.join(
                " ",
                id.toString(),
                Long.toString(date.toEpochMilli()),
                versioned ? "versioned" : "plain",
                hold.mode().name().toLowerCase(Locale.ROOT),
                Long.toString(hold.until().toEpochMilli()),
                hold.legal() ? "legal" : "-",
                token.isPresent() ? Long.toString(token.getAsLong()) : "-",
                hasList ? "list" : "-");
    }

    /** Empty if this is no text of a stamp. */
    static Optional<VersionStamp> parse(String text) {
        Matcher fields = TEXT.matcher(text);
        if (!fields.matches()) {
            return Optional.empty();
        }
        try {
            return Optional.of(new VersionStamp(
                    VersionId.parse(fields.group(1)),
                    Instant.ofEpochMilli(Long.parseLong(fields.group(2))),
                    fields.group(3).equals("versioned"),
                    new Hold(
                            Hold.Mode.valueOf(fields.group(4).toUpperCase(Locale.ROOT)),
                            Instant.ofEpochMilli(Long.parseLong(fields.group(5))),
                            fields.group(6).equals("legal")),
                    fields.group(7).equals("-")
                            ? OptionalLong.empty()
                            : OptionalLong.of(Long.parseLong(fields.group(7))),
                    fields.group(8).equals("list")));
        } catch (IllegalArgumentException outOfRange) {
            return Optional.empty();
        }
    }
}
