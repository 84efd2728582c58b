package io.keplerfs.files.commit;

import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.Optional;

/**
 * What the ledger of a file keeps about a change, so that a repeated request gets the first answer.
 *
 * <pre>
 * done      u8 flags, bit 0 = existed, bit 1 = versioned, bit 2 = marker | ulong size | long date, in milliseconds since 1970
 *           | [ uuid annotated ]
 * refused   u8, see {@link Refusal}
 * </pre>
 *
 * @param existed whether a delete has found a file, or a removal its version
 * @param versioned whether the version stays when another one follows
 * @param isMarker whether the version stands for a delete
 * @param annotated the version that a change of notes has met
 */
public record FileOutcome(
        boolean existed,
        boolean versioned,
        boolean isMarker,
        long sizeBytes,
        long dateMillis,
        Optional<VersionId> annotated) {
    /** A removal has found no version. */
    static final FileOutcome NOTHING = new FileOutcome(false, false, false, 0, 0, Optional.empty());

    private static final int EXISTED = 1;
    private static final int VERSIONED = 2;
    private static final int MARKER = 4;

    /** The failures that answer a request for good. They are stored by their position. */
    private enum Refusal {
        CONDITION,
        NOT_FOUND,
        INVALID,
        FORBIDDEN,
        QUOTA
    }

    /** Declines a change with an error. */
    record Rejection(KeplerException error) implements ChangeFunction.Decline {
        @Override
        public ChangeResult resultOn(RegisterValue current) {
            return new ChangeResult.Rejected(error);
        }
    }

    static FileOutcome of(Manifest version, boolean existed, boolean versioned) {
        boolean isMarker = version.content() instanceof Manifest.Marker;
        return new FileOutcome(
                existed,
                versioned,
                isMarker,
                version.sizeBytes(),
                version.written().dateMillis(),
                Optional.empty());
    }

    static FileOutcome ofNotes(StoredVersion version) {
        FileOutcome found = of(version.manifest(), true, version.versioned());
        return new FileOutcome(
                true, found.versioned, found.isMarker, found.sizeBytes, found.dateMillis, Optional.of(version.id()));
    }

    /** Empty if the ledger has no details about the write, as below format level 7. */
    public static Optional<FileOutcome> in(ChangeResult.Done done, VersionId write) {
        return done.outcomeOf(write).map(WireReader::new).map(FileOutcome::read);
    }

    private static FileOutcome read(WireReader in) {
        int flags = in.u8();
        return new FileOutcome(
                (flags & EXISTED) != 0,
                (flags & VERSIONED) != 0,
                (flags & MARKER) != 0,
                in.ulong(),
                in.int64(),
                in.remaining() == 0 ? Optional.empty() : Optional.of(in.version()));
    }

    byte[] toBytes() {
        int flags = (existed ? EXISTED : 0) | (versioned ? VERSIONED : 0) | (isMarker ? MARKER : 0);
        WireWriter out = new WireWriter().u8(flags).ulong(sizeBytes).int64(dateMillis);
        annotated.ifPresent(out::version);
        return out.toBytes();
    }

    /** Whether the attempt that has happened may have stored this very manifest. */
    public boolean fits(Manifest sent) {
        return sizeBytes == sent.sizeBytes() && dateMillis == sent.written().dateMillis();
    }

    /** Describes a version that is gone, without its type, its metadata and its notes. */
    FileInfo describe(RegisterKey key, VersionId version) {
        return describe(Manifest.marker(version, new WriteTime(0, 0, false)).info(key, version, false));
    }

    /** Describes a version that is gone. The request tells all that the ledger does not. */
    public FileInfo describe(FileInfo asked) {
        return new FileInfo(
                asked.bucket(),
                asked.key(),
                sizeBytes,
                asked.version(),
                asked.contentType(),
                asked.metadata(),
                Instant.ofEpochMilli(dateMillis),
                Optional.empty(),
                asked.notes(),
                versioned);
    }

    /** Whether the failure is the last word on its request. After the others, the caller may send the same id again. */
    public static boolean isRefusal(KeplerException failure) {
        return kindOf(failure).isPresent();
    }

    /** Empty unless the failure {@linkplain #isRefusal is a refusal}. */
    static Optional<byte[]> refusal(KeplerException failure) {
        return kindOf(failure).map(kind -> new WireWriter().constant(kind).toBytes());
    }

    private static Optional<Refusal> kindOf(KeplerException failure) {
        if (failure instanceof PreconditionFailedException) {
            return Optional.of(Refusal.CONDITION);
        } else if (failure instanceof NotFoundException) {
            return Optional.of(Refusal.NOT_FOUND);
        } else if (failure instanceof ForbiddenException forbidden) {
            return Optional.of(forbidden.isQuotaExceeded() ? Refusal.QUOTA : Refusal.FORBIDDEN);
        }
        return Optional.of(Refusal.INVALID).filter(kind -> failure instanceof InvalidRequestException);
    }

    /**
     * Fails a request as its first attempt has failed. A refusal without details is that of a fast write which was acknowledged and has
     * lost. A node that cannot take fast writes brings its copy here.
     */
    static ChangeFunction.Decline refusedBefore(RegisterKey key, byte[] outcome) {
        if (outcome.length == 0) {
            return current -> new ChangeResult.Indeterminate(ManifestCommitter.name(key)
                    + ": an earlier attempt of this request was a fast write, and a later version has replaced it");
        }
        Refusal kind = new WireReader(outcome).constant(Refusal.class);
        String earlier = ManifestCommitter.name(key) + ": an earlier attempt of this request was refused, because ";
        return current -> new ChangeResult.Rejected(
                switch (kind) {
                    case CONDITION ->
                        ManifestCommitter.refusal(key, "its condition has failed for an earlier attempt", current);
                    case NOT_FOUND -> new NotFoundException(earlier + "a file that it needs did not exist");
                    case INVALID -> new InvalidRequestException(earlier + "it was invalid");
                    case FORBIDDEN -> new ForbiddenException(earlier + "it was forbidden");
                    case QUOTA -> ForbiddenException.quotaExceeded(earlier + "the quota had no room", null);
                });
    }
}
