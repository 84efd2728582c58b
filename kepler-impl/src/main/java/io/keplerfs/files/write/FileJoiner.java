package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Consistency;
import io.keplerfs.CopyAccess;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.encryption.Keystream;
import io.keplerfs.base.rules.CopyGrants;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.WriteFateResult.Fate;
import io.keplerfs.files.content.FileEncryption;
import io.keplerfs.files.content.PartLists;
import io.keplerfs.files.content.Upload;
import io.keplerfs.files.context.AsyncSemaphore;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.files.write.ChunkedPut.CommitGate;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Copies files, and joins pieces of them. Thread-safe. */
public final class FileJoiner {
    /** Each join holds up to a few megabytes of ids and hints. */
    private static final int MOST_RUNNING = 16;

    private final NodeContext node;
    private final CurrentVersionReader versions;
    private final BucketCatalog buckets;
    private final FileWriter writer;
    private final PieceReader reader;
    private final AsyncSemaphore turns =
            new AsyncSemaphore(MOST_RUNNING, "this node joins " + MOST_RUNNING + " files already");

    public FileJoiner(
            NodeContext node,
            CurrentVersionReader versions,
            BucketCatalog buckets,
            FileWriter writer,
            PartLists partLists) {
        this.node = node;
        this.versions = versions;
        this.buckets = buckets;
        this.writer = writer;
        this.reader = new PieceReader(node, versions, partLists, writer.encryption());
    }

    public static void refuseFast(PutOptions options) throws InvalidRequestException {
        if (options.durability() == Durability.FAST) {
            throw new InvalidRequestException(
                    "copies and uploads in parts need other nodes, so they cannot be fast. Use durability quorum or all");
        }
    }

    /** @param options with a version id */
    public CompletableFuture<FileInfo> join(
            String bucket, String key, List<Piece> pieces, PutOptions options, Patience patience) {
        if (options.notesAtEnd().isPresent()) {
            return writer.chunkedPut()
                    .withLastNotesOnWorker(options)
                    .thenCompose(noted -> join(bucket, key, pieces, noted, patience));
        }
        CompletableFuture<FileInfo> written = pieces.size() == 1
                ? find(pieces.get(0), options.timeout())
                        .thenCompose(source -> describe(bucket, key, source, options)
                                .thenCompose(described -> copy(bucket, key, source, described, patience)))
                        .exceptionallyCompose(Futures.recover(
                                ForbiddenException.class,
                                refused -> failedFuture(explained(refused, bucket, key, pieces.get(0)))))
                : joinAll(bucket, key, pieces, options, patience);
        return !options.isRetry()
                ? written
                : written.thenCompose(file -> asStored(file, options.timeout()))
                        .exceptionallyCompose(Futures.recover(
                                NotFoundException.class, gone -> earlierAttempt(bucket, key, options, gone)));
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
            String bucket, String key, List<Piece> pieces, PutOptions options, Patience patience) {
        Sources sources = new Sources(pieces, options);
        // The record of the bucket tells how much fits.
        return buckets.require(bucket, options.timeout())
                .thenCompose(known -> writer.encryption()
                        .forNew(
                                bucket,
                                known,
                                options,
                                target -> sources.gather(bucket)
                                        .thenCompose(tooLarge -> tooLarge.isEmpty()
                                                ? putInline(
                                                        bucket,
                                                        key,
                                                        new Manifest.Inline(
                                                                target.encrypt(sources.gathered.toByteArray())),
                                                        target.options(),
                                                        patience)
                                                : write(
                                                        bucket,
                                                        key,
                                                        target.options(),
                                                        join -> sources.addAll(
                                                                recoding(join, target.keystream(), options),
                                                                tooLarge.get()),
                                                        writer.checkingKey(bucket, target.options(), CommitGate.OPEN),
                                                        patience))));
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
        return !source.isShared() && writer.inline().fits(bucket, bytesBefore + source.length(), options);
    }

    private CompletableFuture<FileInfo> putInline(
            String bucket, String key, Manifest.Inline content, PutOptions options, Patience patience) {
        return writer.putInline(bucket, key, content, options, options.version().orElseThrow(), patience);
    }

    private CompletableFuture<FileInfo> copy(
            String bucket, String key, StoredRange source, PutOptions options, Patience patience) {
        try {
            NameRules.checkDescription(options);
        } catch (InvalidRequestException tooLong) {
            return failedFuture(tooLong);
        }
        return buckets.require(bucket, options.timeout()).thenCompose(target -> {
            if (source.isWhole() && PieceReader.needsDecryption(source, options)) {
                return writer.encryption()
                        .forCopy(
                                bucket,
                                source.manifest().notes(),
                                target,
                                options,
                                shared -> copy(
                                        bucket,
                                        key,
                                        source,
                                        shared,
                                        new FileEncryption.Write(shared, Optional.empty()),
                                        patience));
            }
            return writer.encryption()
                    .forNew(bucket, target, options, anew -> copy(bucket, key, source, options, anew, patience));
        });
    }

    private CompletableFuture<FileInfo> copy(
            String bucket,
            String key,
            StoredRange source,
            PutOptions given,
            FileEncryption.Write target,
            Patience patience) {
        PutOptions options = target.options();
        if (source.manifest().content() instanceof Manifest.Inline inline
                && target.key().isEmpty()
                && !PieceReader.needsDecryption(source, given)) {
            return source.copyOf(inline).thenCompose(content -> putInline(bucket, key, content, options, patience));
        }
        return staysInline(bucket, 0, source, options)
                ? reader.content(source, given)
                        .thenCompose(bytes ->
                                putInline(bucket, key, new Manifest.Inline(target.encrypt(bytes)), options, patience))
                : write(
                        bucket,
                        key,
                        options,
                        join -> recoding(join, target.keystream(), given).copy(source),
                        writer.checkingKey(bucket, options, CommitGate.OPEN),
                        patience);
    }

    /** The copy of a whole file takes over its description, with those grants that count for the original. */
    private CompletableFuture<PutOptions> describe(String bucket, String key, StoredRange source, PutOptions given) {
        if (!source.isWhole() || !given.notes().equals(Notes.NONE)) {
            return completedFuture(given);
        }
        PutOptions options = inherit(source.manifest(), given);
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
                .thenApply(grants -> options.withNotes(grants.apply(options.notes())));
    }

    private static PutOptions inherit(Manifest source, PutOptions given) {
        PutOptions typed = given.contentType().equals(FileInfo.DEFAULT_CONTENT_TYPE)
                ? given.withContentType(source.contentType())
                : given;
        return typed.withMetadata(given.metadata().isEmpty() ? source.metadata() : Map.of())
                .withNotes(source.notes().withHold(Hold.NONE));
    }

    /** Writes the file that a join builds. */
    CompletableFuture<FileInfo> write(
            String bucket,
            String key,
            PutOptions options,
            Function<Join, CompletableFuture<Manifest>> build,
            CommitGate gate,
            Patience patience) {

        BiFunction<RegisterKey, Upload, CompletableFuture<Manifest>> join =
                (register, upload) -> build.apply(new Join(node, versions, upload));
        return turns.inTurn(
                node.loop(),
                options.timeout(),
                () -> writer.chunkedPut().run(bucket, key, options, join, gate, patience));
    }

    /** The first attempt may have found other versions of the sources than this one. */
    private CompletableFuture<FileInfo> asStored(FileInfo file, Duration timeout) {
        return find(Piece.of(file), timeout)
                .thenApply(stored -> stored.manifest()
                        .info(stored.register(), file.version(), file.versioned())
                        .withReceipt(file.receipt().orElse(null)))
                .exceptionally(replaced -> file);
    }

    /** The source of a repeated join is gone. The first attempt may have found it, and may even have replaced it. */
    private CompletableFuture<FileInfo> earlierAttempt(
            String bucket, String key, PutOptions options, NotFoundException gone) {
        VersionId version = options.version().orElseThrow();
        IndeterminateException unknown = new IndeterminateException(
                gone.getMessage() + ", but an earlier attempt may have written version " + version
                        + ". Read the target to see what it holds",
                version);
        return buckets.registerOf(bucket, key, options.timeout())
                .thenCompose(register -> node.registers()
                        .resolve(register, version, BallotWindow.ANY, options.timeout())
                        .exceptionallyCompose(Futures.translate(UnavailableException.class, tooFew -> unknown))
                        .thenCompose(resolved -> versions.find(register, resolved.current(), Optional.of(version))
                                .thenCompose(found -> found.isPresent()
                                        ? completedFuture(found.get().info(register))
                                        : failedFuture(resolved.fate() == Fate.NEVER ? gone : unknown))));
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
