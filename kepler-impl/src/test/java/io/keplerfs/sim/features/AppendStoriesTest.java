package io.keplerfs.sim.features;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.async.Thresholds;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.ChunkPage;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.plans.Losses;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.SimLimits;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.Reference;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts what an append costs on three whole nodes, and follows its upload through conflicts, versions and old releases. */
@Tag("long")
@Tag("busy")
@Isolated
class AppendStoriesTest {
    private static final String KEY = "log";
    private static final int LINE = 20;

    private final Random random = new Random(1);
    private final ByteArrayOutputStream expected = new ByteArrayOutputStream();
    private ClustersApart cluster = new ClustersApart(1, List.of(3));
    private int appender;

    private WholeNode node(int number) {
        return cluster.nodes.get(number);
    }

    private Bucket files() {
        return ClustersApart.files(node(0));
    }

    private byte[] bytes(int size) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        return bytes;
    }

    private <T> T await(CompletableFuture<T> call) {
        cluster.loop.runUntil(call::isDone, Duration.ofMinutes(5));
        return cluster.await(call);
    }

    private void put(int size) {
        expected.reset();
        expected.writeBytes(bytes(size));
        await(files().putAsync(KEY, expected.toByteArray()));
    }

    private CompletableFuture<FileInfo> send(int through, byte[] content, PutOptions options) {
        return ((AsyncAppends) ClustersApart.files(node(through)))
                .appendAsync(KEY, new ByteArrayInputStream(content), options, AsyncAppends.Guard.OPEN);
    }

    private FileInfo append(int size) {
        byte[] content = bytes(size);
        expected.writeBytes(content);
        return await(send(appender, content, PutOptions.defaults()));
    }

    private byte[] read(CompletableFuture<FileSnapshot> found) {
        return await(
                found.thenCompose(file -> file.readAsync(0, (int) file.info().sizeBytes())));
    }

    private void assertContent() {
        assertThat(read(ClustersApart.files(node(1)).snapshotAsync(KEY, GetOptions.defaults())))
                .isEqualTo(expected.toByteArray());
    }

    private void change(UnaryOperator<BucketSettings> settings) {
        await(node(0).cluster().changeBucketAsync(World.BUCKET, settings));
    }

    private void encryptIf(boolean encrypts) {
        if (encrypts) {
            for (WholeNode node : cluster.nodes) {
                node.crash();
                node.hasKeys = true;
                node.start();
            }
            cluster.until(() -> cluster.nodes.stream().allMatch(WholeNode::isServing));
            cluster.pass(Duration.ofSeconds(20));
            change(BucketSettings::withEncryption);
        }
    }

    private List<Reference> references() {
        return node(1).onDisk(tables -> tables.referencesAfter(null, Integer.MAX_VALUE));
    }

    private Manifest manifest() {
        cluster.pass(Duration.ofMillis(200));
        return Losses.rowsOf(node(0)).stream()
                .filter(row -> row.key().key().equals(KEY))
                .map(row -> Manifest.of(RegisterValue.decode(row.value())))
                .findFirst()
                .orElseThrow();
    }

    private void collectGarbage() {
        cluster.pass(Duration.ofMinutes(3));
    }

    /** Messages, rows and bytes of ten appends. */
    private record Cost(long requests, int references, int chunkBytes) {}

    private Cost costOfAppendsTo(int chunks) {
        put(chunks * WholeNode.CHUNK + 100);
        append(LINE);
        cluster.pass(Duration.ofSeconds(20));
        int references = references().size();
        Set<ChunkId> before = new HashSet<>(node(1).diskContent.files.keySet());
        Set<MessageKind> ofWrites = Set.of(
                MessageKind.QUERY,
                MessageKind.PREPARE,
                MessageKind.ACCEPT,
                MessageKind.PIN,
                MessageKind.PIN_STORED,
                MessageKind.CHUNK_PUT,
                MessageKind.CHUNK_GET,
                MessageKind.CONFIRM,
                MessageKind.UNPIN);
        AtomicInteger requests = new AtomicInteger();
        cluster.world.network().gate = (from, to, kind) -> {
            requests.addAndGet(
                    ofWrites.stream().anyMatch(one -> one.code() == kind)
                                    && from.equals(node(0).id())
                                    && to.equals(node(1).id())
                            ? 1
                            : 0);
            return false;
        };
        for (int line = 0; line < 10; line++) {
            append(LINE);
        }
        cluster.pass(Duration.ofMillis(500));
        Cost cost = new Cost(
                requests.get(),
                references().size() - references,
                Maps.filterKeys(node(1).diskContent.files, id -> !before.contains(id)).values().stream()
                        .mapToInt(file -> file.length)
                        .sum());
        assertContent();
        return cost;
    }

    @ParameterizedTest
    @CsvSource({"2, false", "200, false", "200, true"})
    void appendsCostOneRowForEachFullTailTheirOwnBytesAndFourRequestsToEachOwner(int chunks, boolean encrypts) {
        encryptIf(encrypts);

        Cost cost = costOfAppendsTo(chunks);

        // The inline tail has room for three lines here.
        assertThat(cost.references).isEqualTo(2);
        assertThat(cost.chunkBytes).isEqualTo(8 * LINE);
        assertThat(cost.requests).isBetween(20L, 42L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shortChunksAreMergedAndAllGarbageGoes(boolean encrypts) {
        // No line fits into an inline tail, so each becomes a short chunk.
        for (WholeNode node : cluster.nodes) {
            node.crash();
            node.limits = new SimLimits(Thresholds.PRODUCTION, LINE - 1, LINE - 1, Duration.ofDays(100));
            node.start();
        }
        cluster.pass(Duration.ofSeconds(20));
        encryptIf(encrypts);
        put(3 * WholeNode.CHUNK);
        for (int line = 0; line < 220; line++) {
            append(LINE);
        }
        collectGarbage();

        assertContent();
        int chunks = ChunkPage.of(manifest()).get(0).chunksInManifest().size();
        assertThat(chunks).isLessThan(30);
        assertThat(references().stream().filter(Reference::isLive)).hasSize(chunks);
        assertThat(node(1).diskContent.files).hasSize(chunks);
    }

    @ParameterizedTest
    @CsvSource({"false, 0", "true, 0", "true, 2000"})
    void aLargeAppendIsNotStarvedAndIsStoredAgainOnlyForAnotherDataKey(boolean encrypts, int oldBytes) {
        encryptIf(encrypts);
        append(oldBytes);
        AtomicBoolean goesOn = new AtomicBoolean(true);
        AtomicInteger lines = new AtomicInteger();
        CompletableFuture<?> small = appendWhile(goesOn, lines);
        int before = node(2).diskContent.files.size();

        CompletableFuture<FileInfo> large = send(0, bytes(300 * WholeNode.CHUNK), PutOptions.defaults());
        await(large);
        goesOn.set(false);
        await(small);

        assertThat(lines.get()).as("rivals").isBetween(5, encrypts && oldBytes == 0 ? 700 : 150);
        assertThat(await(files().headAsync(KEY, GetOptions.defaults())).sizeBytes())
                .isEqualTo(oldBytes + 300L * WholeNode.CHUNK + (long) lines.get() * LINE);
        assertThat(node(2).diskContent.files.size() - before)
                .isLessThan((encrypts && oldBytes == 0 ? 600 : 300) + 2 * lines.get());
    }

    /** Whether an append wins a race by luck depends on the seed. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aLargeAppendNeedsNoLuckToWin(int seed) {
        cluster = new ClustersApart(seed, List.of(3));

        aLargeAppendIsNotStarvedAndIsStoredAgainOnlyForAnotherDataKey(true, 0);
    }

    private CompletableFuture<?> appendWhile(AtomicBoolean goesOn, AtomicInteger lines) {
        return send(1, bytes(LINE), PutOptions.defaults()).thenCompose(file -> {
            lines.incrementAndGet();
            return goesOn.get() ? appendWhile(goesOn, lines).thenApply(done -> true) : completedFuture(true);
        });
    }

    /** An owner misses an append and the fast write against which that loses. It then replaces its older version by the fast write. */
    private boolean keepsTheConflictOfAMissedAppend() {
        cluster = new ClustersApart(1, List.of(4));
        put(3 * WholeNode.CHUNK);
        cluster.pass(Duration.ofSeconds(1));
        List<WholeNode> owners = cluster.nodes.stream()
                .filter(node -> Losses.rowsOf(node).stream()
                        .anyMatch(row -> row.key().key().equals(KEY)))
                .toList();
        WholeNode stranger = cluster.nodes.stream()
                .filter(node -> !owners.contains(node))
                .findFirst()
                .orElseThrow();
        appender = cluster.nodes.indexOf(owners.get(0));
        append(LINE);
        cluster.pass(Duration.ofSeconds(10));

        owners.get(2).crash();
        FileInfo loser = append(LINE);
        cluster.pass(Duration.ofSeconds(10));
        owners.forEach(owner -> cluster.world.network().cut(stranger.id(), owner.id()));
        await(ClustersApart.files(stranger)
                .putAsync(KEY, bytes(5), PutOptions.defaults().withDurability(Durability.FAST)));
        cluster.pass(Duration.ofSeconds(20));
        cluster.meet();
        cluster.until(() -> Losses.pendingOf(stranger).isEmpty());
        owners.get(2).start();
        collectGarbage();

        FileSnapshot conflict = await(files().conflicts().snapshotAsync(KEY, loser.version(), GetOptions.defaults()));
        return await(conflict.readAsync(0, expected.size())
                .handle((content, lost) -> Arrays.equals(content, expected.toByteArray())));
    }

    @Test
    void anOwnerThatHasMissedAnAppendKeepsTheChunksOfItsConflict() {
        assertThat(keepsTheConflictOfAMissedAppend()).isTrue();
    }

    @Test
    void anOwnerThatLooksForTheConflictByVersionLosesIt() {
        PatchedCode planted =
                Patch.named("conflict-is-looked-for-by-version").plant().inPlace();

        assertThat(planted.call(() -> new AppendStoriesTest().keepsTheConflictOfAMissedAppend()))
                .isFalse();
    }

    @Test
    void versionsThatShareAnUploadAreRemovedInAnyOrder() {
        change(settings -> settings.withVersioning(BucketSettings.Versioning.ON));
        put(2 * WholeNode.CHUNK);
        VersionId plain = await(files().headAsync(KEY, GetOptions.defaults())).version();
        FileInfo first = append(LINE);
        FileInfo kept = append(LINE);
        byte[] content = expected.toByteArray();
        FileInfo last = append(LINE);

        for (VersionId version : List.of(last.version(), plain, first.version())) {
            await(files().versions().deleteAsync(KEY, version, DeleteOptions.defaults()));
        }
        collectGarbage();
        assertThat(read(files().snapshotAsync(KEY, GetOptions.defaults()))).isEqualTo(content);

        await(files().versions().deleteAsync(KEY, kept.version(), DeleteOptions.defaults()));
        collectGarbage();
        assertThat(node(1).diskContent.files).isEmpty();
    }

    @Test
    void aCopyOutlivesTheFileAndGrowsByItself() {
        encryptIf(true);
        put(2 * WholeNode.CHUNK);
        append(LINE);
        append(LINE);
        await(files().copyAsync(KEY, "copy", PutOptions.defaults()));
        await(files().deleteAsync(KEY));
        collectGarbage();
        await(files().copyAsync("copy", KEY, PutOptions.defaults()));
        await(files().deleteAsync("copy"));
        append(LINE);
        collectGarbage();

        assertContent();
    }

    @Test
    void anUploadIsExtendedLongAfterItsTimeToCommit() {
        put(2 * WholeNode.CHUNK);
        append(LINE);
        VersionId upload = manifest().upload();
        cluster.nodes.forEach(node -> node.life().age(Duration.ofDays(3)));
        cluster.pass(Duration.ofSeconds(30));
        append(LINE);
        append(WholeNode.INLINE);
        cluster.pass(World.AGES.upload().multipliedBy(2));

        assertThat(manifest().upload()).isEqualTo(upload);
        assertThat(references().stream().filter(Reference::isLive))
                .hasSize(4)
                .allMatch(reference -> reference.state() == Reference.State.REF);
        assertContent();
    }

    @Test
    void anUploadIsExtendedByANodeThatHasNeverHeardOneOfTheMembers() {
        put(2 * WholeNode.CHUNK);
        append(LINE);
        VersionId upload = manifest().upload();
        node(2).crash();
        node(0).crash();
        node(0).start();
        cluster.until(() -> node(0).isServing());
        cluster.pass(Duration.ofSeconds(20));

        append(LINE);

        assertThat(manifest().upload()).isEqualTo(upload);
        assertContent();
    }

    /** A restore of the metadata can bring a version back whose upload the owners have released. */
    @Test
    void anUploadThatWasReleasedIsRenewed() {
        put(2 * WholeNode.CHUNK);
        append(LINE);
        VersionId upload = manifest().upload();
        cluster.nodes.forEach(node -> await(node.store().write(tables -> tables.release(upload, 100))));

        append(LINE);
        collectGarbage();

        assertContent();
    }

    @Test
    void anIdThatComesBackUnderAnotherUploadFailsTheConditionOfAnAppend() {
        put(2 * WholeNode.CHUNK);
        FileInfo file = append(LINE);
        Manifest manifest = manifest();
        PutOptions ifSame = PutOptions.ifMatch(file.etag());

        assertThatThrownBy(() -> await(files().putAsync(
                                KEY,
                                bytes(1),
                                ifSame.withIfTag(WriteCondition.stateOf(manifest.withUpload(file.version()))
                                        .tag()))))
                .hasCauseInstanceOf(PreconditionFailedException.class);
        assertThat(await(files().putAsync(
                                        KEY,
                                        bytes(1),
                                        ifSame.withIfTag(
                                                WriteCondition.stateOf(manifest).tag())))
                        .sizeBytes())
                .isOne();
    }

    @Test
    void aChangeOfNotesThatRacesWithAnAppendIsKept() {
        put(2 * WholeNode.CHUNK);
        FileInfo seen = append(LINE);
        cluster.nodes.forEach(node -> cluster.world.network().slow(node.id(), 5));
        for (int millis = 0; millis < 60; millis += 6) {
            String value = Integer.toString(millis);
            CompletableFuture<FileInfo> appended = send(0, bytes(LINE), PutOptions.defaults());
            cluster.pass(Duration.ofMillis(millis));
            boolean isNoted = await(ClustersApart.files(node(1))
                    .versions()
                    .replaceNotesAsync(seen, seen.notes().with("note", value), false)
                    .handle((file, lost) -> lost == null));
            seen = await(appended);
            assertThat(value.equals(seen.notes().pairs().get("note")))
                    .as("after %d ms", millis)
                    .isEqualTo(isNoted);
        }
    }
}
