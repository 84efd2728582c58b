package io.keplerfs.node;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Store;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Stored record of the cluster secrets of a node. The later of two changes counts, in the configuration or at run time.
 *
 * <pre>
 * setting "cluster-keys"   list of text added | list of text configured | text primary | list of text removed
 * setting "cluster-keys-checked"   no bytes. Present once a release that reads each secret in one way has stored the record
 * </pre>
 *
 * @param added secrets that were added at run time and are not configured
 * @param configured fingerprints of the configured secrets at the last start, in their order
 * @param primary fingerprint of the secret that was chosen at run time, or empty for the first configured one
 * @param removed fingerprints of configured secrets that were removed at run time
 */
record ClusterSecretsRecord(List<String> added, List<String> configured, String primary, List<String> removed) {
    private static final String SETTING = "cluster-keys";
    private static final String CHECKED = "cluster-keys-checked";
    private static final ClusterSecretsRecord EMPTY = new ClusterSecretsRecord(List.of(), List.of(), "", List.of());

    ClusterSecretsRecord {
        added = List.copyOf(added);
        configured = List.copyOf(configured);
        removed = List.copyOf(removed);
    }

    static ClusterSecretsRecord read(Store.Snapshot tables) {
        return tables.setting(SETTING).map(ClusterSecretsRecord::decode).orElse(EMPTY);
    }

    void write(Store.Transaction tables) {
        WireWriter out = new WireWriter();
        out.list(added, WireWriter::text).list(configured, WireWriter::text);
        out.text(primary).list(removed, WireWriter::text);
        tables.putSetting(SETTING, out.toBytes());
        tables.putSetting(CHECKED, new byte[0]);
    }

    /**
     * Returns the fingerprint of the secret in use, if a release up to 0.1.0-M8 has stored it. Those releases could take the same
     * setting for another secret: with its quotes, its comment or its byte order mark, or decoded without a UTF-8 locale.
     */
    static Optional<String> uncheckedInUse(Store.Snapshot tables) {
        return tables.setting(CHECKED).isPresent()
                ? Optional.empty()
                : read(tables).inUse();
    }

    private static ClusterSecretsRecord decode(byte[] bytes) {
        WireReader in = new WireReader(bytes);
        ClusterSecretsRecord record = new ClusterSecretsRecord(
                in.list(WireReader::text), in.list(WireReader::text), in.text(), in.list(WireReader::text));
        in.end();
        return record;
    }

    private Optional<String> inUse() {
        List<String> accepted = Stream.concat(
                        configured.stream(), added.stream().map(Keyring::fingerprint))
                .filter(fingerprint -> !removed.contains(fingerprint))
                .toList();
        return accepted.contains(primary)
                ? Optional.of(primary)
                : accepted.stream().findFirst();
    }

    /** The record after a start with these configured secrets. */
    ClusterSecretsRecord startedWith(List<String> secrets) {
        List<String> now = secrets.stream().map(Keyring::fingerprint).toList();
        boolean newFirst =
                !now.isEmpty() && (configured.isEmpty() || !configured.get(0).equals(now.get(0)));
        // An operator who starts with a secret that the node has never seen replaces all others, as after a leak.
        boolean replaced = newFirst && !configured.contains(now.get(0)) && !added.contains(secrets.get(0));
        return new ClusterSecretsRecord(
                added.stream()
                        .filter(secret -> !replaced && !secrets.contains(secret))
                        .toList(),
                now,
                newFirst && !wasAddedBeforePrimary(now.get(0)) ? "" : primary,
                removed.stream()
                        .filter(fingerprint -> now.contains(fingerprint) && configured.contains(fingerprint))
                        .toList());
    }

    /** Whether a configuration with this secret only catches up with an earlier change at run time. */
    private boolean wasAddedBeforePrimary(String fingerprint) {
        List<String> order = added.stream().map(Keyring::fingerprint).toList();
        return order.contains(fingerprint) && order.indexOf(fingerprint) < order.indexOf(primary);
    }

    /** All secrets this node accepts, by fingerprint, the primary first. */
    Map<String, String> known(List<String> secrets) {
        List<String> all = new ArrayList<>(secrets);
        all.addAll(added);
        Map<String, String> known = new LinkedHashMap<>();
        all.stream()
                .filter(secret -> Keyring.fingerprint(secret).equals(primary))
                .forEach(secret -> known.put(primary, secret));
        all.stream()
                .filter(secret -> !removed.contains(Keyring.fingerprint(secret)))
                .forEach(secret -> known.putIfAbsent(Keyring.fingerprint(secret), secret));
        return known;
    }

    ClusterSecretsRecord with(String secret) {
        String fingerprint = Keyring.fingerprint(secret);
        if (configured.contains(fingerprint)) {
            return new ClusterSecretsRecord(added, configured, primary, without(removed, fingerprint));
        }
        List<String> more = new ArrayList<>(added);
        more.add(secret);
        return new ClusterSecretsRecord(more, configured, primary, removed);
    }

    ClusterSecretsRecord using(String fingerprint) {
        return new ClusterSecretsRecord(added, configured, fingerprint, removed);
    }

    ClusterSecretsRecord without(String fingerprint) {
        List<String> allRemoved = new ArrayList<>(removed);
        if (configured.contains(fingerprint)) {
            allRemoved.add(fingerprint);
        }
        List<String> left = added.stream()
                .filter(secret -> !Keyring.fingerprint(secret).equals(fingerprint))
                .toList();
        return new ClusterSecretsRecord(left, configured, primary, allRemoved);
    }

    private static List<String> without(List<String> fingerprints, String one) {
        return fingerprints.stream().filter(other -> !other.equals(one)).toList();
    }

    /** Shows fingerprints and no secrets. */
    @Override
    public String toString() {
        return "ClusterSecretsRecord[" + added.size() + " added, configured " + configured + ", primary '" + primary
                + "', removed " + removed + "]";
    }
}
