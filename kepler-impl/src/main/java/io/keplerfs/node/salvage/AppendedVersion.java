package io.keplerfs.node.salvage;

import com.google.common.collect.Lists;
import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.PartInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.base.rules.AppendInheritance;
import io.keplerfs.files.lookup.SalvagedVersion;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/**
 * Restores a version of a log by appending its new bytes. A put of each version would store all older lines again.
 *
 * @param before the version before it, which this run has written. One that was in the cluster already may lack chunks
 */
record AppendedVersion(SalvagedVersion before, SalvagedVersion version) {

    /**
     * Empty if the caller must write the whole version. That is safe also after an append in doubt, because id and condition are the same.
     *
     * @param present what the cluster has made of the version before
     * @param options those of a put of the whole version
     */
    Optional<FileInfo> append(Bucket bucket, FileInfo present, PutOptions options) throws IOException {
        if (!followsOn(present)) {
            return Optional.empty();
        }
        try (InputStream added = version.openFrom(present.sizeBytes())) {
            Optional<PutOptions> fitting = version.info().isEncrypted()
                    ? asPart(options)
                    : Optional.of(options)
                            .filter(plain -> plain.storedBytes() || AppendInheritance.changesNothing(present, plain));
            boolean losesParts = !version.info().isEncrypted()
                    && !(version.parts().isEmpty() && before.parts().isEmpty());
            return fitting.isPresent() && !losesParts && version.beginsWith(before)
                    ? Optional.of(bucket.append(present.key(), added, fitting.get()))
                    : Optional.empty();
        } catch (ForbiddenException | IndeterminateException notByAppend) {
            // A put needs fewer rights, and its id and condition settle an append in doubt.
            return Optional.empty();
        }
    }

    /** Empty unless the version has exactly one more part. */
    private Optional<PutOptions> asPart(PutOptions options) throws CorruptFileException {
        List<PartInfo> old = before.parts();
        List<PartInfo> all = version.parts();
        boolean addsOne = !old.isEmpty()
                && all.size() == old.size() + 1
                && all.get(old.size()).number() == old.get(old.size() - 1).number() + 1
                && withoutTimes(old).equals(withoutTimes(all.subList(0, old.size())));
        return addsOne && options.storedBytes() && options.notes().tag().isEmpty()
                ? Optional.of(options.withNotes(
                        options.notes().withTag(all.get(old.size()).tag())))
                : Optional.empty();
    }

    private static List<List<?>> withoutTimes(List<PartInfo> parts) {
        return Lists.transform(parts, part -> List.of(part.choice(), part.sizeBytes()));
    }

    /** How many of the first bytes the cluster has already, in an encrypted version that cannot be appended. */
    long storedBytesIn(FileInfo present) throws CorruptFileException {
        return version.info().isEncrypted() && followsOn(present) ? version.sharedBytes(before) : 0;
    }

    private boolean followsOn(FileInfo present) {
        return version.hasChunks()
                && present.version().equals(before.info().version())
                && before.info().isEncrypted() == version.info().isEncrypted();
    }
}
