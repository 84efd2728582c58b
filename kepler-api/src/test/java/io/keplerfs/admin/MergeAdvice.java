package io.keplerfs.admin;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NodeHealth;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/** Reads the command for a merge from the health of a node, as an operator does. */
public final class MergeAdvice {
    private static final Pattern COMMAND = Pattern.compile(": kepler merge ([0-9a-f-]{36})");

    private MergeAdvice() {}

    /** The cluster that the first such command names. */
    public static Optional<UUID> in(NodeHealth health) {
        return COMMAND.matcher(health.reason()).results().findFirst().map(found -> UUID.fromString(found.group(1)));
    }

    /** Runs the command if the node advises it, and returns whether it does. */
    public static boolean follow(KeplerCluster cluster) throws KeplerException {
        Optional<UUID> other = in(cluster.status().health());
        if (other.isPresent()) {
            cluster.admin().views().merge(other.get());
        }
        return other.isPresent();
    }
}
