package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.Maps;
import io.keplerfs.Consistency;
import io.keplerfs.CopyAccess;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.encryption.KeyProof;
import io.keplerfs.base.encryption.Keystream;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.base.rules.CopyGrants;
import io.keplerfs.base.rules.SelfCopy;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.files.admission.AsyncSemaphore;
import io.keplerfs.files.content.FileEncryption;
import io.keplerfs.files.content.PartLists;
import io.keplerfs.files.content.Upload;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.QuotaCredit;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.files.write.ChunkedPut.CommitGate;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.MoveNote;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Copies files, and joins pieces of them. Thread-safe. */
public final class FileJoiner {
    private final NodeContext node;
    private final CurrentVersionReader versions;
    private final BucketCatalog buckets;
    private final FilePut put;
    private final PieceReader reader;

    public FileJoiner(
            NodeContext node, CurrentVersionReader versions, BucketCatalog buckets, FilePut put, PartLists partLists) {
        this.node = node;
        this.versions = versions;
        this.buckets = buckets;
        this.put = put;
        this.reader = new PieceReader(node, versions, partLists, put.encryption());
    }

    public static void refuseFast(PutOptions options) throws InvalidRequestException {
        if (options.durability() == Durability.FAST) {
            throw new InvalidRequestException(
                    "copies and uploads in parts need other nodes, so they cannot be fast. Use durability quorum or all");
        }
    }

    /** @param options with a version id */
    public CompletableFuture<FileInfo> join(
            String bucket, String key, List<Piece> pieces, PutOptions options, CallContext call) {
        if (options.notesAtEnd().isPresent()) {
            return put.chunked()
                    .withLastNotesOnWorker(options)
                    .thenCompose(noted -> join(bucket, key, pieces, noted, call));
        }
        boolean readsItself = pieces.stream()
                .anyMatch(piece -> piece.bucket().equals(bucket)
                        && piece.key().equals(key)
                        && piece.version().isEmpty());
        CompletableFuture<FileInfo> written = readsItself
                ? find(Piece.of(bucket, key), call.left())
                        .thenApply(own -> SelfCopy.guarded(
                                options,
                                own.version().toString(),
                                own.manifest().notes()))
                        .thenCompose(guarded -> joinOrCopy(bucket, key, pieces, guarded, call))
                : joinOrCopy(bucket, key, pieces, options, call);
        // A source may be gone, or too short. An earlier attempt may have found it, and may even have replaced it.
        return (options.isRetry() ? written.thenCompose(file -> asStored(file, call)) : written)
                .exceptionallyCompose(Futures.recover(
                        KeplerException.class,
                        failure -> failure instanceof NotFoundException || failure instanceof InvalidRequestException
                                ? put.committer().refuse(bucket, key, options, call, failure)
                                : failedFuture(failure)));
    }

    private CompletableFuture<FileInfo> joinOrCopy(
            String bucket, String key, List<Piece> pieces, PutOptions options, CallContext call) {
        return pieces.size() == 1
                ? find(pieces.get(0), call.left())
                        .thenCompose(source -> unlessOutdated(source, options))
                        .thenCompose(source -> isMoveReleased(key, source, options)
                                ? put.committer().refuse(bucket, key, options, call, givenUp(source))
                                : copy(
                                        bucket,
                                        key,
                                        source,
                                        options,
                                        creditOf(bucket, source, options, QuotaCredit.ofRename(source.length())),
                                        call))
                        .exceptionallyCompose(Futures.recover(
                                ForbiddenException.class,
                                refused -> failedFuture(explained(refused, bucket, key, pieces.get(0)))))
                : joinAll(bucket, key, pieces, options, call);
    }

    /** A sweep of uploads skips a file that it does not find. */
    private static CompletableFuture<StoredRange> unlessOutdated(StoredRange source, PutOptions options) {
        return TrashEntries.isOutdatedReturn(source, options.version().orElseThrow())
                ? failedFuture(new NotFoundException(ManifestCommitter.name(source.register())
                        + " was replaced by a later file after the sweep had read it"))
                : completedFuture(source);
    }

    /** Copies a version that this node has just claimed for a move, and will delete. */
    CompletableFuture<FileInfo> rename(
            String bucket, String key, StoredRange claimed, PutOptions options, CallContext call) {
        return copy(bucket, key, claimed, options, creditOf(bucket, claimed, options, QuotaCredit.FREE), call);
    }

    /**
     * A file system deletes the source of a move, and a hidden file once it is copied to its name.
     *
     * @param ofMove the credit of a move whose source does not stay as an older version
     */
    private QuotaCredit creditOf(String bucket, StoredRange source, PutOptions options, QuotaCredit ofMove) {
        if (!BucketNames.bucketOf(source.register().bucket()).equals(bucket)) {
            return QuotaCredit.NONE;
        }
        boolean isCounted = !source.register().key().endsWith("/")
                && !ReservedKeys.hasLeaseName(source.register().key());
        return isMove(source, options)
                        && isCounted
                        && !buckets.known(source.register().bucket()).keepsVersions()
                ? ofMove
                : new QuotaCredit(ReservedKeys.isDraft(source.register().key()) ? source.length() : 0, 0);
    }

    private static boolean isMove(StoredRange source, PutOptions options) {
        return MoveClaim.in(source.manifest().notes())
                .filter(claim -> claim.source().equals(source.version())
                        && options.version().equals(Optional.of(claim.id())))
                .isPresent();
    }

    /**
     * A file system that has read the claim of a move may send its copy after the mover has given up. A later claim may have replaced
     * the released one by then. The sender can undo a copy to a new name, but not a copy that has replaced a file.
     */
    private static boolean isMoveReleased(String key, StoredRange source, PutOptions options) {
        String sourceKey = source.register().key();
        boolean isReplacingMove = !sourceKey.equals(key)
                && WriteCondition.of(options).unclaimedVersion().isPresent();
        return MoveNote.in(source.manifest().notes().pairs())
                .filter(note -> options.version().map(VersionId::toString).equals(Optional.of(note.id()))
                        ? !note.isOpen()
                        : isReplacingMove
                                && note.source().equals(source.version().toString()))
                .isPresent();
    }

    /** An earlier attempt may have made the copy, and a source that stays as an older version can be claimed again. */
    private static PreconditionFailedException givenUp(StoredRange source) {
        return new PreconditionFailedException(
                "the move of " + ManifestCommitter.name(source.register()) + " was given up");
    }

    /** The usual advice for a full bucket is to delete older versions. Whoever restores one must keep them. */
    private static ForbiddenException explained(ForbiddenException refused, String bucket, String key, Piece source) {
        boolean restores = source.version().isPresent()
                && source.bucket().equals(bucket)
                && source.key().equals(key);
        return restores && refused.isQuotaExceeded()
                ? ForbiddenException.quotaExceeded(
                        "the quota of bucket '" + bucket + "' has no room for the restored copy, which counts as one"
                                + " more version. Have an operator raise the quota, or restore into another bucket."
                                + " Keep the versions, because the restore needs them",
                        refused)
                : refused;
    }

    /** Gathers the bytes of the first pieces as long as they fit into a manifest. Only a larger file needs an upload. */
    private CompletableFuture<FileInfo> joinAll(
            String bucket, String key, List<Piece> pieces, PutOptions options, CallContext call) {
        Sources sources = new Sources(pieces, options);
        // The record of the bucket tells how much fits.
        return buckets.require(bucket, call.left())
                .thenCompose(known -> put.encryption().forNew(bucket, known, options, target -> {
                    boolean readsItself = pieces.stream()
                            .anyMatch(piece ->
                                    piece.bucket().equals(bucket) && piece.key().equals(key));
                    PutTarget to = forCommit(
                            new PutTarget(known.registerOf(bucket, key), target.options(), call), readsItself);
                    call.deadline.suspend();
                    return sources.gather(bucket).thenCompose(tooLarge -> {
                        call.deadline.restart();
                        if (tooLarge.isEmpty()) {
                            return put.putInline(
                                    to, new Manifest.Inline(target.encrypt(sources.gathered.toByteArray())));
                        }
                        Function<Join, CompletableFuture<Manifest>> all =
                                join -> sources.addAll(recoding(join, target.keystream(), options), tooLarge.get());
                        return write(to, all, CommitGate.OPEN);
                    });
                }));
    }

    private static PutTarget forCommit(PutTarget to, boolean readsItself) {
        return readsItself
                ? to.with(to.condition().readingOwnFile(to.options().version().orElseThrow()))
                : to;
    }

    PieceReader reader() {
        return reader;
    }

    Recoding recoding(Join join, Optional<Keystream> target, PutOptions given) {
        return new Recoding(reader, join, target, given);
    }

    /** Finds the pieces of one join, one after the other. */
    private final class Sources {
        private final List<Piece> pieces;
        private final PutOptions options;
        private final ByteArrayOutputStream gathered = new ByteArrayOutputStream();
        /** All pieces of one file that name no version must be of the same one. */
        private final Map<RegisterKey, VersionId> seen = new HashMap<>();

        private int found;

        Sources(List<Piece> pieces, PutOptions options) {
            this.pieces = pieces;
            this.options = options;
        }

        /** Completes with the first piece that needs chunks, or empty if all are gathered. */
        CompletableFuture<Optional<StoredRange>> gather(String bucket) {
            if (found == pieces.size()) {
                return completedFuture(Optional.empty());
            }
            return next().thenCompose(source -> staysInline(bucket, gathered.size(), source, options)
                    ? reader.content(source, options)
                            .thenAccept(gathered::writeBytes)
                            .thenComposeAsync(added -> gather(bucket), node.loop()::execute)
                    : completedFuture(Optional.of(source)));
        }

        /** Adds what is gathered, the piece that did not fit, and those after it. */
        CompletableFuture<Manifest> addAll(Recoding join, StoredRange last) {
            return join.addLoose(gathered.toByteArray())
                    .thenCompose(added -> join.add(found, last))
                    .thenCompose(added -> node.loop()
                            .forEach(
                                    pieces.subList(found, pieces.size()),
                                    piece -> next().thenCompose(source -> join.add(found, source))))
                    .thenCompose(added -> join.join().finish());
        }

        private CompletableFuture<StoredRange> next() {
            Piece piece = pieces.get(found++);
            return find(piece, options.timeout()).thenCompose(source -> {
                VersionId wanted = piece.version().isPresent()
                        ? source.version()
                        : seen.computeIfAbsent(source.register(), unseen -> source.version());
                return wanted.equals(source.version())
                        ? completedFuture(source)
                        : failedFuture(new UnavailableException(ManifestCommitter.name(source.register())
                                + " was replaced during the join. Try again"));
            });
        }
    }

    /** A whole file in chunks is shared however small it is, because that moves no byte. */
    private boolean staysInline(String bucket, int bytesBefore, StoredRange source, PutOptions options) {
        return !source.isShared() && put.inline().fits(bucket, bytesBefore + source.length(), options);
    }

    private CompletableFuture<FileInfo> copy(
            String bucket, String key, StoredRange source, PutOptions given, QuotaCredit credit, CallContext call) {
        return saveClaim(source, given, call)
                .thenCompose(saved -> describe(bucket, key, source, given))
                .thenCompose(options -> Futures.start(() -> copyDescribed(bucket, key, source, options, credit, call)));
    }

    /**
     * A restore completes a move whose copy the backup has. In a bucket with versions, it can tell the source from one that a user has
     * brought back only by its claim, so the backup needs that before the copy.
     */
    private CompletableFuture<?> saveClaim(StoredRange source, PutOptions options, CallContext call) {
        RegisterKey file = source.register();
        return call.awaitsBackup()
                        && isMove(source, options)
                        && buckets.known(file.bucket()).keepsVersions()
                ? call.saveFirst(BucketNames.bucketOf(file.bucket()), file.key())
                : completedFuture(true);
    }

    private CompletableFuture<FileInfo> copyDescribed(
            String bucket, String key, StoredRange source, PutOptions options, QuotaCredit credit, CallContext call)
            throws InvalidRequestException {
        NameRules.checkDescription(options);
        return buckets.require(bucket, call.left()).thenCompose(target -> {
            RegisterKey register = target.registerOf(bucket, key);
            boolean keepsKey = source.isWhole() && PieceReader.needsDecryption(source, options);
            Notes ofKey = keepsKey ? source.manifest().notes() : options.storedBytes() ? options.notes() : Notes.NONE;
            // A copy onto itself brings back a version that the bucket has taken before.
            if (KeyProof.isOfClient(ofKey)
                    && !register.equals(source.register())
                    && BucketRules.of(target.settings()).blocksCustomerKeys()) {
                return failedFuture(new ForbiddenException("the copy '" + key
                        + "' would be encrypted with a key of an S3 client, and the" + " encryption setting of bucket '"
                        + bucket + "' blocks SSE-C. Copy it over S3 with that key"));
            }
            if (keepsKey) {
                Function<PutOptions, CompletableFuture<FileInfo>> asStored = shared -> copy(
                        register, source, shared, new FileEncryption.Write(shared, Optional.empty()), credit, call);
                return put.encryption().forCopy(bucket, source.manifest().notes(), target, options, asStored);
            }
            return put.encryption()
                    .forNew(bucket, target, options, anew -> copy(register, source, options, anew, credit, call));
        });
    }

    private CompletableFuture<FileInfo> copy(
            RegisterKey register,
            StoredRange source,
            PutOptions given,
            FileEncryption.Write target,
            QuotaCredit credit,
            CallContext call) {
        boolean keepsFile = isMove(source, given)
                && source.isWhole()
                && register.bucket().equals(source.register().bucket());
        VersionId file = keepsFile ? source.manifest().fileId(source.version()) : VersionId.NONE;
        PutTarget to = forCommit(
                new PutTarget(register, target.options(), call, credit).continuing(file),
                register.equals(source.register()));
        String bucket = BucketNames.bucketOf(register.bucket());
        if (source.manifest().content() instanceof Manifest.Inline inline
                && put.inline().keepsCopyInline(bucket, source.length(), to.options())
                && target.key().isEmpty()
                && !PieceReader.needsDecryption(source, given)) {
            return source.copyOf(inline).thenCompose(content -> put.putInline(to, content));
        }
        return staysInline(bucket, 0, source, to.options())
                ? reader.content(source, given)
                        .thenCompose(bytes -> put.putInline(to, new Manifest.Inline(target.encrypt(bytes))))
                : write(to, join -> recoding(join, target.keystream(), given).copy(source), CommitGate.OPEN);
    }

    /** The copy of a whole file takes over its description, with those grants that count for the original. */
    private CompletableFuture<PutOptions> describe(String bucket, String key, StoredRange source, PutOptions given) {
        boolean hasNotes = !given.notes().equals(Notes.NONE);
        if (!source.isWhole()
                || (hasNotes
                        && (!given.inherits()
                                || ReservedKeys.isDraft(source.register().key())))) {
            return completedFuture(given);
        }
        PutOptions options = hasNotes
                ? withNotesOfS3(source.manifest(), given)
                : inherit(source.manifest(), source.version(), given);
        if (!CopyAccess.hasGrants(options.notes())) {
            return completedFuture(options);
        }
        FileInfo original = source.manifest().info(source.register(), source.version(), false);
        return buckets.describe(original.bucket(), given.timeout())
                .thenCombine(
                        buckets.describe(bucket, given.timeout()),
                        (from, to) -> CopyGrants.between(
                                from.name(),
                                from.settings(),
                                to.name(),
                                to.settings(),
                                original.key().equals(key)))
                .thenApply(grants ->
                        grants == CopyGrants.ALL && !given.mayPublish() && !isPlainMove(original, bucket, key, options)
                                ? CopyGrants.OF_USERS
                                : grants)
                .thenApply(grants -> options.withNotes(grants.apply(options.notes())));
    }

    /** Whether the copy completes the move of its original, and changes nothing but the key. Any file system may have to make it. */
    private static boolean isPlainMove(FileInfo original, String bucket, String key, PutOptions copy) {
        return original.bucket().equals(bucket)
                && original.contentType().equals(copy.contentType())
                && original.metadata().equals(copy.metadata())
                && MoveClaim.in(original.notes())
                        .filter(claim -> claim.source().equals(original.version())
                                && key.endsWith(claim.targetKey())
                                && copy.version().equals(Optional.of(claim.id())))
                        .isPresent();
    }

    private static PutOptions withNotesOfS3(Manifest source, PutOptions given) {
        Map<String, String> pairs = new HashMap<>(given.notes().pairs());
        pairs.putAll(Maps.filterKeys(source.notes().pairs(), S3Notes::isOfS3));
        return given.withNotes(
                new Notes(given.notes().tag(), pairs, given.notes().hold()));
    }

    private static PutOptions inherit(Manifest source, VersionId version, PutOptions given) {
        PutOptions typed = given.contentType().equals(FileInfo.DEFAULT_CONTENT_TYPE)
                ? given.withContentType(source.contentType())
                : given;
        Notes notes = MoveClaim.forCopyOf(version, source.notes()).withHold(Hold.NONE);
        // Under the id of its source, the copy would be claimed too, and no policy has judged that move.
        boolean hasSameId = given.version().equals(Optional.of(version));
        return typed.withMetadata(given.metadata().isEmpty() ? source.metadata() : Map.of())
                .withNotes(hasSameId ? notes.without(MoveNote.NAME) : notes);
    }

    /** Writes the file that a join builds. */
    CompletableFuture<FileInfo> write(
            PutTarget to, Function<Join, CompletableFuture<Manifest>> build, CommitGate gate) {
        Function<Upload, CompletableFuture<Manifest>> join = upload -> build.apply(new Join(node, versions, upload));
        AsyncSemaphore joins = node.limits().budget().joins;
        return joins.inTurn(
                node.loop(),
                to.call().deadline.leftToWait(),
                () -> put.chunked().run(to, join, gate));
    }

    /** The first attempt may have found other versions of the sources than this one. */
    CompletableFuture<FileInfo> asStored(FileInfo file, CallContext call) {
        return buckets.registerOf(file.bucket(), file.key(), call.left())
                .thenCompose(register -> put.committer().answers().stored(register, file.version(), call))
                .thenApply(found -> found.map(
                                stored -> stored.withReceipt(file.receipt().orElse(null)))
                        .orElse(file))
                .exceptionally(unread -> file);
    }

    /** Reads the version that a piece names. */
    CompletableFuture<StoredRange> find(Piece piece, Duration timeout) {
        return buckets.read(piece.bucket(), Consistency.QUORUM, timeout, record -> {
            RegisterKey register = record.registerOf(piece.bucket(), piece.key());
            return versions.newest(register, timeout)
                    .thenCompose(value -> versions.find(register, value, piece.version()))
                    .thenCompose(found -> range(piece, register, found));
        });
    }

    private static CompletableFuture<StoredRange> range(
            Piece piece, RegisterKey register, Optional<StoredVersion> found) {
        String name = "the source " + ManifestCommitter.name(register);
        if (found.isEmpty()) {
            return failedFuture(new NotFoundException(
                    name + piece.version().map(id -> " has no version " + id).orElse(" does not exist")));
        }
        Manifest manifest = found.get().manifest();
        long rest = manifest.sizeBytes() - piece.offset();
        long length = piece.length() == Piece.TO_END ? Math.max(0, rest) : piece.length();
        return length <= rest
                ? completedFuture(
                        new StoredRange(register, found.get().id(), manifest, piece.offset(), piece.offset() + length))
                : failedFuture(new InvalidRequestException(name + " has " + manifest.sizeBytes()
                        + " bytes, too few for " + length + " bytes from offset " + piece.offset()));
    }
}
