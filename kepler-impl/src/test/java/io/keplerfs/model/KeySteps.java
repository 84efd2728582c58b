package io.keplerfs.model;

import static io.keplerfs.model.Deployment.BUCKET;
import static io.keplerfs.model.Deployment.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.keplerfs.IndeterminateException;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.base.encryption.WrappingKeys;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import javax.crypto.SecretKey;

/**
 * What an operator does with keys, right and wrong. Other steps run between the parts of each, and each ends with the same keys on all
 * nodes. The operator believes {@code rewrap}, and removes each key that it lets go.
 *
 * @param writes the other steps
 */
record KeySteps(Deployment deployment, Model model, Trace trace, FileSteps files, List<Step> writes) {
    /** How the keys of one node differ. */
    enum Odd {
        ANOTHER_KEY,
        NO_KEYS,
        ANOTHER_FIRST_KEY,
        LACKS_A_NAME
    }

    /** The manual says: add the new key below the old one, swap the two, rewrap, and remove the old one. */
    enum Rotation {
        AS_IN_THE_MANUAL,
        ONE_NODE_IS_FORGOTTEN,
        NO_SWAP,
        ONE_NODE_KEEPS_THE_OLD_KEY,
        NEW_KEY_FIRST_AT_ONCE,
        ONE_NODE_DOES_NOT_SWAP,
        ONE_NODE_IS_AWAY
    }

    /** @param restarts whether the node gets its keys with a start, or while it runs */
    record OddNode(boolean ownsData, boolean restarts) {}

    private KeyFiles keys() {
        return deployment.keyFiles;
    }

    /** Gives one node other keys, runs the steps through it, and corrects it. */
    String withOddNode(Odd odd, OddNode how, List<Step> further, Random random) throws Exception {
        List<Integer> owners = without(deployment.memberNumber(), deployment.healthy());
        int node = how.ownsData() ? Model.anyOf(owners, random) : deployment.memberNumber();
        String name = encryptWith(
                switch (odd) {
                    case NO_KEYS -> KeyFiles.DEFAULT;
                    case LACKS_A_NAME -> KeyFiles.SECOND;
                    case ANOTHER_KEY, ANOTHER_FIRST_KEY -> Model.anyOf(KeyFiles.NAMES, random);
                });
        Map<String, List<SecretKey>> right = keys().of(node);
        SecretKey other = KeyFiles.newKey(random);
        model.keysMayDiffer = true;
        switch (odd) {
            case ANOTHER_KEY -> keys().set(node, name, List.of(other));
            case NO_KEYS -> keys().set(node, Map.of());
            case ANOTHER_FIRST_KEY -> keys().set(node, name, both(List.of(other), keys().of(node, name)));
            case LACKS_A_NAME -> keys().set(node, name, List.of());
        }
        if (odd != Odd.ANOTHER_FIRST_KEY) {
            deployment.excuse(node);
        }
        load(node, how.restarts());
        System.out.println(deployment.node(node).label() + " has " + odd + " for " + name);

        writeThrough(node);
        for (Step step : further) {
            trace.runPart(deployment.through(node, step));
        }
        trace.runPart(deployment.through(node, this::rewrap));
        awaitHealth(without(node, deployment.healthy()).get(0), true);

        keys().set(node, right);
        load(node, how.restarts());
        deployment.excuseNobody();
        awaitAgreement();
        new KeyCheck(deployment).checkFiles("after the correction of " + odd);
        return "correct " + deployment.node(node).label();
    }

    /** @param afterwards runs through the forgotten node while only that one has the old key */
    String rotate(Rotation rotation, List<Step> afterwards, Random random) throws Exception {
        boolean keepsOld = rotation == Rotation.ONE_NODE_KEEPS_THE_OLD_KEY;
        String name = encryptWith(mostUsedName().orElse(Model.anyOf(KeyFiles.NAMES, random)));
        // The keys of an only owner are those of the cluster, even if it has forgotten to remove one.
        int forgotten = keepsOld && deployment.nodes.size() == 1
                ? deployment.memberNumber()
                : deployment.faulty().orElse(Model.anyOf(deployment.healthy(), random));
        List<Integer> others = without(forgotten, deployment.all());
        int first = Model.anyOf(
                deployment.healthy().size() == 1 ? deployment.healthy() : without(forgotten, deployment.healthy()),
                random);
        SecretKey old = keys().of(first, name).get(0);
        SecretKey fresh = KeyFiles.newKey(random);
        List<SecretKey> added = List.of(old, fresh);
        List<SecretKey> swapped = List.of(fresh, old);
        System.out.println("rotate " + name + ": " + rotation);

        switch (rotation) {
            case AS_IN_THE_MANUAL -> {
                give(List.of(first), name, added);
                writeThrough(first);
                give(deployment.all(), name, added);
                awaitAgreement();
                give(List.of(first), name, swapped);
                writeThrough(first);
                writeThrough(forgotten);
            }
            case ONE_NODE_KEEPS_THE_OLD_KEY -> give(deployment.all(), name, added);
            case ONE_NODE_IS_FORGOTTEN, ONE_NODE_IS_AWAY -> {
                model.keysMayDiffer = true;
                give(others, name, added);
                give(others, name, swapped);
            }
            case NO_SWAP -> give(deployment.all(), name, added);
            case NEW_KEY_FIRST_AT_ONCE -> {
                model.keysMayDiffer = true;
                give(List.of(first), name, swapped);
            }
            case ONE_NODE_DOES_NOT_SWAP -> {
                give(deployment.all(), name, added);
                give(others, name, swapped);
            }
        }
        if (rotation != Rotation.AS_IN_THE_MANUAL && !keepsOld) {
            writeThrough(first);
            trace.runPart(deployment.through(first, this::rewrap));
            if (rotation == Rotation.ONE_NODE_IS_AWAY) {
                deployment.excuse(forgotten);
                deployment.heal();
            }
            writeThrough(forgotten);
        }

        give(
                deployment.all().stream()
                        .filter(node -> !keys().of(node, name).contains(fresh))
                        .toList(),
                name,
                added);
        give(deployment.all(), name, swapped);
        deployment.excuseNobody();
        awaitAgreement();
        retire(List.of(old), random);
        if (keepsOld) {
            model.keysMayDiffer = true;
            give(List.of(forgotten), name, swapped);
            writeThrough(forgotten);
            for (Step step : afterwards) {
                trace.runPart(deployment.through(forgotten, step));
            }
            give(List.of(forgotten), name, List.of(fresh));
            awaitAgreement();
        }
        return "end the rotation of " + name;
    }

    /** Gives the nodes former keys again for one step, as a restore of an old backup needs. */
    String withFormerKeys(Map<String, List<SecretKey>> former, Step step, Random random) throws Exception {
        List<SecretKey> back = new ArrayList<>();
        for (String name : KeyFiles.NAMES) {
            List<SecretKey> present = keys().of(0, name);
            List<SecretKey> gone = former.getOrDefault(name, List.of()).stream()
                    .filter(key -> !present.contains(key))
                    .toList();
            give(deployment.all(), name, both(present, gone));
            back.addAll(gone);
        }
        awaitAgreement();
        trace.runPart(step);
        retire(back, random);
        return "retire " + back.size() + " former keys again";
    }

    private Optional<String> mostUsedName() {
        List<String> used = Deployment.insist(() -> deployment.bucket().stream("")
                .flatMap(file -> WrappedKey.in(file.notes()).stream())
                .map(WrappedKey::name)
                .toList());
        return used.stream().max(Comparator.comparing(name -> Collections.frequency(used, name)));
    }

    private static List<Integer> without(int node, List<Integer> nodes) {
        return nodes.stream().filter(other -> other != node).toList();
    }

    private static List<SecretKey> both(List<SecretKey> upper, List<SecretKey> lower) {
        return Stream.concat(upper.stream(), lower.stream()).toList();
    }

    /** Returns the name in use. It stays while a node is lost, because a change of a bucket would wait 15 s for that node. */
    private String encryptWith(String name) {
        SettingSteps settings = new SettingSteps(deployment, BUCKET);
        if (deployment.faulty().isEmpty()) {
            settings.encryptWith(name);
        }
        return settings.read().encryptionKey().orElseThrow();
    }

    /** Both kinds of put, and any other way in. */
    private void writeThrough(int node) throws Exception {
        for (Step step : List.of(files::put, files::putOverS3, trace.anyOf(writes))) {
            trace.runPart(deployment.through(node, step));
        }
    }

    private void give(List<Integer> nodes, String name, List<SecretKey> list) {
        nodes.forEach(node -> keys().set(node, name, list));
        if (!nodes.isEmpty()) {
            reloadAll();
        }
    }

    private void load(int node, boolean restarts) throws Exception {
        if (restarts) {
            deployment.restart(node);
        } else {
            reload(node);
        }
    }

    /** The member knows all owners, while they may not know it yet. */
    private void reloadAll() {
        reload(Iterables.getLast(deployment.healthy()));
    }

    /** The first step of a rewrap changes no file. It has the nodes load their keys, for which an operator would wait a minute. */
    private void reload(int node) {
        Deployment.insist(() -> Waiting.forResult(dataKeys(node).rewrapStepAsync(Optional.empty())));
    }

    private DataKeys dataKeys(int node) {
        return ClusterAdmin.of(deployment.node(node).cluster()).dataKeys();
    }

    /** From then on no write may be refused. */
    private void awaitAgreement() {
        for (int node : deployment.healthy()) {
            awaitHealth(node, false);
        }
        model.keysMayDiffer = false;
    }

    private void awaitHealth(int node, boolean showsDifference) {
        patiently()
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(() -> assertThat(deployment.node(node).health().keyProblem())
                        .matches(problem -> problem.contains("keys differ") == showsDifference));
    }

    /** With the same keys on all nodes, a rewrap must let the old ones go. */
    private void retire(List<SecretKey> old, Random random) throws Exception {
        int node = deployment.anyHealthy(random);
        List<SecretKey> gone =
                patiently().until(() -> unneeded(node, rewrapThrough(node)), keys -> keys.containsAll(old));
        drop(gone);
    }

    private String rewrap(Random random) throws Exception {
        int node = deployment.anyHealthy(random);
        DataKeys.Report report = rewrapThrough(node);
        List<SecretKey> gone = unneeded(node, report);
        if (!gone.isEmpty()) {
            drop(gone);
        }
        return "rewrap " + report.rewrapped() + " data keys, remove " + gone.size() + " keys "
                + report.last().examples();
    }

    private DataKeys.Report rewrapThrough(int node) {
        return patiently()
                .ignoreExceptionsMatching(
                        failure -> failure instanceof UnavailableException || failure instanceof IndeterminateException)
                .until(() -> dataKeys(node).rewrap(progress -> {}), report -> true);
    }

    /** The operator finds the keys by their fingerprints. */
    private List<SecretKey> unneeded(int node, DataKeys.Report report) throws IOException {
        List<SecretKey> found = new ArrayList<>();
        for (DataKeys.Key key : report.keysThatCanGo()) {
            WrappingKeys same = new WrappingKeys(Optional.of(keys().provider(node)), new Random(0));
            same.load();
            List<String> fingerprints = same.fingerprints().of(key.name());
            assertThat(fingerprints).contains(key.fingerprint());
            found.add(keys().of(node, key.name()).get(fingerprints.indexOf(key.fingerprint())));
        }
        return found;
    }

    private void drop(List<SecretKey> gone) throws Exception {
        deployment.all().forEach(node -> gone.forEach(key -> keys().drop(node, key)));
        reloadAll();
        checkEveryVersion("after the removal of a key that rewrap has let go");
    }

    /** A node that has just started has no key but those that it was given. */
    private void checkEveryVersion(String after) throws Exception {
        int node = deployment.hasMember() ? deployment.memberNumber() : 0;
        deployment.restart(node);
        new KeyCheck(deployment).checkFiles(after);
        new KeyCheck(deployment).checkEveryVersion(node, after);
    }
}
