package io.keplerfs.gateway.http.call;

import com.google.common.collect.Maps;
import com.google.gson.JsonObject;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.access.AccessJson;
import io.keplerfs.access.Caller;
import io.keplerfs.admin.Right;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.json.NotesJson;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.S3Notes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Says what a caller may see and change of notes, holds and settings.
 *
 * <p>The S3 endpoint keeps owners, ACLs, policies and wrapped keys in notes. Whoever writes those can give itself every right over
 * S3. So they are only for a key that has every right for the bucket already. The right to create buckets is not enough, because
 * each user of S3 has it for all names.
 */
public record NoteRights(Caller caller, String bucket) {

    private static final List<Right> ALL = List.of(Right.BUCKETS, Right.READ, Right.WRITE);

    public static FileInfo shown(Caller caller, FileInfo file) {
        return file.withNotes(new NoteRights(caller, file.bucket()).shown(file.notes()));
    }

    public static BucketInfo shown(Caller caller, BucketInfo bucket) {
        BucketSettings all = bucket.settings();
        Map<String, String> shown = new NoteRights(caller, bucket.name()).shown(all.notes());
        return new BucketInfo(
                bucket.name(), bucket.createdAt(), new BucketSettings(all.versioning(), all.holds(), shown));
    }

    public Notes shown(Notes notes) {
        return notes.pairs().isEmpty() ? notes : new Notes(notes.tag(), shown(notes.pairs()), notes.hold());
    }

    private Map<String, String> shown(Map<String, String> pairs) {
        return lacking().isEmpty() ? pairs : Maps.filterKeys(pairs, name -> !S3Notes.isOfS3(name));
    }

    /** Reads the notes that the caller has sent. */
    public Notes notes(JsonObject json) throws RefusedRequestException {
        AccessJson.allowOnly(json, "tag", "pairs", "hold");
        AccessJson.allowOnly(NotesJson.object(json, "hold"), "mode", "until", "legal");
        Notes notes = NotesJson.notes(json);
        checkNames(notes.pairs());
        return notes;
    }

    /** Adds the field {@code notes} of a body to the options of its write. */
    public PutOptions withNotes(PutOptions options, JsonObject body) throws RefusedRequestException {
        return options.withNotes(notes(NotesJson.object(body, "notes")));
    }

    /** Reads the settings that the caller has sent. */
    public BucketSettings settings(JsonObject json) throws RefusedRequestException {
        AccessJson.allowOnly(json, "versioning", "holds", "notes");
        BucketSettings settings = NotesJson.settings(json);
        checkNames(settings.notes());
        return settings;
    }

    /**
     * Returns the new notes of a file. A caller that cannot see the notes of the S3 endpoint leaves them in place. If the file has more of
     * them than its data key, that caller may change only the notes of the file system.
     */
    public Notes checkChange(Notes before, Notes after) throws RefusedRequestException {
        Map<String, String> hidden =
                lacking().isPresent() ? Maps.filterKeys(before.pairs(), S3Notes::isOfS3) : Map.of();
        if (!withoutAttributes(shown(before)).equals(withoutAttributes(after))) {
            List<String> ofKey =
                    hidden.containsKey(S3Notes.ENCRYPTION) ? List.of(S3Notes.ENCRYPTION, S3Notes.MULTIPART) : List.of();
            checkNames(Maps.filterKeys(hidden, name -> !ofKey.contains(name)));
        }
        if (before.hold().legal() && !after.hold().legal()) {
            requireAll("ending a legal hold");
        }
        Map<String, String> all = new HashMap<>(after.pairs());
        all.putAll(hidden);
        return new Notes(after.tag(), all, after.hold());
    }

    private static Notes withoutAttributes(Notes notes) {
        return new Notes(
                AttributeNotes.isTagOfWriter(notes.tag()) ? notes.tag() : "",
                Maps.filterKeys(notes.pairs(), name -> !AttributeNotes.isOfFileSystem(name)),
                notes.hold());
    }

    /** Mirrors and webhooks send files out of the cluster, and whoever ends one ends a backup. */
    public void checkChange(BucketSettings before, BucketSettings after) throws RefusedRequestException {
        // Otherwise the right to create buckets would be enough to delete what others put into them.
        if (!ExpiryNote.in(before.notes()).equals(ExpiryNote.in(after.notes()))) {
            requireAll("setting expiry rules");
        }
        if (ReservedNotes.differ(before.notes(), after.notes())
                && !caller.rights().allows(Right.OPERATE, bucket)) {
            throw new RefusedRequestException(
                    Problem.forbidden("changing the notes of mirrors and webhooks needs the right 'operate', which key "
                                    + caller.id() + " lacks. Send the note '" + ReservedNotes.FOLLOWERS
                                    + "' back as it is")
                            .withField("right", Right.OPERATE.word()));
        }
    }

    /** Whoever completes an upload trusts that a part with the tag of its own has its bytes. */
    public void checkPart(Notes notes) throws RefusedRequestException {
        if (!notes.tag().isEmpty()) {
            requireAll("choosing the tag of a part");
        }
    }

    /** Otherwise any user of S3 could make another user's empty bucket anew, and get what is put into it. */
    public void checkDeletion(BucketSettings settings) throws RefusedRequestException {
        if (hasNoteOfS3(settings.notes())) {
            requireAll("deleting a bucket of the S3 endpoint");
        }
    }

    private static boolean hasNoteOfS3(Map<String, String> pairs) {
        return pairs.keySet().stream().anyMatch(S3Notes::isOfS3);
    }

    private void checkNames(Map<String, String> pairs) throws RefusedRequestException {
        if (hasNoteOfS3(pairs)) {
            requireAll("writing the notes of the S3 endpoint, whose names begin with 's3.',");
        }
    }

    /** Only the owner of a bucket can grant public access, so the copy of anybody else takes over no such grant. */
    public PutOptions forCopy(PutOptions options) {
        return hasAll() ? options : options.withoutPublishing();
    }

    public boolean hasAll() {
        return lacking().isEmpty();
    }

    public void requireAll(String action) throws RefusedRequestException {
        Optional<Right> lacking = lacking();
        if (lacking.isPresent()) {
            throw new RefusedRequestException(Problem.forbidden(
                            action + " needs the rights read, write and buckets for bucket '" + bucket + "'. Key "
                                    + caller.id() + " lacks '" + lacking.get().word() + "'")
                    .withField("right", lacking.get().word()));
        }
    }

    private Optional<Right> lacking() {
        return ALL.stream()
                .filter(right -> !caller.rights().allows(right, bucket))
                .findFirst();
    }
}
