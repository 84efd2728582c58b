package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NodeHealth;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.base.encryption.KeyFingerprints;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.text.S3Notes;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Three nodes in virtual time, whose encryption keys differ, change or cannot be loaded. */
@Tag("long")
@Tag("busy")
class KeyStoriesTest {
    private static final SecretKey OLD = key(1);
    private static final SecretKey NEW = key(2);
    private static final SecretKey WRONG = key(3);
    private static final PutOptions PUT = PutOptions.defaults();
    private static final PutOptions FAST = PUT.withDurability(Durability.FAST);
    private static final byte[] SMALL = {1, 2, 3};
    private static final byte[] LARGE = VirtualCluster.content(1);
    private static final Duration RELOAD = Duration.ofSeconds(61);
    private static final String SSE_S3 = "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>"
            + "<SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";

    private final VirtualCluster cluster = new VirtualCluster(3);
    private final Map<Integer, Map<String, List<SecretKey>>> keyFiles = new HashMap<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.keplerfs");
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final String thread = Thread.currentThread().getName();
    private int files;

    private static SecretKey key(int seed) {
        return new SecretKeySpec(Arrays.copyOf(VirtualCluster.content(seed), 32), "AES");
    }

    @BeforeEach
    void start() {
        for (int node = 1; node <= 3; node++) {
            restart(node, OLD);
        }
        cluster.await(change(BucketSettings::withEncryption));
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void stop() {
        logger.detachAppender(log);
    }

    private void edit(int node, SecretKey... keys) {
        keyFiles.put(node, Map.of("default", List.of(keys)));
    }

    private void editAll(SecretKey... keys) {
        List.of(1, 2, 3).forEach(node -> edit(node, keys));
    }

    private void restart(int node, SecretKey... keys) {
        edit(node, keys);
        cluster.node(node).keys =
                keys.length == 0 ? Optional.empty() : Optional.of(() -> keyFiles.getOrDefault(node, Map.of()));
        cluster.node(node).crash();
        cluster.node(node).restart();
        cluster.pass(Duration.ofSeconds(1));
    }

    /** The node serves calls before it has heard of the other keys. */
    private void restartUninformed(int node, SecretKey... keys) {
        cluster.network.courier((from, to, kind) -> kind == MessageKind.FIRST_KEYS ? 1500 : 0);
        restart(node, keys);
        cluster.network.courier((from, to, kind) -> 0);
    }

    private void reload(int node) {
        cluster.await(cluster.node(node).cluster.services().keyComparison.reload());
        cluster.pass(Duration.ofSeconds(1));
    }

    private CompletableFuture<BucketInfo> change(UnaryOperator<BucketSettings> change) {
        EmbeddedCluster first = cluster.node(1).cluster;
        BucketInfo seen = cluster.await(first.bucketInfoAsync(VirtualCluster.BUCKET));
        return first.replaceSettingsAsync(seen, change.apply(seen.settings()));
    }

    private NodeHealth health(int node) {
        return cluster.await(cluster.node(node).cluster.statusAsync()).health();
    }

    private String fingerprint(int node, int position) {
        return cluster.node(node)
                .parts
                .wrappingKeys()
                .fingerprints()
                .of("default")
                .get(position - 1);
    }

    private List<String> warnings() {
        return List.copyOf(log.list).stream()
                .filter(event ->
                        event.getThreadName().equals(thread) && event.getLevel().isGreaterOrEqual(Level.WARN))
                .map(ILoggingEvent::getFormattedMessage)
                .filter(text -> text.contains("key"))
                .toList();
    }

    /** One pass. */
    private DataKeys.Report rewrap(int node) {
        DataKeys.Counts counts = DataKeys.Counts.NONE;
        Optional<String> cursor = Optional.empty();
        DataKeys.Step step;
        do {
            step = cluster.await(cluster.node(node).cluster.dataKeys().rewrapStepAsync(cursor));
            counts = counts.plus(step.counts());
            cursor = step.next();
        } while (cursor.isPresent());
        return new DataKeys.Report(counts.rewrapped(), counts, step.keys());
    }

    private void assertEachReadsWhatEachPuts(Integer... nodes) {
        for (int writer : nodes) {
            String key = "file" + files++;
            assertThat(cluster.put(writer, key, SMALL).isEncrypted()).isTrue();
            for (int reader : nodes) {
                assertThat(cluster.get(reader, key)).isEqualTo(SMALL);
            }
        }
    }

    private void assertRefused(CompletableFuture<?> write, String... words) {
        assertThat(cluster.failureOf(write))
                .isInstanceOf(ForbiddenException.class)
                .hasMessageContainingAll(words);
    }

    @Test
    void aNodeWithAnotherKeyRefusesFromItsFirstPutOnAndAllShowIt() {
        assertEachReadsWhatEachPuts(1, 2, 3);
        restartUninformed(3, WRONG);

        assertRefused(cluster.putLater(3, "a", SMALL), fingerprint(3, 1), "missing on n1, n2");
        Bucket bucket = cluster.node(3).bucket();
        assertRefused(cluster.putLater(3, "a", LARGE), "missing on n1, n2");
        assertRefused(cluster.putLater(3, "a", SMALL, FAST), "missing on n1, n2");
        assertRefused(bucket.beginPartsAsync("a", PUT), "missing on n1, n2");
        cluster.await(cluster.node(3).cluster.createBucketAsync("plain"));
        cluster.await(cluster.node(3).cluster.bucket("plain").putAsync("a", LARGE));
        Piece plain = Piece.of("plain", "a");
        assertRefused(bucket.joinAsync("a", List.of(plain), PUT), "missing on n1, n2");
        assertRefused(bucket.joinAsync("a", List.of(plain, plain), PUT), "missing on n1, n2");

        assertEachReadsWhatEachPuts(1, 2);
        assertThat(health(1).keyProblem()).contains(fingerprint(1, 1), "missing on n3");
        assertThat(health(3).reason()).contains("missing on n1, n2");
        assertThat(health(3).ready()).isTrue();
        assertThat(warnings()).anyMatch(text -> text.contains("keys differ"));
        assertThat(rewrap(1).oldKeysCanGo()).isFalse();

        edit(3, OLD);
        cluster.pass(RELOAD);
        assertEachReadsWhatEachPuts(1, 2, 3);
        assertThat(List.of(health(1), health(3)))
                .allMatch(health -> health.keyProblem().isEmpty());
    }

    @Test
    void aDataKeyThatAWriteBringsIsCheckedToo() {
        editAll(OLD, NEW);
        cluster.pass(RELOAD);
        FileInfo file = cluster.put(1, "a", LARGE);
        PartUpload open = cluster.await(cluster.node(1).bucket().beginPartsAsync("open", PUT));
        cluster.await(open.putAsync(1, new ByteArrayInputStream(SMALL), PUT));
        restart(2, NEW);
        restart(3, NEW);

        PutOptions stored = PUT.withStoredBytes();
        assertRefused(cluster.putLater(1, "b", SMALL, stored.withNotes(file.notes())), "missing on n2, n3");
        assertRefused(cluster.putLater(1, "b", LARGE, stored.withNotesAtEnd(file::notes)), "missing on n2, n3");
        assertRefused(cluster.node(1).bucket().copyAsync("a", "b", PUT), "missing on n2, n3");
        assertRefused(open.putAsync(2, new ByteArrayInputStream(SMALL), PUT), "missing on n2, n3");
        assertRefused(open.completeAsync(PUT), "missing on n2, n3");
        // As the target of a mirror does.
        cluster.await(cluster.putLater(2, "b", SMALL, stored.withNotes(file.notes())));
    }

    @Test
    void aNodeWithoutKeysStoresNoDataKeyUnprotected() {
        cluster.await(change(settings -> settings.withNote(S3Notes.ENCRYPTION, SSE_S3)));
        restartUninformed(3);

        assertRefused(cluster.putLater(3, "a", SMALL), "which this node lacks");
        assertThat(health(3).keyProblem()).contains("this node has none");
        assertThat(health(1).keyProblem()).contains("there are none on n3");
        assertThat(rewrap(3).oldKeysCanGo()).isFalse();
        cluster.node(1).crash();
        cluster.node(2).crash();
        assertRefused(cluster.putLater(3, "a", SMALL, FAST), "which this node lacks");
    }

    @Test
    void aNodeThatHasHeardNobodyAcknowledgesNoQuorumPutUnderItsKey() {
        cluster.network.courier((from, to, kind) -> kind == MessageKind.FIRST_KEYS ? Courier.LOST : 0);
        restart(3, WRONG);

        assertThat(cluster.failureOf(cluster.putLater(3, "a", SMALL)))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("cannot compare its encryption keys");
    }

    @Test
    void aNodeThatIsDeadOrCutOffStopsNoPutWhateverItsKeysWere() {
        restart(3, WRONG);
        assertRefused(cluster.putLater(1, "a", SMALL), "missing on n3");
        cluster.isolate(3);
        cluster.pass(Duration.ofSeconds(1));
        assertEachReadsWhatEachPuts(1, 2);
        assertRefused(cluster.putLater(3, "a", SMALL, FAST), "missing on n1, n2");

        restart(1, OLD);
        assertEachReadsWhatEachPuts(1, 2);
        cluster.node(3).crash();
        restart(2, OLD);
        assertEachReadsWhatEachPuts(1, 2);
    }

    @Test
    void theRotationOfTheManualFailsNoCallAndWarnsOfNothing() {
        assertEachReadsWhatEachPuts(1, 2, 3);
        for (SecretKey[] keys : new SecretKey[][] {{OLD, NEW}, {NEW, OLD}}) {
            for (int node = 1; node <= 3; node++) {
                edit(node, keys);
                reload(node);
                assertEachReadsWhatEachPuts(1, 2, 3);
            }
        }
        assertThat(rewrap(2).rewrapped()).isPositive();
        assertThat(rewrap(2).keysThatCanGo())
                .extracting(DataKeys.Key::fingerprint)
                .containsExactly(fingerprint(2, 2));
        for (int node = 1; node <= 3; node++) {
            edit(node, NEW);
            reload(node);
            assertEachReadsWhatEachPuts(1, 2, 3);
        }
        assertThat(cluster.get(3, "file0")).isEqualTo(SMALL);
        assertThat(health(1).keyProblem()).isEmpty();
        assertThat(warnings()).isEmpty();
    }

    @Test
    void aNewKeyThatOneNodeLacksWrapsNothing() {
        assertEachReadsWhatEachPuts(1, 2, 3);
        edit(1, NEW, OLD);
        edit(2, NEW, OLD);
        cluster.pass(RELOAD);

        assertEachReadsWhatEachPuts(1, 2, 3);
        DataKeys.Report report = rewrap(1);
        assertThat(report.rewrapped()).isZero();
        assertThat(report.keysThatCanGo()).isEmpty();
        assertThat(report.keys()).extracting(DataKeys.Key::wraps).containsExactly(false, true);
        assertThat(report.last().examples()).contains("n3 has another first key of the name 'default'");
    }

    @Test
    void aRewrapThroughTheNodeThatForgotTheSwapUndoesNothing() {
        editAll(NEW, OLD);
        edit(3, OLD, NEW);
        cluster.pass(RELOAD);
        assertEachReadsWhatEachPuts(1, 2);

        DataKeys.Report report = rewrap(3);
        assertThat(report.rewrapped()).isZero();
        assertThat(report.oldKeysCanGo()).isFalse();
    }

    @Test
    void aKeyThatCanGoWrapsNothingWhenANodeWithOnlyThatKeyComes() {
        editAll(NEW, OLD);
        assertThat(rewrap(1).oldKeysCanGo()).isTrue();
        restart(3, OLD);

        assertEachReadsWhatEachPuts(1, 2);
        assertRefused(cluster.putLater(3, "a", SMALL), "retired");
        editAll(NEW);
        assertThat(rewrap(1).last().unreadable()).isZero();
    }

    @Test
    void aRunningPutAndAPendingFastWriteKeepTheOldKey() {
        cluster.network.courier((from, to, kind) -> VirtualCluster.carriesChunk(kind) ? 3000 : 0);
        CompletableFuture<FileInfo> slow = cluster.putLater(2, "slow", LARGE);
        cluster.pass(Duration.ofMillis(100));
        editAll(NEW, OLD);
        assertThat(rewrap(1).last().examples())
                .containsExactly("n2 has a running put or a pending fast write under an old key");
        cluster.await(slow);

        Set<MessageKind> ofDelivery = Set.of(MessageKind.PREPARE, MessageKind.ACCEPT);
        cluster.network.courier(
                (from, to, kind) -> from.equals(cluster.node(3).id()) && ofDelivery.contains(kind) ? Courier.LOST : 0);
        cluster.await(cluster.putLater(3, "fast", SMALL, FAST));
        assertThat(rewrap(1).rewrapped()).isOne();
        editAll(WRONG, NEW, OLD);
        assertThat(rewrap(1).last().examples())
                .containsExactly("n3 has a running put or a pending fast write under an old key");
    }

    @Test
    void aPutWhoseKeyIsDroppedMeanwhileIsNotAcknowledged() {
        cluster.network.courier((from, to, kind) -> VirtualCluster.carriesChunk(kind) ? 3000 : 0);
        CompletableFuture<FileInfo> slow = cluster.putLater(2, "slow", LARGE);
        cluster.pass(Duration.ofMillis(100));
        editAll(NEW);
        reload(2);

        assertRefused(slow, "dropped its encryption key");
    }

    @Test
    void aReloadThatDropsANeededKeyWarnsUntilItIsBack() {
        cluster.put(1, "a", SMALL);
        restart(2, OLD);
        String needed = fingerprint(2, 1);
        editAll(NEW);
        cluster.pass(RELOAD);

        assertThat(health(2).keyProblem())
                .contains(needed, "files still need it")
                .doesNotContain("files/a");
        assertThat(warnings()).anyMatch(text -> text.contains("files still need it") && text.contains("files/a"));
        editAll(NEW, OLD);
        cluster.pass(RELOAD);
        assertThat(health(2).keyProblem()).isEmpty();
    }

    @Test
    void nodesThatStartWithANewKeyFileWarnBeforeAnyReadUntilTheFormerKeyIsBack() {
        cluster.put(1, "old", SMALL);
        List<Integer> nodes = List.of(1, 2, 3);
        nodes.forEach(node -> restart(node, NEW));
        cluster.pass(Duration.ofSeconds(2));

        for (int node : nodes) {
            assertThat(health(node).keyProblem()).contains("do not open files").doesNotContain("files/old");
            assertThat(health(node).ready()).isTrue();
        }
        assertThat(warnings()).anyMatch(text -> text.contains("do not open") && text.contains("files/old"));

        // Neither a file under the new key nor a third key ends the warning.
        cluster.put(1, "new", SMALL);
        restart(2, NEW);
        editAll(NEW, WRONG);
        cluster.pass(RELOAD);
        assertThat(nodes).allMatch(node -> health(node).keyProblem().contains("do not open files"));

        editAll(NEW, WRONG, OLD);
        cluster.pass(RELOAD);
        assertThat(nodes).allMatch(node -> health(node).keyProblem().isEmpty());
    }

    @Test
    void nodesThatStartWithoutAnyKeyWarnOnlyIfFilesNeedOne() {
        List<Integer> nodes = List.of(1, 2, 3);
        nodes.forEach(node -> cluster.node(node).crash());
        nodes.forEach(node -> restart(node));
        cluster.pass(RELOAD);
        assertThat(nodes).map(node -> health(node).keyProblem()).containsOnly("");

        nodes.forEach(node -> restart(node, OLD));
        cluster.put(1, "old", SMALL);
        nodes.forEach(node -> cluster.node(node).crash());
        nodes.forEach(node -> restart(node));
        cluster.pass(RELOAD);

        for (int node : nodes) {
            assertThat(health(node).keyProblem()).contains("has no encryption keys", "S3_KEY_FILE");
            assertThat(health(node).ready()).isTrue();
        }
    }

    @Test
    void aDroppedKeyIsNotCalledUnneededWhileANodeIsDown() {
        cluster.node(3).crash();
        editAll(NEW);
        cluster.pass(RELOAD);

        assertThat(health(1).keyProblem()).contains("Keep a copy", "n3 is unreachable");
    }

    @Test
    void aKeyServiceThatHangsIsLoggedAndBlocksNothing() {
        cluster.node(2).readDelay = Duration.ofMinutes(3);

        assertThat(cluster.failureOf(cluster.node(2).cluster.dataKeys().rewrapStepAsync(Optional.empty())))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("has not responded");
        assertThat(warnings()).singleElement().asString().contains("has not responded");
        assertThat(health(2).keyProblem()).contains("cannot load its encryption keys");
        assertThat(rewrap(1).last().examples()).singleElement().asString().startsWith("n2 has not told");
        cluster.node(2).readDelay = Duration.ZERO;
        assertEachReadsWhatEachPuts(1, 2, 3);

        cluster.pass(Duration.ofMinutes(4));
        assertThat(health(2).keyProblem()).isEmpty();
        assertThat(rewrap(2).oldKeysCanGo()).isTrue();
    }

    @Test
    void aNameThatNoNodeHasIsRefusedAndOneThatWasJustAddedIsNot() {
        assertThat(cluster.failureOf(change(settings -> settings.withEncryption("payroll"))))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContainingAll("no node has the encryption key 'payroll'", "(default)");
        assertEachReadsWhatEachPuts(1, 2, 3);

        Map<String, List<SecretKey>> both = Map.of("default", List.of(OLD), "payroll", List.of(NEW));
        keyFiles.putAll(Map.of(1, both, 2, both));
        cluster.await(change(settings -> settings.withEncryption("payroll")));
        assertRefused(cluster.putLater(1, "a", SMALL), "'payroll'", "missing on n3");
        keyFiles.put(3, both);
        reload(3);
        assertEachReadsWhatEachPuts(1, 2, 3);

        cluster.await(cluster.node(1).cluster.createBucketAsync("new", BucketSettings.DEFAULTS.withEncryption("typo")));
        assertThat(warnings()).anyMatch(text -> text.contains("no node has the encryption key 'typo'"));
    }

    @Test
    void aNameWithManyCapitalsIsNotTakenForAKey() {
        String name = "ACME-Prod-EU-Payroll-KMS-Key-001";
        // The destination of a restore gets the bucket before it has the key.
        cluster.await(cluster.node(1).cluster.createBucketAsync("new", BucketSettings.DEFAULTS.withEncryption(name)));
        keyFiles.put(1, Map.of("default", List.of(OLD), name, List.of(NEW)));
        reload(1);

        assertThat(cluster.failureOf(change(settings -> settings.withEncryption("payrol"))))
                .hasMessageContaining(name);
    }

    @Test
    void aPastedKeyIsNeitherStoredNorPrinted() {
        byte[] secret = OLD.getEncoded();
        for (String pasted : List.of(
                Base64.getEncoder().encodeToString(secret),
                Base64.getUrlEncoder().withoutPadding().encodeToString(secret),
                Base64.getEncoder().encodeToString(Arrays.copyOf(secret, 16)),
                "default=" + HexFormat.of().formatHex(secret))) {
            BucketSettings settings = BucketSettings.DEFAULTS.withEncryption(pasted);
            for (CompletableFuture<?> call :
                    List.of(change(before -> settings), cluster.node(1).cluster.createBucketAsync("new", settings))) {
                assertThat(cluster.failureOf(call))
                        .hasMessageContaining("looks like a key")
                        .hasMessageNotContaining(pasted);
            }
        }
        assertThat(warnings()).isEmpty();
    }

    @Test
    void theResponseBeginsWithTheFirstKeysAsTheLastReleaseExpects() {
        var keys = new KeyFingerprints(Map.of("default", List.of("new", "old")));
        byte[] response =
                new KeyMessages.Response(keys, List.of(), List.of(), "").write().toBytes();

        assertThat(new WireReader(response).map(WireReader::text, WireReader::text))
                .isEqualTo(Map.of("default", "new"));
        assertThat(KeyMessages.Response.read(new WireReader(response)).keys()).isEqualTo(keys);
    }

    @Test
    void aBucketCanBeEncryptedBeforeTheFirstKeysArriveAndTakesNoPutUntilThen() {
        cluster.await(change(BucketSettings::withoutEncryption));
        List.of(1, 2, 3).forEach(this::restart);
        cluster.await(change(BucketSettings::withEncryption));
        assertRefused(cluster.putLater(1, "a", SMALL), "which this node lacks");

        List.of(1, 2, 3).forEach(node -> restart(node, OLD));
        assertEachReadsWhatEachPuts(1, 2, 3);
    }
}
