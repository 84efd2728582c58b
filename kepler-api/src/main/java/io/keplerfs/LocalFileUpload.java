package io.keplerfs;

import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.FileKinds;
import io.keplerfs.text.S3Notes;
import io.keplerfs.work.SourceFile;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Sends one local file in the parts of its layout. Confined to the calling thread, which also tells the progress. */
final class LocalFileUpload {
    private final Path source;
    private final SourceFile file;
    private final PartLayout layout;
    private final PutOptions options;

    /** The last attempt of each part that was begun. */
    private final Map<Integer, FileRange> begun = new HashMap<>();

    private long presentBytes;
    private long toldBytes;

    LocalFileUpload(Path source, PutOptions options) throws IOException {
        this.source = source;
        this.file = SourceFile.of(source);
        this.layout = new PartLayout(file.before().size());
        this.options = options;
        if (!FileKinds.isFile(source, file.before())) {
            throw new FileSystemException(source.toString(), null, "only a regular file can be sent in parts");
        }
    }

    /** Goes on with the fitting upload that has the most parts, or begins one. */
    FileInfo resume(PartUploads uploads, String key) throws IOException {
        PutOptions typed = options.withContentTypeOf(key).withContentTypeOf(source.toString());
        PartUpload best = null;
        List<PartInfo> bestParts = List.of();
        // The uploads of the key itself come before those of longer keys.
        for (PartUploadInfo found : uploads.listPage(ListOptions.prefix(key)).uploads()) {
            if (found.key().equals(key) && (fits(found, typed) || fits(found, options))) {
                PartUpload upload = uploads.get(key, found.id());
                List<PartInfo> parts = upload.parts();
                if (parts.size() > bestParts.size() && areOfSource(parts)) {
                    best = upload;
                    bestParts = parts;
                }
            }
        }
        return send(best == null ? uploads.begin(key, Optional.of(layout), typed) : best, bestParts);
    }

    private boolean fits(PartUploadInfo upload, PutOptions wanted) {
        return upload.layout().equals(Optional.of(layout))
                && upload.contentType().equals(wanted.contentType())
                && upload.metadata().equals(wanted.metadata())
                && !inheritsNotesOfOtherContent(upload);
    }

    /** A sync notes the hash and the time of its file at the beginning. The parts that it has not sent may have changed since. */
    private boolean inheritsNotesOfOtherContent(PartUploadInfo upload) {
        return options.notes().equals(Notes.NONE) && hasNotesOfFolder(upload.notes());
    }

    private static boolean hasNotesOfFolder(Notes notes) {
        return notes.pairs().keySet().stream()
                .anyMatch(name -> !S3Notes.isOfS3(name) && !AttributeNotes.outlivesChange(name));
    }

    private boolean areOfSource(List<PartInfo> parts) throws IOException {
        for (PartInfo part : parts) {
            try (FileRange local = new FileRange(source, layout, part.number())) {
                if (!part.tag().startsWith(local.sha256())) {
                    return false;
                }
            }
        }
        return true;
    }

    /** @param present the parts that need not be sent */
    FileInfo send(PartUpload upload, List<PartInfo> present) throws IOException {
        PartSender sender = new PartSender(upload, "the file", PartSender.Time.SYSTEM, this::tellProgress);
        present.forEach(sender::note);
        presentBytes = sender.storedBytes();
        try {
            sendMissing(sender);
            file.requireUnchanged();
            return sender.complete(options);
        } catch (IOException | RuntimeException failure) {
            sender.stop();
            if (!RepeatedWrite.mayPass(failure)) {
                abort(upload, failure);
            }
            throw failure;
        }
    }

    private void sendMissing(PartSender sender) throws IOException {
        // The notes are those of the whole file. A part keeps its hash as its tag, by which an upload is resumed.
        PutOptions silent = options.withProgress(ProgressListener.NONE).withNotes(Notes.NONE);
        try {
            for (int part = 1; part <= layout.parts(); part++) {
                int number = part;
                if (!sender.has(number)) {
                    sender.putAhead(new PartSender.Part(number, () -> open(number), silent));
                }
            }
            sender.awaitAll();
        } catch (KeplerException failure) {
            throw RepeatedWrite.mayPass(failure) ? stopped(sender.storedParts(), failure) : failure;
        }
        tellProgress();
    }

    private FileRange open(int part) throws IOException {
        FileRange content = new FileRange(source, layout, part);
        begun.put(part, content);
        return content;
    }

    private UnavailableException stopped(int storedParts, KeplerException cause) {
        String again =
                hasNotesOfFolder(options.notes()) ? "The same transfer" : "'kepler put --resume' or PartUploads.resume";
        return new UnavailableException(
                "the upload of " + source + " has stopped after " + storedParts + " of " + layout.parts()
                        + " parts. " + again + " goes on from there. The reason: "
                        + cause.getMessage(),
                cause);
    }

    /** Progress never falls, even if a part is sent again. */
    private void tellProgress() {
        long bytes = presentBytes
                + begun.values().stream().mapToLong(FileRange::readBytes).sum();
        if (bytes > toldBytes) {
            toldBytes = bytes;
            options.progress().onProgress(bytes, layout.sizeBytes());
        }
    }

    private static void abort(PartUpload upload, Exception reason) {
        try {
            upload.abort();
        } catch (KeplerException leftToExpiry) {
            reason.addSuppressed(leftToExpiry);
        }
    }
}
