package io.keplerfs.files.format;

import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.Notes;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.Optional;

/**
 * One version of a file, or the marker of a delete.
 *
 * @param id the write that made it. Later changes of its register leave it alone
 * @param versioned whether it was written while its bucket kept versions. If not, the next such write replaces it
 * @param ordinal see {@link Ordinals}
 */
public record StoredVersion(VersionId id, boolean versioned, Manifest manifest, long ordinal) implements History.Item {
    public StoredVersion(VersionId id, boolean versioned, Manifest manifest) {
        this(id, versioned, manifest, Ordinals.NONE);
    }

    /** The newest version or marker in a register. Empty for a tombstone. */
    public static Optional<StoredVersion> newest(RegisterValue value) {
        return value.absent() ? Optional.empty() : Optional.of(HistoryFormat.newest(value));
    }

    /** The version that readers get. Empty if the file does not exist. */
    public static Optional<StoredVersion> current(RegisterValue value) {
        return newest(value).filter(version -> !version.isMarker());
    }

    /** As {@link #current}, without its content. Reads only the summary. */
    public static Optional<StoredVersion> listed(RegisterValue value) {
        return value.absent()
                ? Optional.empty()
                : Optional.of(HistoryFormat.listed(value).newest()).filter(version -> !version.isMarker());
    }

    /** The id of the newest version, which differs from that of the value after a change of notes. For a tombstone, its own. */
    public static VersionId idOf(RegisterValue value) {
        return value.absent()
                ? value.id()
                : HistoryFormat.listed(value).newest().id();
    }

    /** Whether a caller means this version. {@link VersionId#NONE} names the one that is not versioned. */
    public boolean isNamed(VersionId name) {
        return name.equals(VersionId.NONE) ? !versioned : name.equals(id);
    }

    public boolean isMarker() {
        return manifest.content() instanceof Manifest.Marker;
    }

    /** The same version for a caller that keeps it. It holds no other version in memory. */
    public StoredVersion detached() {
        if (!manifest.tail().isEmpty()) {
            return withManifest(manifest.withTail(manifest.tail().detached()));
        }
        return manifest.content() instanceof Manifest.Inline inline
                ? withManifest(manifest.withContent(inline.detached()))
                : this;
    }

    public StoredVersion withNotes(Notes notes) {
        return withManifest(manifest.withNotes(notes));
    }

    StoredVersion withManifest(Manifest other) {
        return new StoredVersion(id, versioned, other, ordinal);
    }

    StoredVersion withOrdinal(long other) {
        return new StoredVersion(id, versioned, manifest, other);
    }

    @Override
    public long lowestOrdinal() {
        return ordinal;
    }

    public VersionId fileId() {
        return manifest.fileId(id);
    }

    public FileInfo info(RegisterKey key) {
        return manifest.info(key, id, versioned);
    }

    public FileVersion describe(RegisterKey key, boolean newest) {
        return new FileVersion(info(key), isMarker(), newest);
    }
}
