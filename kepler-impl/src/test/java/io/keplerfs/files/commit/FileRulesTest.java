package io.keplerfs.files.commit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.commit.FileChange.Origin;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.MoveNote;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Has a row for each kind of change, and a column for each state of a file. */
class FileRulesTest {
    /**
     * A number counts the versions and markers afterwards. 400 to 412 are refusals, and at 503 a move must end first. The column "pending" tells what becomes of a pending
     * fast write. The row "append" is the question before an append, and "appended" is its commit.
     */
    private static final String TABLE = """
            change       absent   plain    replaced fenced   repeated claimed  moved    held     retained versions pending
            put          1        1        1        1        same     503      1        403      2        3        dropped
            ifMatch      412      1        412      1        same     503      1        403      2        3        first
            ifAbsent     1        412      412      412      same     412      412      412      412      412      first
            fenced       1        1        1        412      same     503      1        403      2        3        dropped
            copy         1        1        1        1        same     503      1        403      2        3        first
            join         1        1        1        412      same     503      1        403      2        3        first
            multipart    412      1        412      1        same     503      1        403      2        3        first
            append       go       go       go       412      go       source   copy     go       go       go       first
            appended     404      1        412      1        same     412      412      403      2        3        first
            patch        412      1        412      1        same     412      1        403      2        3        first
            delete       0        0        0        0        same     503      0        403      2        3        dropped
            pathDelete   0        0        0        0        same     412      412      403      2        3        first
            expiry       412      0        412      0        same     503      0        403      2        3        first
            notes        404      1        1        1        1        1        1        400      1        2        first
            namedNotes   412      1        412      1        412      1        1        400      1        2        first
            hold         404      400      400      400      400      400      400      400      403      2        first
            removal      same     0        same     412      same     503      0        403      403      1        first
            fast         go       go       go       go       same     go       go       history  history  history  -
            unawareFast  go       conflict conflict conflict same     conflict conflict history  history  history  -
            keptFast     go       go       conflict go       same     go       go       history  history  history  -
            lateFast     go       loses    loses    loses    same     loses    loses    history  history  history  -
            evictedFast  loses    conflict conflict conflict same     conflict conflict history  history  history  -
            mergedFast   go       conflict conflict loses    same     conflict conflict history  history  history  -
            """;

    private static final RegisterKey KEY = new RegisterKey("files", 0, "log");
    private static final WriteTime NOW = new WriteTime(1000, 1000, false);
    private static final VersionId SEEN = VersionId.notBefore(1, 1);
    private static final VersionId OTHER = VersionId.notBefore(2, 2);
    private static final VersionId OWN = VersionId.notBefore(3, 3);
    private static final Hold LEGAL = Hold.NONE.withLegal(true);

    static List<String> rows() {
        return TABLE.lines().skip(1).toList();
    }

    @ParameterizedTest
    @MethodSource("rows")
    void eachChangeGetsItsVerdictInEachState(String row) {
        Splitter cells = Splitter.on(' ').omitEmptyStrings();
        String kind = cells.splitToList(row).get(0);

        assertThat(cells.splitToList(TABLE.lines().findFirst().orElseThrow()).stream()
                        .map(column -> cell(kind, column)))
                .containsExactlyElementsOf(cells.split(row));
    }

    /** An owner that had missed many writes has handed over an old version, which the tombstone no longer names. */
    @Test
    void aDeleteOutlastsAnOldVersionOfItsOwnClusterInEitherOrderOfAMerge() {
        long mergedMillis = 5000;
        RegisterValue old = new RegisterValue(
                SEEN, 1, List.of(), 0, false, manifest(SEEN).takenOver().toBytes());
        WriteTime later = new WriteTime(2000, 2000, false).takenOver();
        RegisterValue delete =
                new RegisterValue(OTHER, 2, List.of(), 0, true, Manifest.tombstone(OptionalLong.empty(), later));

        assertThat(afterMerge(old.writtenAt(mergedMillis), delete, mergedMillis))
                .isEqualTo("conflict");
        assertThat(afterMerge(delete.writtenAt(mergedMillis), old, mergedMillis))
                .isEqualTo("loses");
        assertThat(afterMerge(old.writtenAt(mergedMillis - 1), delete, mergedMillis))
                .as("an earlier merge")
                .isEqualTo("same");
        assertThat(afterMerge(delete.writtenAt(mergedMillis - 1), old, mergedMillis))
                .as("an earlier merge")
                .isEqualTo("go");
    }

    private static String afterMerge(RegisterValue current, RegisterValue arriving, long mergedMillis) {
        return describe(FileRules.decide(
                new FileRules.State(
                        KEY, current, History.of(current), BucketSettings.DEFAULTS, NOW, FormatLevel.NEWEST),
                new FileChange.Delivery(arriving, false, false, Set.of(), Set.of(), OptionalLong.of(mergedMillis))));
    }

    @Test
    void theTableHasEveryKindOfChange() {
        assertThat(rows().stream()
                        .<Class<?>>map(row ->
                                change(row.substring(0, row.indexOf(' '))).getClass()))
                .contains(FileChange.class.getPermittedSubclasses());
    }

    private static String cell(String kind, String column) {
        FileChange change = change(kind);
        return switch (column) {
            case "change" -> kind;
            case "pending" ->
                FileRules.awaitsPendingWrites(change)
                        ? "first"
                        : change instanceof FileChange.Delivery ? "-" : "dropped";
            default -> describe(FileRules.decide(state(column), change));
        };
    }

    private static FileChange change(String kind) {
        PutOptions plain = PutOptions.defaults();
        PutOptions ifSeen = PutOptions.ifMatch(SEEN.toString());
        PutOptions fenced = plain.withFencingToken(1);
        FileChange.NotesEdit colour = file -> file.notes().with("colour", "red");
        return switch (kind) {
            case "put" -> write(plain, Origin.CALLER);
            case "ifMatch" -> write(ifSeen, Origin.CALLER);
            case "ifAbsent" -> write(PutOptions.ifAbsent(), Origin.CALLER);
            case "fenced" -> write(fenced, Origin.CALLER);
            case "copy" -> write(plain, Origin.STORED_FILES);
            case "join" -> write(fenced, Origin.STORED_FILES);
            case "multipart" -> write(ifSeen, Origin.STORED_FILES);
            case "append" -> new FileChange.Extension(WriteCondition.of(fenced));
            case "appended" ->
                write(ifSeen.withIfTag(WriteCondition.stateOf(manifest(SEEN)).tag()), Origin.CALLER);
            case "patch" -> write(ifSeen.withIfUnclaimed(), Origin.PATCH);
            case "delete" -> delete(plain);
            case "pathDelete" -> delete(plain.withIfUnclaimed());
            case "expiry" -> delete(ifSeen);
            case "notes" -> FileChange.NewNotes.ofCurrent(colour);
            case "namedNotes" -> new FileChange.NewNotes(Optional.of(SEEN), colour, false, false);
            case "hold" -> FileChange.NewNotes.ofCurrent(file -> file.notes().withHold(LEGAL));
            case "removal" -> new FileChange.Removal(SEEN, WriteCondition.of(fenced), false);
            case "fast", "unawareFast", "keptFast", "lateFast", "evictedFast", "mergedFast" -> delivery(kind);
            default -> throw new IllegalArgumentException(kind);
        };
    }

    private static FileChange delivery(String kind) {
        long millis = kind.equals("lateFast") ? 999 : 1001;
        byte[] payload =
                Manifest.standIn(OWN, new WriteTime(millis, millis, true)).toBytes();
        return new FileChange.Delivery(
                RegisterValue.first(OWN, 1, new ChangeFunction.Write(payload, false)),
                kind.equals("fast"),
                kind.equals("evictedFast"),
                Set.of(),
                kind.equals("keptFast") ? Set.of(SEEN) : Set.of(),
                kind.equals("mergedFast") ? OptionalLong.of(2000) : OptionalLong.empty());
    }

    private static FileChange write(PutOptions options, Origin origin) {
        return new FileChange.Write(OWN, manifest(OWN), WriteCondition.of(options), origin);
    }

    private static FileChange delete(PutOptions options) {
        return new FileChange.Write(OWN, Manifest.marker(OWN, NOW), WriteCondition.of(options), Origin.CALLER);
    }

    private static Manifest manifest(VersionId id) {
        return Manifest.standIn(id, NOW);
    }

    /** The node of the "held" version has outdated settings, by which a write would replace that version. */
    private static FileRules.State state(String column) {
        BucketSettings plain = BucketSettings.DEFAULTS;
        BucketSettings suspended = plain.withVersioning(Versioning.SUSPENDED);
        StoredVersion seen = new StoredVersion(SEEN, false, manifest(SEEN));
        Hold retention = Hold.NONE.withRetention(Hold.Mode.COMPLIANCE, Instant.ofEpochMilli(2000));
        return switch (column) {
            case "absent" ->
                new FileRules.State(KEY, RegisterValue.NONE, new History(List.of()), plain, NOW, FormatLevel.NEWEST);
            case "plain" -> state(plain, 0, seen);
            case "replaced" -> state(plain, 0, new StoredVersion(OTHER, false, manifest(OTHER)));
            case "fenced" -> state(plain, 2, seen);
            case "repeated" -> state(plain, 0, new StoredVersion(OWN, false, manifest(OWN)));
            case "claimed" -> state(plain, 0, seen.withNotes(move("log", SEEN, "other", OTHER)));
            case "moved" -> state(plain, 0, seen.withNotes(move("other", OTHER, "log", SEEN)));
            case "held" -> state(suspended, 0, seen.withNotes(Notes.NONE.withHold(LEGAL)));
            case "retained" ->
                state(
                        plain.withVersioning(Versioning.ON).withHolds(),
                        0,
                        seen.withNotes(Notes.NONE.withHold(retention)));
            case "versions" ->
                state(
                        plain.withVersioning(Versioning.ON).withHolds(),
                        0,
                        new StoredVersion(SEEN, true, manifest(SEEN)),
                        new StoredVersion(OTHER, true, manifest(OTHER)));
            default -> throw new IllegalArgumentException(column);
        };
    }

    private static Notes move(String from, VersionId source, String to, VersionId copy) {
        MoveNote note = new MoveNote(true, from, source.toString(), to, VersionId.NONE.toString(), copy.toString());
        return Notes.NONE.with(MoveNote.NAME, note.text());
    }

    private static FileRules.State state(BucketSettings bucket, long token, StoredVersion... versions) {
        History history = new History(List.of(versions));
        VersionId id = versions[0].id();
        var write = new ChangeFunction.Write(HistoryFormat.toBytes(history, id, 0), false, token);
        return new FileRules.State(KEY, RegisterValue.first(id, 1, write), history, bucket, NOW, FormatLevel.NEWEST);
    }

    private static String describe(FileRules.Verdict verdict) {
        if (verdict instanceof FileRules.Next next) {
            return Integer.toString(next.history().items().size());
        } else if (verdict instanceof FileRules.Replacement) {
            return "go";
        } else if (verdict instanceof FileRules.MoveFirst first) {
            return first.isSource() ? "source" : "copy";
        } else if (verdict instanceof FileRules.Refusal refusal) {
            return Map.of(
                            InvalidRequestException.class,
                            "400",
                            ForbiddenException.class,
                            "403",
                            NotFoundException.class,
                            "404",
                            PreconditionFailedException.class,
                            "412",
                            UnavailableException.class,
                            "503")
                    .getOrDefault(refusal.error().getClass(), refusal.toString());
        }
        return switch ((FileRules.Plain) verdict) {
            case UNCHANGED -> "same";
            case ADMITTED -> "go";
            case CONFLICT_FIRST -> "conflict";
            case SUPERSEDED -> "loses";
            case JOINS_HISTORY -> "history";
        };
    }
}
