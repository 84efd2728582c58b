package io.keplerfs.settings;

import io.keplerfs.text.HostText;
import io.keplerfs.text.Placeholders;
import io.keplerfs.text.Words;
import io.keplerfs.values.Disks;
import io.keplerfs.values.HttpAccess;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The rules that concern several settings at once. */
public record Combinations(Map<Setting<?>, Object> values) {
    /** Throws an IllegalArgumentException if two settings contradict each other. */
    public void check() {
        checkAccess();
        checkSeeds();
        checkInitialKey();
        checkDisks();
        checkRestoreFrom();
        if (Settings.NODE_TLS_CERT.find(values).isPresent() && !hasSecret()) {
            throw new IllegalArgumentException(
                    "NODE_TLS_CERT (nodeTls) is set, but nodes encrypt only with a cluster secret. "
                            + "Set one (CLUSTER_SECRET, clusterSecret)");
        }
        Duration wait = Settings.PROBE_TIMEOUT.get(values);
        Duration interval = Settings.PROBE_INTERVAL.get(values);
        if (wait.isNegative() || wait.isZero() || wait.compareTo(interval) >= 0) {
            throw new IllegalArgumentException("probeTimeout is " + wait
                    + ", it must be above zero and below probeInterval " + interval
                    + ", so that other nodes can probe in time");
        }
        int owners = Settings.MINIMUM_OWNERS.find(values).orElse(1);
        int copies = Settings.REPLICATION_FACTOR.get(values);
        if (owners > copies) {
            throw new IllegalArgumentException(
                    "minimumOwners is " + owners + ", it must not exceed the replicationFactor " + copies);
        }
    }

    /** Returns the seeds as {@code host:port}. One without a port has that of this node, or the default if this node takes any. */
    public List<String> seeds() {
        return Settings.SEEDS.get(values).stream()
                .map(seed -> HostText.hasPort(seed) ? seed : seed + ":" + portOfSeeds())
                .toList();
    }

    private int portOfSeeds() {
        int advertised = Settings.ADVERTISE_GOSSIP_PORT.get(values);
        int own = advertised == 0 ? Settings.GOSSIP_PORT.get(values) : advertised;
        return own == 0 ? Settings.GOSSIP_PORT.get(Map.of()) : own;
    }

    /** A second node on one machine would take itself for its seed, and found a cluster of its own. */
    private void checkSeeds() {
        List<String> seeds = Settings.SEEDS.get(values);
        String own = HostText.bracketed(Settings.ADVERTISE_HOST.get(values));
        if (seeds.size() == 1
                && List.of(own, "localhost", "127.0.0.1", "[::1]").contains(seeds.get(0))
                && portOfSeeds() != Settings.GOSSIP_PORT.get(Map.of())) {
            throw new IllegalArgumentException("SEEDS (seeds) names only this machine and no port, so it may mean this "
                    + "node or another one. Write " + seeds.get(0) + ":PORT with the gossip port of the first node");
        }
    }

    /** A node that has run before may have made the key already. It starts, warns, and creates no such key. */
    private void checkInitialKey() {
        Settings.KEY_SECRET
                .find(values)
                .filter(Placeholders::isUnexpandedSecret)
                .filter(secret ->
                        StoredLabel.in(Settings.DATA_DIRECTORY.get(values)).isEmpty())
                .ifPresent(secret -> Words.named("INITIAL_KEY_SECRET (initialKey)", () -> Placeholders.secret(secret)));
    }

    /** A node without data may share the configuration of the owners, and has no use for these settings. */
    private void checkDisks() {
        if (!Settings.OWNS_DATA.get(values)) {
            return;
        }
        boolean isTemporary = Settings.DISKS.get(values) == Disks.TEMPORARY;
        Optional<Boolean> autopilot = Settings.AUTOPILOT.find(values);
        if (autopilot.orElse(false) && !values.containsKey(Settings.DISKS)) {
            throw new IllegalArgumentException(
                    "AUTOPILOT (autopilot) is true, but does not say whether the data directory outlives its instance. "
                            + "Replace it with DISKS (disks), which is lasting or temporary. See docs/operating/deploying.md");
        } else if (isTemporary && !autopilot.orElse(true)) {
            throw new IllegalArgumentException(
                    "DISKS (disks) is temporary, but AUTOPILOT (autopilot) is false, which means lasting disks. Remove one of them");
        } else if (isTemporary && Settings.BACKUP.find(values).isEmpty()) {
            throw new IllegalArgumentException(
                    "DISKS (disks) is temporary, so a stop of all instances loses all files. Set BACKUP (backup) to a target, as docs/operating/backup.md shows, "
                            + "or accept that loss by setting BACKUP (backup) to none");
        }
    }

    private void checkRestoreFrom() {
        Optional<String> source = Settings.RESTORE_FROM.find(values);
        if (source.isPresent() && source.equals(Settings.BACKUP.find(values))) {
            throw new IllegalArgumentException(
                    "BACKUP (backup) and RESTORE_FROM (restoreFrom) both name '" + source.get()
                            + "'. A cluster restores its own backup without the second setting. For a copy of another cluster, set the first to none or to another target");
        }
    }

    private boolean hasSecret() {
        return !Settings.CLUSTER_SECRETS.get(values).isEmpty();
    }

    private void checkAccess() {
        Optional<HttpAccess.Auth> auth = Settings.HTTP_ACCESS.get(values).auth();
        String host = Settings.BIND_HOST.get(values);
        boolean mustBeClosed = !HostText.isLoopback(host) && !Settings.INSECURE_NETWORK.get(values);
        if (mustBeClosed && !hasSecret()) {
            throw new IllegalArgumentException("bindHost '" + host
                    + "' is not loopback and there is no cluster secret, so anyone in the network could read and delete "
                    + "files. Set a secret (CLUSTER_SECRET, clusterSecret) or allow it (INSECURE_NETWORK=true, "
                    + "allowInsecureNetwork)");
        } else if (mustBeClosed && auth.equals(Optional.of(HttpAccess.Auth.OPEN))) {
            throw new IllegalArgumentException("bindHost '" + host
                    + "' is not loopback and HTTP_AUTH is open, so anyone in the network could read and delete "
                    + "files. Set HTTP_AUTH=keys or allow it (INSECURE_NETWORK=true, allowInsecureNetwork)");
        } else if (!hasSecret() && auth.equals(Optional.of(HttpAccess.Auth.KEYS))) {
            throw new IllegalArgumentException(
                    "HTTP_AUTH is keys, but there is no cluster secret, from which the first key is derived. "
                            + "Set one (CLUSTER_SECRET, clusterSecret)");
        }
    }
}
