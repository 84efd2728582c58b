package io.keplerfs.sim;

import static io.keplerfs.sim.SimCluster.TIMEOUT;
import static io.keplerfs.sim.SimCluster.bytes;
import static io.keplerfs.sim.SimCluster.id;
import static io.keplerfs.sim.SimCluster.version;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.ListResult;
import io.keplerfs.cluster.register.value.ListResult.Entry;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.Summary;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.RegisterKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ListingTest {
    private static final int SHARDS = 4;

    private final SimCluster cluster = new SimCluster();
    private int writes;

    private void write(String key, ChangeFunction change) {
        RegisterKey register = new RegisterKey("photos", Math.floorMod(key.hashCode(), SHARDS), key);
        ChangeResult result =
                cluster.await(cluster.at(4).change(register, version(++writes), false, change, false, TIMEOUT));
        assertThat(result).isInstanceOf(ChangeResult.Done.class);
    }

    private void put(String key) {
        write(key, ChangeFunction.overwriteWith(bytes("of " + key)));
    }

    private ListResult page(String prefix, String after, int limit) {
        return cluster.await(cluster.at(5).list("photos", SHARDS, new Fold(prefix, ""), after, limit, true, TIMEOUT));
    }

    private static List<String> keys(ListResult page) {
        return page.entries().stream().map(Entry::key).toList();
    }

    @Test
    void keysOfAllShardsComeInByteOrderWithTheirPayloads() {
        List.of("b", "a", "c/1", "ä", "😀", "\uffee").forEach(this::put);

        ListResult page = page("", "", 100);
        assertThat(keys(page)).containsExactly("a", "b", "c/1", "ä", "\uffee", "😀");
        assertThat(page.more()).isFalse();
        assertThat(page.entries().get(2).value().payload()).isEqualTo(bytes("of c/1"));
    }

    @Test
    void onlyKeysOfThePrefixAboveTheCursorAreListed() {
        List.of("a", "b1", "b2", "b3", "c").forEach(this::put);

        assertThat(keys(page("b", "b1", 100))).containsExactly("b2", "b3");
        assertThat(keys(page("x", "", 100))).isEmpty();
    }

    @Test
    void aSmallPageCostsNoMoreInALargeBucket() {
        List.of("k100", "k101", "k102").forEach(this::put);
        long ofThreeKeys = bytesOfSmallPage();
        for (int i = 103; i < 200; i++) {
            put("k" + i);
        }

        assertThat(bytesOfSmallPage()).isEqualTo(ofThreeKeys);
    }

    private long bytesOfSmallPage() {
        cluster.pass(Duration.ofMillis(20));
        long before = cluster.network.bytes(MessageKind.LIST);
        ListResult page = page("", "", 2);
        assertThat(keys(page)).containsExactly("k100", "k101");
        assertThat(page.more()).isTrue();
        return cluster.network.bytes(MessageKind.LIST) - before;
    }

    @Test
    void pagesFollowEachOtherWithoutGapsOrRepetition() {
        List<String> all = new ArrayList<>();
        for (int i = 100; i < 400; i++) {
            put("k" + i);
            all.add("k" + i);
        }

        List<String> listed = new ArrayList<>();
        ListResult page = page("", "", 70);
        while (true) {
            listed.addAll(keys(page));
            if (!page.more()) {
                break;
            }
            assertThat(page.entries()).hasSize(70);
            page = page("", listed.get(listed.size() - 1), 70);
        }
        assertThat(listed).isEqualTo(all);
    }

    @Test
    void aDeletedKeyIsNotListedAlthoughAnOwnerHasMissedTheDelete() {
        put("a");
        put("b");
        cluster.pass(Duration.ofMillis(20));
        cluster.network.courier((from, to, kind) -> kind == MessageKind.ACCEPT && to.equals(id(1)) ? Courier.LOST : 0);
        write("a", ChangeFunction.toTombstone(new byte[0]));
        for (int reader = 1; reader <= 5; reader++) {
            ListResult result =
                    cluster.await(cluster.at(reader).list("photos", SHARDS, new Fold("", ""), "", 10, true, TIMEOUT));
            assertThat(keys(result)).containsExactly("b");
        }
    }

    /** Lists with the delimiter "/", page after page, through each node, and compares the names. */
    private void assertFolded(String prefix, int limit, String... names) {
        for (int reader = 1; reader <= 5; reader++) {
            List<String> shown = new ArrayList<>();
            String after = "";
            ListResult page;
            do {
                page = cluster.await(
                        cluster.at(reader).list("photos", SHARDS, new Fold(prefix, "/"), after, limit, true, TIMEOUT));
                assertThat(page.entries()).hasSizeLessThanOrEqualTo(limit);
                for (Entry entry : page.entries()) {
                    String name = new Fold(prefix, "/").of(entry.key()).orElse(entry.key());
                    if (shown.isEmpty() || !shown.get(shown.size() - 1).equals(name)) {
                        shown.add(name);
                    }
                    after = new Fold(prefix, "/").beyond(entry.key());
                }
            } while (page.more());
            assertThat(shown).as("seen by node %d", reader).containsExactly(names);
        }
    }

    /** Runs the work while all accepts to this owner are lost. */
    private void without(int owner, Runnable work) {
        cluster.pass(Duration.ofMillis(20));
        cluster.network.courier(
                (from, to, kind) -> kind == MessageKind.ACCEPT && to.equals(id(owner)) ? Courier.LOST : 0);
        work.run();
        cluster.pass(Duration.ofMillis(20));
        cluster.network.courier((from, to, kind) -> 0);
    }

    @Test
    void folderAndFilesAreShownOnceHoweverManyShardsTheirKeysAreIn() {
        for (int i = 0; i < 60; i++) {
            put("d%d/%d".formatted(i % 6, i));
            put("f" + i % 4);
        }

        assertFolded("", 100, "d0/", "d1/", "d2/", "d3/", "d4/", "d5/", "f0", "f1", "f2", "f3");
        assertFolded("", 3, "d0/", "d1/", "d2/", "d3/", "d4/", "d5/", "f0", "f1", "f2", "f3");
        assertFolded("d", 1, "d0/", "d1/", "d2/", "d3/", "d4/", "d5/");
        assertFolded(
                "d0/", 100, "d0/0", "d0/12", "d0/18", "d0/24", "d0/30", "d0/36", "d0/42", "d0/48", "d0/54", "d0/6");
    }

    @Test
    void aFolderWhoseFilesAreAllDeletedIsNotShownAlthoughAnOwnerHasMissedEveryDelete() {
        for (int i = 0; i < 40; i++) {
            put("gone/%02d".formatted(i));
            put("kept/%02d".formatted(i));
        }
        put("z");
        for (int owner = 1; owner <= 3; owner++) {
            int absent = owner;
            // The files are deleted again for each owner in turn. At first two owners have them, in the end one.
            List<String> files = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                files.add("gone/%02d".formatted(i));
            }
            files.forEach(this::put);
            without(absent, () -> files.forEach(file -> write(file, ChangeFunction.toTombstone(new byte[0]))));
            assertFolded("", 100, "kept/", "z");
            assertFolded("", 1, "kept/", "z");
        }
    }

    @Test
    @Tag("seeds")
    void aFolderIsShownIfOnlyItsLastFileIsLeftAndAnOwnerHasMissedTheDeletesOfTheOthers() {
        for (int i = 0; i < 40; i++) {
            put("a/%02d".formatted(i));
        }
        put("b/1");
        without(1, () -> {
            for (int i = 0; i < 39; i++) {
                write("a/%02d".formatted(i), ChangeFunction.toTombstone(new byte[0]));
            }
        });

        assertFolded("", 100, "a/", "b/");
        assertFolded("", 1, "a/", "b/");
    }

    @Test
    void aFolderIsShownAlthoughAnOwnerHasMissedEveryPutIntoIt() {
        put("a/1");
        put("c/1");
        without(2, () -> {
            for (int i = 0; i < 10; i++) {
                put("b/" + i);
                put("f" + i);
            }
        });

        assertFolded("", 100, "a/", "b/", "c/", "f0", "f1", "f2", "f3", "f4", "f5", "f6", "f7", "f8", "f9");
        assertFolded("", 1, "a/", "b/", "c/", "f0", "f1", "f2", "f3", "f4", "f5", "f6", "f7", "f8", "f9");
    }

    @Test
    void aFolderIsShownAlthoughAnOwnerHasMissedThatItsFilesWerePutAgain() {
        for (int owner = 1; owner <= 3; owner++) {
            put("a/1");
            put("b/1");
            write("a/1", ChangeFunction.toTombstone(new byte[0]));
            write("b/1", ChangeFunction.toTombstone(new byte[0]));
            // Its tombstones are older than the files that the others list.
            without(owner, () -> {
                put("a/1");
                put("b/1");
            });

            assertFolded("", 100, "a/", "b/");
            assertFolded("", 1, "a/", "b/");
        }
    }

    @Test
    @Tag("seeds")
    void aFolderIsShownIfAndOnlyIfAFileIsInIt() {
        Seeds.each(4, seed -> {
            Random random = new Random(seed);
            TreeSet<String> files = new TreeSet<>();
            for (int round = 0; round < 6; round++) {
                for (int owner = 1; owner <= 3; owner++) {
                    without(owner, () -> {
                        for (int i = 0; i < 8; i++) {
                            putOrDelete(
                                    "s%d/%d/%d".formatted(random.nextInt(2), random.nextInt(4), random.nextInt(3)),
                                    random,
                                    files);
                            putOrDelete("s%d/f%d".formatted(random.nextInt(2), random.nextInt(3)), random, files);
                        }
                    });
                }
                for (String prefix : List.of("", "s0/", "s1/")) {
                    Fold fold = new Fold(prefix, "/");
                    String[] names = files.stream()
                            .filter(file -> file.startsWith(prefix))
                            .map(file -> fold.of(file).orElse(file))
                            .distinct()
                            .toArray(String[]::new);
                    assertFolded(prefix, 1 + random.nextInt(4), names);
                }
            }
            files.forEach(file -> write(file, ChangeFunction.toTombstone(new byte[0])));
        });
    }

    private void putOrDelete(String file, Random random, Set<String> files) {
        if (random.nextInt(3) == 0) {
            put(file);
            files.add(file);
        } else {
            write(file, ChangeFunction.toTombstone(new byte[0]));
            files.remove(file);
        }
    }

    @Test
    void ofAFolderNothingButOneKeyIsTold() {
        put("a/1");
        put("b");

        ListResult result =
                cluster.await(cluster.at(5).list("photos", SHARDS, new Fold("", "/"), "", 10, true, TIMEOUT));
        Entry folder = result.entries().get(0);
        assertThat(folder).isEqualTo(new Entry("a/1", Ballot.ZERO, RegisterValue.NONE));
        Entry file = result.entries().get(1);
        assertThat(file.value().payload()).isEqualTo(bytes("of b"));
        assertThat(file.accepted().isZero()).isFalse();
    }

    @Test
    void ownersThatMissedDeletesOrPutsTogetherShowTheRightFiles() {
        for (int i = 0; i < 10; i++) {
            put("gone/" + i);
            put("left/" + i);
        }
        without(1, () -> {
            for (int i = 0; i < 10; i++) {
                write("gone/" + i, ChangeFunction.toTombstone(new byte[0]));
            }
        });
        without(2, () -> {
            for (int i = 0; i < 10; i++) {
                put("new/" + i);
                put("gone/back" + i);
            }
        });
        without(3, () -> {
            for (int i = 0; i < 10; i++) {
                write("gone/back" + i, ChangeFunction.toTombstone(new byte[0]));
            }
        });

        assertFolded("", 100, "left/", "new/");
        assertFolded("", 1, "left/", "new/");
    }

    @Test
    void aKeyOfTheHighestCodePointDoesNotHoldUpAFoldedListing() {
        put("a/\uDBFF\uDFFFx");
        put("a/\uDBFF\uDFFFy");
        put("b");

        assertFolded("", 1, "a/", "b");
    }

    @Test
    void aPageFullOfTombstonesIsNotTheEnd() {
        for (int i = 100; i < 300; i++) {
            write("k" + i, ChangeFunction.toTombstone(new byte[0]));
        }
        put("z");

        assertThat(keys(page("", "", 5))).containsExactly("z");
    }

    @Test
    void aFileWithAFencingTokenIsListedAndItsTombstoneIsNot() {
        write("a", current -> new ChangeFunction.Write(bytes("of a"), false, 7));
        write("b", current -> new ChangeFunction.Write(bytes("of b"), false, 7));
        write("b", ChangeFunction.toTombstone(new byte[0]));
        write("c", current -> new ChangeFunction.Write(bytes("of c"), true, 7));
        put("a");

        assertThat(keys(page("", "", 10))).containsExactly("a");
    }

    @Test
    void aFileWhoseFenceMovedWithItToNewOwnersIsListed() {
        RegisterKey register = SimCluster.KEY;
        ChangeFunction fenced = current -> new ChangeFunction.Write(bytes("of it"), false, 7);
        assertThat(cluster.await(cluster.at(4).change(register, version(1), false, fenced, false, TIMEOUT)))
                .isInstanceOf(ChangeResult.Done.class);
        cluster.pass(Duration.ofMillis(20));
        for (int node = 1; node <= 5; node++) {
            cluster.node(node).ownership().enter(SimOwnership.BOTH);
        }
        cluster.pass(Duration.ofMillis(20));
        cluster.node(4).ownership().pull();
        cluster.pass(Duration.ofMillis(20));

        assertThat(cluster.node(4).store().onDisk(register).live()).isTrue();
    }

    @Test
    void withoutPayloadOnlySummariesTravel() {
        WireWriter payload = Summary.begin(new WireWriter().text("a photo"));
        byte[] summary = payload.toBytes();
        write("a", ChangeFunction.overwriteWith(payload.raw(new byte[4096]).toBytes()));
        ListResult result =
                cluster.await(cluster.at(5).list("photos", SHARDS, new Fold("", ""), "", 10, false, TIMEOUT));

        Entry entry = result.entries().get(0);
        assertThat(entry.value().payload()).isEqualTo(summary);
        assertThat(page("", "", 10).entries().get(0).value().payload()).isEqualTo(payload.toBytes());
        assertThat(entry.value().id()).isEqualTo(version(1));
        assertThat(entry.value().time()).isEqualTo(entry.accepted().time());
    }

    @Test
    void largeRowsAreCutIntoSeveralAnswers() {
        for (int i = 10; i < 20; i++) {
            write("k" + i, ChangeFunction.overwriteWith(new byte[1 << 20]));
        }

        List<String> all = new ArrayList<>();
        for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
            ListResult page = page("", after.get(), 100);
            assertThat(page.entries()).as("a page ends at 4 MiB").hasSizeLessThan(5);
            all.addAll(keys(page));
            after = page.next();
        }
        assertThat(all).hasSize(10).doesNotHaveDuplicates();
    }

    @Test
    void anotherOwnerAnswersForOneThatIsSilent() {
        put("a");
        cluster.network.courier((from, to, kind) -> kind == MessageKind.LIST && to.equals(id(2)) ? Courier.LOST : 0);

        assertThat(keys(page("", "", 10))).containsExactly("a");
    }

    @Test
    void anOutageIsNotAnEmptyListing() {
        put("a");
        cluster.node(1).crash();
        cluster.node(3).crash();

        var listing = cluster.at(5).list("photos", SHARDS, new Fold("", ""), "", 10, true, Duration.ofMillis(300));
        assertThatThrownBy(() -> cluster.await(listing))
                .hasCauseInstanceOf(UnavailableException.class)
                .hasMessageContainingAll("photos", "2 of 3 owners are needed");
    }
}
