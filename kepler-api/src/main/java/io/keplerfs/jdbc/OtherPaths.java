package io.keplerfs.jdbc;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.UploadPath;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The further paths of a bucket that have a {@link SweepState}. A state stays fresh for as long as any application sweeps its path.
 *
 * @param former the paths that nobody sweeps any more, as after a change of the folder
 */
record OtherPaths(SweepSettings settings, List<UploadPath> swept, List<UploadPath> former) {
    static OtherPaths none(SweepSettings settings) {
        return new OtherPaths(settings, List.of(), List.of());
    }

    static OtherPaths load(SweepSettings settings, Instant now) throws KeplerException {
        List<UploadPath> swept = new ArrayList<>();
        List<UploadPath> former = new ArrayList<>();
        for (FileInfo file : StoredKeys.list(trashOf(settings), UploadPath.STATES)) {
            UploadPath other = new UploadPath(
                    settings.path().bucket(), file.notes().pairs().getOrDefault("prefix", ""));
            if (other.equals(settings.path()) || !file.key().equals(other.stateKey())) {
                continue;
            }
            if (SweepState.isAlive(file, now)) {
                swept.add(other);
            } else if (SweptPath.find(settings.cluster(), other.bucket(), other.prefix())
                    .isEmpty()) {
                former.add(other);
            }
        }
        return new OtherPaths(settings, swept, former);
    }

    private static Bucket trashOf(SweepSettings settings) {
        return settings.cluster().bucket(settings.path().trash());
    }

    /** Says why a sweep must remove nothing, if another application sweeps a wider or narrower path. */
    Optional<String> describeOverlap() {
        return swept.stream()
                .filter(settings.path()::overlaps)
                .findFirst()
                .map(other -> settings.path().describeOverlap(other) + ". If no instance has the setting " + other
                        + " any more, delete the file " + stateOf(other)
                        + ", or wait for twice its time between sweeps");
    }

    /** Returns the former path of a key that no sweep covers any more. Does no I/O. */
    Optional<UploadPath> abandonedPathOf(String key) {
        return former.stream()
                .filter(other -> other.covers(key) && !isSwept(key))
                .findFirst();
    }

    private boolean isSwept(String key) {
        return settings.path().covers(key) || swept.stream().anyMatch(other -> other.covers(key));
    }

    /** Returns a former path whose files in the trash neither come back nor expire. */
    Optional<UploadPath> abandonedInTrash() throws KeplerException {
        for (UploadPath other : former) {
            if (!isSwept(other.prefix())
                    && UploadTrash.hasFile(
                            trashOf(settings),
                            other.prefix(),
                            key -> abandonedPathOf(key).isPresent())) {
                return Optional.of(other);
            }
        }
        return Optional.empty();
    }

    String describeAbandoned(UploadPath other) {
        return "nobody sweeps the former path " + other
                + " any more, so its files neither go with their rows, nor come back from the trash."
                + " Give it a sweeper again, in Spring with kepler.uploads.NAME.path and keys. To leave its files as they are, delete the file "
                + stateOf(other);
    }

    private static String stateOf(UploadPath other) {
        return other.trash() + "/" + other.stateKey();
    }
}
