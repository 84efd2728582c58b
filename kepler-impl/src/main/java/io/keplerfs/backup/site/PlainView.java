package io.keplerfs.backup.site;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.Versions;
import io.keplerfs.base.encryption.SaltedTag;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Shows a file whose data key is unprotected as a plain file. A target that encrypts would otherwise store it as it is, and its disk
 * would reveal the content.
 */
public record PlainView(FileSnapshot content) implements FileSnapshot {
    /** The current version of a file, as the mirror sends it to this site. */
    public static Optional<FileSnapshot> findFor(Site site, Bucket source, String key) throws IOException {
        Optional<FileSnapshot> stored = StoredContent.find(source, key);
        if (stored.isEmpty()
                || !WrappedKey.isUnprotectedIn(stored.get().info().notes())
                || !site.encryptsPlainFiles()) {
            return stored;
        }
        try {
            FileSnapshot content = source.snapshot(key, GetOptions.defaults());
            return WrappedKey.isUnprotectedIn(content.info().notes())
                    ? Optional.of(new PlainView(content))
                    : findFor(site, source, key);
        } catch (NotFoundException deletedMeanwhile) {
            return Optional.empty();
        } catch (ForbiddenException noDataKey) {
            // A writer of stored bytes can give the note any text.
            return stored;
        }
    }

    /** One version of a file, as the mirror sends it to this site. */
    public static FileSnapshot ofVersion(Site site, Bucket source, FileInfo version) throws IOException {
        Versions versions = source.versions();
        if (WrappedKey.isUnprotectedIn(version.notes()) && site.encryptsPlainFiles()) {
            try {
                FileSnapshot content = versions.snapshot(version.key(), version.version(), GetOptions.defaults());
                if (WrappedKey.isUnprotectedIn(content.info().notes())) {
                    return new PlainView(content);
                }
            } catch (ForbiddenException noDataKey) {
                // A writer of stored bytes can give the note any text.
            }
        }
        return versions.snapshot(
                version.key(), version.version(), GetOptions.defaults().withStoredBytes());
    }

    /** Describes the version that is behind a result of {@link #findFor}. */
    public static FileInfo storedInfo(FileSnapshot file) {
        return file instanceof PlainView view ? view.content.info() : file.info();
    }

    @Override
    public FileInfo info() {
        Notes notes = content.info().notes();
        for (String name : S3Notes.OF_STORED_BYTES) {
            notes = notes.without(name);
        }
        return content.info().withNotes(notes);
    }

    @Override
    public InputStream stream(long offset, long length) {
        return content.stream(offset, length);
    }

    @Override
    public CompletableFuture<byte[]> readAsync(long offset, int length) {
        return content.readAsync(offset, length);
    }

    @Override
    public List<PartInfo> parts() throws KeplerException {
        return withoutSalts(content.parts());
    }

    @Override
    public CompletableFuture<List<PartInfo>> partsAsync() {
        return content.partsAsync().thenApply(PlainView::withoutSalts);
    }

    private static List<PartInfo> withoutSalts(List<PartInfo> parts) {
        return parts.stream()
                .map(part -> new PartInfo(
                        part.number(),
                        part.sizeBytes(),
                        SaltedTag.parse(part.tag()).name(),
                        part.receipt(),
                        part.modifiedAt()))
                .toList();
    }
}
