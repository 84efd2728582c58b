package io.keplerfs.files.format;

import io.keplerfs.Conflict;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The losing version of a conflict, in a register of the reserved bucket {@code $conflicts}. The key is {@code bucket/key of
 * the file/version of the loser}. So the loser is as durable as a file, and the {@linkplain Manifest#upload upload} that its
 * manifest names owns references like that of a visible version.
 *
 * <pre>
 * u8 format = 1 | uuid winner | long detected, ms since 1970 | rest: register value of the loser, without ancestors
 * </pre>
 *
 * <p>A value without ancestors has no use for {@code forgottenUpTo}. That field is 1 if the version has lost in a merge.
 *
 * <p>The value has the id of its version, also after a change of notes. A fast delete is stored as an empty version
 * with the content type {@code application/x-keplerfs-delete}.
 *
 * @param winner the version that was visible instead
 * @param detectedMillis time of detection by the clock of the node that found the conflict, in milliseconds since 1970
 * @param loser a version with content, no tombstone
 * @param isOfMerge whether it has lost when two clusters merged. Its writer has accepted no such risk, so it does not expire
 */
public record ConflictRecord(VersionId winner, long detectedMillis, RegisterValue loser, boolean isOfMerge) {
    public static final String CONFLICTS = "$conflicts";

    private static final int FORMAT = 1;

    private static final int VERSION_CHARACTERS = 32;

    public ConflictRecord {
        // Releases ask for a conflict by the id of the version, also if its notes have changed since.
        loser = new RegisterValue(
                StoredVersion.idOf(loser), loser.time(), List.of(), isOfMerge ? 1 : 0, loser.absent(), loser.payload());
    }

    /** For the conflict of a fast write. */
    public ConflictRecord(VersionId winner, long detectedMillis, RegisterValue loser) {
        this(winner, detectedMillis, loser, false);
    }

    /** The register for a conflict about this version of the file, whether there is one or not. */
    public static RegisterKey registerOf(RegisterKey file, VersionId loser) {
        return registerOf(file.bucket(), file.key(), loser);
    }

    public static RegisterKey registerOf(String bucket, String key, VersionId loser) {
        return BucketRecord.UNRECORDED.registerOf(CONFLICTS, prefixOf(bucket) + key + "/" + loser);
    }

    /** Prefix of the keys of all conflicts of a bucket. Bucket names contain no slash. */
    public static String prefixOf(String bucket) {
        return bucket + "/";
    }

    /** The register for the same conflict in the bucket with this space. */
    public static RegisterKey movedTo(String space, RegisterKey conflict) {
        return BucketRecord.UNRECORDED.registerOf(
                CONFLICTS, space + conflict.key().substring(conflict.key().indexOf('/')));
    }

    /** Bucket and key of the file that a conflict is about. The shard is unknown here. */
    public static RegisterKey fileOf(String conflictKey) {
        int slash = conflictKey.indexOf('/');
        int end = conflictKey.length() - VERSION_CHARACTERS - 1;
        if (slash < 0 || end <= slash) {
            throw new MalformedMessageException("'" + conflictKey + "' is not the key of a conflict");
        }
        return new RegisterKey(conflictKey.substring(0, slash), 0, conflictKey.substring(slash + 1, end));
    }

    public byte[] toBytes() {
        return new WireWriter()
                .u8(FORMAT)
                .version(winner)
                .int64(detectedMillis)
                .raw(loser.encode())
                .toBytes();
    }

    public static ConflictRecord fromBytes(byte[] bytes) {
        WireReader in = new WireReader(bytes).format("conflict record", FORMAT);
        VersionId winner = in.version();
        long detectedMillis = in.int64();
        RegisterValue loser = RegisterValue.decode(in.raw(in.remaining()));
        return new ConflictRecord(winner, detectedMillis, loser, loser.forgottenUpTo() == 1);
    }

    public Manifest manifest() {
        return Manifest.of(loser);
    }

    public Conflict describe(RegisterKey file) {
        Optional<VersionId> won = Optional.of(winner).filter(id -> !id.equals(VersionId.NONE));
        return new Conflict(manifest().info(file, loser.id(), false), won, Instant.ofEpochMilli(detectedMillis));
    }
}
