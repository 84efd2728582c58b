package io.keplerfs.gateway.http.call;

import com.google.common.collect.Maps;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.base.wire.BytesHeader;
import io.keplerfs.gateway.web.WebExchange;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Gives a write that changes a part of a file the S3 notes of the version that it replaces: its encryption, tags, content headers and
 * grants. The client cannot send them itself, because most access keys may neither see nor write them.
 *
 * <p>The client asks for this with {@code X-Kepler-Inherit: true}, which needs the right to read and {@code X-Kepler-Bytes:
 * content}. The notes come from the version in {@code If-Match}, or from the source of a copy.
 */
public final class InheritedNotes {

    private InheritedNotes() {}

    /** Runs a write. If its options {@linkplain PutOptions#inherits inherit}, it first adds the notes. */
    public static void addThen(
            Exchange exchange, String bucket, String key, PutOptions options, WebExchange.Step<PutOptions> write) {
        exchange.attempt(() -> {
            if (!options.inherits()) {
                write.accept(options);
                return;
            }
            requireRead(exchange, bucket, key);
            if (BodyMeaning.of(exchange.headers()) != BodyMeaning.CONTENT) {
                // Stored bytes would get a data key with which nobody has encrypted them.
                throw RefusedRequestException.invalid(
                        "a write that inherits needs the header " + BytesHeader.NAME + ": " + BytesHeader.CONTENT);
            }
            VersionId replaced = options.ifMatch()
                    .filter(etag -> etag.matches("[0-9a-f]{32}"))
                    .map(VersionId::parse)
                    .filter(id -> !id.equals(VersionId.NONE))
                    .orElseThrow(() -> RefusedRequestException.invalid(
                            "a write that inherits needs If-Match with the ETag of the version that it replaces"));
            NoteRights rights = new NoteRights(exchange.caller, bucket);
            // If the version is gone, the write fails by its condition, or repeats one that has happened.
            exchange.then(
                    exchange.cluster().bucket(bucket).versions().findAsync(key, Optional.of(replaced)),
                    found -> write.accept(
                            found.isEmpty() ? options : add(rights, found.get().file(), options)));
        });
    }

    /** The answer to a partial change describes the whole file. */
    public static void requireRead(Exchange exchange, String bucket, String key) throws RefusedRequestException {
        if (exchange.uploadLink != null || !exchange.caller.rights().allows(Right.READ, bucket)) {
            throw new RefusedRequestException(Problem.forbidden(
                    "changing a part of a file needs an access key with the rights read and write for bucket '" + bucket
                            + "'"));
        }
        exchange.denials.checkRead(key, Optional.empty());
    }

    /** To keep a public grant would let any writer publish content, and to drop it would close the file to its readers. */
    public static void requireMayChange(NoteRights rights, FileInfo file) throws RefusedRequestException {
        if (S3Notes.grantsIn(file.notes().pairs()).stream().anyMatch(grant -> grant.contains("*"))) {
            rights.requireAll("changing a part of '" + file.key() + "', which its ACL makes public,");
        }
    }

    private static PutOptions add(NoteRights rights, FileInfo replaced, PutOptions options)
            throws RefusedRequestException {
        requireMayChange(rights, replaced);
        Map<String, String> old = replaced.notes().pairs();
        Map<String, String> kept = Maps.filterKeys(
                old,
                name -> S3Notes.isOfS3(name)
                        && (name.equals(S3Notes.ENCRYPTION) || !S3Notes.OF_STORED_BYTES.contains(name)));
        PutOptions noted = options.withNotes(with(options.notes(), kept));
        return options.notesAtEnd()
                .map(last -> noted.withNotesAtEnd(() -> with(last.get(), kept)))
                .orElse(noted);
    }

    private static Notes with(Notes notes, Map<String, String> pairs) {
        Map<String, String> all = new HashMap<>(notes.pairs());
        all.putAll(pairs);
        return new Notes(notes.tag(), all, notes.hold());
    }
}
