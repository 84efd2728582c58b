package io.keplerfs.backup.site;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.values.Target;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * What a mirror needs to know of the node that runs it.
 *
 * @param start a random number for this start of the node
 * @param forcedEpoch tells the last view that an operator has forced, 0 for none. It does not block
 * @param keys unwrap the data keys, from which the MACs of copies are derived
 * @param backup empty unless the settings of the node name a backup
 */
public record SourceNode(long start, LongSupplier forcedEpoch, WrappingKeys keys, Optional<BackupOwner> backup) {
    public SourceNode(long start, LongSupplier forcedEpoch, WrappingKeys keys) {
        this(start, forcedEpoch, keys, Optional.empty());
    }

    public Optional<BackupOwner> ownerOf(Target target) {
        return backup.filter(owner -> owner.target().equals(target.name()));
    }

    /** For a node without encryption keys. */
    public SourceNode(long start, LongSupplier forcedEpoch) {
        this(start, forcedEpoch, new WrappingKeys(Optional.empty(), new SplittableRandom(start)));
    }

    /**
     * What the mirrors to the target of the setting {@code backup} need besides.
     *
     * @param target its name
     * @param tags prove to a later, empty cluster that a claim is its own. It does not block
     * @param refusal says that another cluster owns the backup. It does not block
     * @param keepsCatalog whether this node has brought the catalog up to date since its start. It does not block
     */
    public record BackupOwner(
            String target,
            Supplier<List<String>> tags,
            Supplier<Optional<String>> refusal,
            BooleanSupplier keepsCatalog,
            KeptCopies kept) {
        /** Reads the keys that a restore could not bring back. Their copies are all that is left of these files. */
        public interface KeptCopies {
            Set<String> of(KeplerCluster cluster, String bucket) throws KeplerException;
        }
    }
}
