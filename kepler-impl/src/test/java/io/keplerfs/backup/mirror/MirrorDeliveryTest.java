package io.keplerfs.backup.mirror;

import static io.keplerfs.backup.mirror.TwoSites.VERSIONED;
import static io.keplerfs.backup.mirror.TwoSites.compare;
import static io.keplerfs.backup.mirror.TwoSites.deliver;
import static io.keplerfs.backup.mirror.TwoSites.keys;
import static io.keplerfs.backup.mirror.TwoSites.newName;
import static io.keplerfs.backup.mirror.TwoSites.put;
import static io.keplerfs.backup.mirror.TwoSites.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.mock;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.CorruptFileException;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.index.IndexFormat;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.SourceNode;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OwnProxy;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MirrorDeliveryTest {
    private static KeplerNode node;

    private final TwoSites two = new TwoSites(node.cluster());

    MirrorDeliveryTest() throws KeplerException {}

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(
                KeplerOptions.inMemory("a", InMemoryNetwork.create()).build());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private List<String> copiesWithoutIndex() {
        return keys(two.copies).stream()
                .filter(key -> !key.startsWith(IndexFormat.PREFIX))
                .toList();
    }

    @Test
    void aPauseBreaksOffALargeFileAndPreventsADelete() throws IOException {
        two.mirror("deleted");
        two.source.delete("deleted");
        two.source.put("large", new byte[1 << 20]);
        ManualPosition position = new ManualPosition();
        MirrorDelivery mirror = two.begin(two.source, MirrorOptions.defaults(), two.site, 1, position);
        position.permitsLeft = 10;

        assertThatThrownBy(() -> deliver(mirror, "large")).hasMessage("paused");
        assertThatThrownBy(() -> deliver(mirror, "deleted")).hasMessage("paused");

        assertThat(copiesWithoutIndex()).containsExactly(".kepler/claim", "deleted");
    }

    @Test
    void aMirrorWithoutDeletesKeepsAKeyInDoubtUntilItCanReadIt() throws IOException {
        Bucket source = mock(InnerBucket.class, delegatesTo(two.source));
        KeplerCluster cluster = mock(KeplerCluster.class, delegatesTo(two.cluster));
        OwnProxy own = (self, method, arguments) -> {
            try {
                return method.invoke(source, arguments);
            } catch (InvocationTargetException failed) {
                throw failed.getCause();
            }
        };
        doReturn(OwnProxy.of(own, InnerBucket.class)).when(cluster).bucket(two.source.name());
        Site site = mock(Site.class, delegatesTo(two.site));
        doThrow(new IOException("no answer")).when(site).putNew(eq("late"), any(), any(), any());
        MirrorDelivery mirror = new MirrorDelivery(
                cluster,
                two.cluster.bucketInfo(two.source.name()),
                MirrorOptions.defaults().withDeletes(false),
                site,
                two.link(),
                new SourceNode(1, () -> 0, two.wrappingKeys));
        mirror.begin(new ManualPosition());
        put(two.source, "late", "x");
        assertThatThrownBy(() -> deliver(mirror, "late")).isInstanceOf(IOException.class);
        Supplier<List<Change>> dueInAnHour = () -> {
            two.nanos.addAndGet(Duration.ofHours(1).toNanos());
            return mirror.select(new ChangePage(List.of(), "", false, Optional.empty()), "")
                    .changes();
        };

        doThrow(new UnavailableException("outage")).when(source).exists("late");
        for (int look = 0; look < 10; look++) {
            assertThat(dueInAnHour.get()).isEmpty();
        }
        doReturn(true).when(source).exists("late");
        assertThat(dueInAnHour.get()).extracting(Change::key).containsExactly("late");
        doReturn(false).when(source).exists("late");
        assertThat(dueInAnHour.get()).isEmpty();
    }

    @Test
    void eachVersionIsSentOnceAndADeleteAddsAMarker() throws IOException {
        MirrorDelivery mirror = two.mirror("a");
        assertThat(deliver(mirror, "a")).isZero();

        put(two.source, "a", "b");
        assertThat(deliver(mirror, "a")).isEqualTo(1);
        two.source.annotate("a", Optional.empty(), notes -> notes.with("seen", "yes"));
        assertThat(deliver(mirror, "a")).isEqualTo(1);
        assertThat(two.copies.find("a").orElseThrow().notes().pairs()).containsEntry("seen", "yes");
        assertThat(text(two.copies, "a")).isEqualTo("b");

        two.source.delete("a");
        deliver(mirror, "a", "a", "never-written");
        assertThat(two.copies.versions().list("a"))
                .extracting(FileVersion::marker)
                .containsExactly(true, false, false, false);
    }

    @Test
    void aTargetWithoutVersionsNeedsTheOperatorsChoice() throws IOException {
        Bucket plain = two.cluster.createBucket(newName());
        Site site = new KeplerSite(two.cluster, plain.name());
        assertThatThrownBy(() -> two.begin(two.source, MirrorOptions.defaults(), site, 1))
                .isInstanceOf(OperatorNeededException.class)
                .hasMessageContaining("--no-deletes");

        MirrorDelivery keeping = two.begin(two.source, MirrorOptions.defaults().withDeletes(false), site, 1);
        put(two.source, "a", "a");
        deliver(keeping, "a");
        two.source.delete("a");
        deliver(keeping, "a");
        assertThat(compare(keeping)).isEmpty();
        assertThat(plain.exists("a")).isTrue();

        deliver(two.begin(two.source, MirrorOptions.defaults().withHistory(false), site, 1), "a");
        assertThat(plain.exists("a")).isFalse();
    }

    @Test
    void aQuietMirrorNoticesThatTheTargetHasStoppedKeepingVersions() throws IOException {
        MirrorDelivery mirror = two.mirror();
        two.cluster.changeBucket(two.copies.name(), now -> now.withVersioning(BucketSettings.Versioning.SUSPENDED));
        two.nanos.addAndGet(Duration.ofMinutes(1).toNanos());

        assertThatThrownBy(() -> mirror.tick(two.cluster.bucketInfo(two.source.name())))
                .hasMessageContaining("keeps no versions");
    }

    @Test
    void aKeyThatTheTargetRefusesIsNoOutage() throws IOException {
        String longest = ".kepler/" + "x".repeat(1016);
        put(two.source, longest, "text");

        assertThatThrownBy(() -> deliver(two.begin(1), longest)).isInstanceOf(KeyRefusedException.class);
    }

    @Test
    void aLateWriteIsMendedByItsWriter() throws IOException {
        MirrorDelivery successor = two.mirror();
        put(two.source, "a", "old");
        Site slow = two.siteWith((method, arguments) -> {
            if (method.equals("putNew") && arguments[0].equals("a") && two.source.delete("a")) {
                deliver(successor, "a");
            }
        });

        deliver(two.begin(two.source, MirrorOptions.defaults(), slow, 2), "a");

        assertThat(two.copies.versions().list("a"))
                .extracting(FileVersion::marker)
                .containsExactly(true, false);
    }

    @Test
    void anotherBucketAndANamesakeStopBeforeTheyWrite() throws IOException {
        two.mirror("a");
        Bucket other = two.cluster.createBucket(newName());
        assertThatThrownBy(() -> two.begin(other, MirrorOptions.defaults(), two.site, 1))
                .isInstanceOf(OperatorNeededException.class)
                .hasMessageContaining("the target holds the mirror of the bucket " + two.source.name())
                .hasMessageContaining("use another target")
                .hasMessageNotContainingAny("mirror restore", "mirror adopt");

        two.source.delete("a");
        two.cluster.deleteBucket(two.source.name());
        two.cluster.createBucket(two.source.name());
        assertThatThrownBy(() -> two.begin(1)).hasMessageContaining("kepler mirror adopt");
        assertThat(copiesWithoutIndex()).containsExactly(".kepler/claim", "a");
    }

    @Test
    void aFirstClaimNeedsAnEmptyTargetAndBeginsWithEveryFile() throws IOException {
        put(two.copies, "foreign", "text");
        assertThatThrownBy(() -> two.begin(1)).hasMessageContaining("no claim and is not empty: it has 'foreign'");

        two.copies.delete("foreign");
        MirrorDelivery mirror = two.begin(1);
        two.begin(2);
        assertThat(two.timesForgotten).isEqualTo(1);

        two.copies.delete(".kepler/claim");
        assertThatThrownBy(() -> mirror.beforeChanges(List.of())).isInstanceOf(TargetDownException.class);
        two.begin(1);
        assertThat(two.timesForgotten).isEqualTo(2);
    }

    @Test
    void aForcedViewStopsTheMirrorWhateverItsCursorSays() throws IOException {
        MirrorDelivery mirror = two.mirror("a");
        two.source.delete("a");
        two.forcedEpoch = 7;

        assertThatThrownBy(() -> mirror.deliver(new Change("a", VersionId.NONE, false, "", Optional.empty(), false)))
                .hasMessageContaining("forced a view");
        assertThatThrownBy(() -> two.begin(2))
                .isInstanceOf(OperatorNeededException.class)
                .hasMessageContaining("forced a view");
        assertThat(two.copies.exists("a")).isTrue();
    }

    @Test
    void aTargetThatWasPutBackGetsEveryFileAgain() throws IOException {
        two.mirror("a");
        MirrorDelivery mirror = two.begin(2);
        deliver(mirror, "a");
        VersionId newest = two.copies.find(".kepler/claim").orElseThrow().version();
        two.copies.versions().delete(".kepler/claim", newest, DeleteOptions.defaults());

        assertThatThrownBy(() -> mirror.beforeChanges(List.of())).hasMessageContaining("the target was put back");
        deliver(two.begin(2), "a");
        two.begin(2);
        assertThat(two.timesForgotten).isEqualTo(2);
        assertThat(MirrorClaim.at(two.site).orElseThrow().coverage().isComplete())
                .isFalse();
    }

    @Test
    void aFileThatTheClusterCannotReadIsAFailedKey() throws IOException {
        put(two.source, "a", "text");
        MirrorDelivery mirror = new MirrorDelivery(
                two.withUnreadable("a", new UnavailableException("its node is dead")),
                two.cluster.bucketInfo(two.source.name()),
                MirrorOptions.defaults(),
                two.site,
                two.link(),
                new SourceNode(1, () -> 0));
        mirror.begin(new ManualPosition());

        assertThatThrownBy(() -> deliver(mirror, "a"))
                .isInstanceOf(KeyRefusedException.class)
                .hasMessageContaining("its node is dead");
    }

    @Test
    void aClaimThatAUserPutsIntoTheSourceIsAnOrdinaryFile() throws IOException {
        two.mirror();
        two.source.put(".kepler/claim", two.copies.get(".kepler/claim"));

        deliver(two.begin(2), ".kepler/claim");

        assertThat(copiesWithoutIndex()).containsExactly(".kepler/claim", ".kepler/files/claim");
    }

    @Test
    void aMirrorIsNoSource() throws IOException {
        two.mirror("a");
        Site third = new KeplerSite(
                two.cluster, two.cluster.createBucket(newName(), VERSIONED).name());

        assertThatThrownBy(() -> two.begin(two.copies, MirrorOptions.defaults(), third, 1))
                .hasMessageContaining("is itself the mirror of");
    }

    /** Takes a snapshot of what the cluster knows of its mirror. The result puts it back. */
    private Callable<FileInfo> snapshot() throws IOException {
        MirrorRuns.Stored runs = MirrorRuns.Stored.in(two.cluster, two.source.name(), "offsite");
        byte[] then = runs.system().get(runs.key());
        return () -> runs.system().put(runs.key(), then);
    }

    @Test
    void aClusterThatWasPutBackFindsALaterRunInTheClaim() throws Exception {
        two.mirror("a");
        Callable<FileInfo> putBack = snapshot();
        deliver(two.begin(2), "a");
        putBack.call();

        assertThatThrownBy(() -> two.begin(3)).hasMessageContaining("a later state of this bucket");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "new"})
    void aClusterThatWasPutBackWithinARunLeavesTheNewerCopiesUntilItAdopts(String key) throws Exception {
        MirrorDelivery lost = two.mirror("a", "b");
        Callable<FileInfo> putBack = snapshot();
        put(two.source, key, "newer");
        deliver(lost, key);
        two.source.delete(key);
        put(two.source, "a", "a");
        putBack.call();

        MirrorDelivery mirror = two.begin(2);
        assertThat(compare(mirror)).containsExactly(key);
        assertThatThrownBy(() -> deliver(mirror, key)).hasMessageContaining("newer than the state of the cluster");
        assertThatThrownBy(() -> two.begin(3)).isInstanceOf(OperatorNeededException.class);
        assertThat(text(two.copies, key)).isEqualTo("newer");

        two.copyOf(two.source.name()).adopt(true, two.findings::add);
        deliver(mirror, key);
        assertThat(compare(mirror)).isEmpty();
    }

    @Test
    void onlyACursorThatHasExpiredByItsAgeLetsTheMirrorGoOn() throws IOException {
        MirrorDelivery mirror = two.mirror("a");
        mirror.cursorExpired(true, "it is old");
        mirror.beforeChanges(List.of());

        assertThatThrownBy(() -> mirror.cursorExpired(false, "a view was forced"))
                .isInstanceOf(OperatorNeededException.class);
        assertThatThrownBy(() -> two.begin(2)).hasMessageContaining("because a view was forced. 'kepler mirror adopt");
    }

    @Test
    void theClaimIsWrittenForEachRunAndForNewSettingsOnly() throws IOException {
        MirrorDelivery mirror = two.mirror("a");
        deliver(mirror, "a");
        deliver(two.begin(1), "a");
        FollowRule rule = FollowRule.mirror("offsite", 1, MirrorOptions.defaults());
        mirror.tick(two.cluster.changeBucket(two.source.name(), rule::addTo));
        assertThat(two.copies.versions().list(".kepler/claim"))
                .as("the first one, and the end of the pass")
                .hasSize(2);

        mirror.tick(two.cluster.changeBucket(two.source.name(), now -> now.withNote("colour", "red")));
        assertThat(MirrorClaim.at(two.site).orElseThrow().settings().notes()).isEqualTo(Map.of("colour", "red"));
    }

    @Test
    void aCopyIsWrittenOnlyAfterTheSettingsUnderWhichItsFileWasStored() throws IOException {
        MirrorDelivery mirror = two.mirror("a");
        Change named = new Change("a", VersionId.NONE, false, "", Optional.empty(), false);
        mirror.beforeChanges(List.of(named));
        two.cluster.changeBucket(two.source.name(), now -> now.withNote("colour", "red"));
        put(two.source, "a", "written within the page");

        assertThat(mirror.deliver(named)).isPositive();

        assertThat(MirrorClaim.at(two.site).orElseThrow().settings().notes()).isEqualTo(Map.of("colour", "red"));
    }

    @Test
    void outdatedSettingsOfACacheDoNotReplaceThoseOfTheClaim() throws IOException {
        MirrorDelivery mirror = two.mirror("a");
        BucketInfo cached = two.cluster.bucketInfo(two.source.name());
        mirror.tick(two.cluster.changeBucket(two.source.name(), now -> now.withNote("colour", "red")));

        mirror.tick(cached);

        assertThat(MirrorClaim.at(two.site).orElseThrow().settings().notes()).isEqualTo(Map.of("colour", "red"));
    }

    @Test
    void theRunOfTheClaimOutlastsAnyNumberOfOthers() {
        MirrorRuns runs = MirrorRuns.NONE.advance(0, "");
        MirrorMark claimed = runs.last();
        for (int start = 1; start < 2 * MirrorRuns.MAX_RUNS; start++) {
            runs = runs.advance(start, claimed.run());
        }

        assertThat(runs.runs()).hasSize(MirrorRuns.MAX_RUNS).contains(claimed);
    }

    /** Each size of a page ends a step at another key, also among the site's own objects. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 1000})
    void aComparisonNamesExactlyTheKeysThatDiffer(int pageSize) throws IOException {
        two.mirror("!", ".kepler", ".kepler/claim", ".kepler/x", ".kepler0", "a", "b", "\uFFFD", "\uD83D\uDE00");
        put(two.copies, ".kepler/notes/1", "the site's own");
        put(two.copies, ".kepler/notes/2", "the site's own");
        for (String key : List.of(".kepler/a", ".kepler/z", "b", "z")) {
            put(two.source, key, "another size");
        }
        two.source.delete(".kepler/x");
        two.source.delete("\uD83D\uDE00");
        Site paged = (Site) Proxy.newProxyInstance(
                Site.class.getClassLoader(), new Class<?>[] {Site.class}, (self, method, arguments) -> {
                    if (!method.getName().equals("listAfter")) {
                        return method.invoke(two.site, arguments);
                    }
                    List<Site.Listed> all =
                            two.site.listAfter((String) arguments[0]).files();
                    return all.size() <= pageSize
                            ? new Site.Page(all, Optional.empty())
                            : new Site.Page(all.subList(0, pageSize), Optional.of("more"));
                });

        assertThat(compare(two.begin(two.source, MirrorOptions.defaults(), paged, 1)))
                .containsExactlyInAnyOrder(".kepler/a", ".kepler/x", ".kepler/z", "b", "z", "\uD83D\uDE00");
    }

    @Test
    void aComparisonGoesPastTheEndOfAPageOfTheSource() throws IOException {
        MirrorDelivery mirror = two.mirror("0500", "2000");
        two.source.delete("2000");
        CompletableFuture.allOf(IntStream.range(1000, 2010)
                        .filter(number -> number != 2000)
                        .mapToObj(number -> two.source.putAsync("" + number, new byte[0]))
                        .toArray(CompletableFuture<?>[]::new))
                .join();

        assertThat(compare(mirror)).hasSize(1010).doesNotHaveDuplicates().contains("2000", "2009");
    }

    @Test
    void aSiteThatCannotCopyGetsTheBytesAgainForNewNotes() throws IOException {
        PutOptions stored = PutOptions.defaults().withStoredBytes();
        two.source.put("file", new byte[4], stored.withNotes(Notes.NONE.with("s3.encryption", "KMS default b2xk")));
        TwoSites.deliver(two.begin(1), "file");
        two.source.put("file", new byte[4], stored.withNotes(Notes.NONE.with("s3.encryption", "KMS default bmV3")));
        Site cannotCopy = (Site) Proxy.newProxyInstance(
                Site.class.getClassLoader(),
                new Class<?>[] {Site.class},
                (self, method, arguments) ->
                        method.getName().equals("redescribe") ? false : method.invoke(two.site, arguments));

        assertThat(TwoSites.deliver(two.begin(two.source, MirrorOptions.defaults(), cannotCopy, 1), "file"))
                .isEqualTo(4);

        assertThat(two.copies.find("file").orElseThrow().notes().pairs())
                .containsEntry("s3.encryption", "KMS default bmV3");
    }

    @Test
    void anUnreadableRecordOfRunsStopsTheMirrorOnlyIfThatLasts() throws IOException {
        two.mirror("a");
        ManualPosition position = new ManualPosition();
        MirrorDelivery failing = new MirrorDelivery(
                two.withUnreadable("claims/offsite/" + two.source.name(), new CorruptFileException("a disk fails")),
                two.cluster.bucketInfo(two.source.name()),
                MirrorOptions.defaults(),
                two.site,
                two.link(),
                new SourceNode(1, () -> 0));

        for (int outage = 0; outage < 2; outage++) {
            assertThatThrownBy(() -> failing.begin(position)).isInstanceOf(TargetDownException.class);
            two.nanos.addAndGet(Duration.ofMinutes(1).toNanos());
            assertThatThrownBy(() -> failing.begin(position)).isInstanceOf(OperatorNeededException.class);
            deliver(two.begin(two.source, MirrorOptions.defaults(), two.site, 1, position), "a");
        }
    }

    @Test
    void anUnreadableFileWithTheNameOfAClaimKeepsNoOtherFileFromAnEmptySite() throws IOException {
        two.source.put(SiteKeys.CLAIM, new byte[1]);
        two.source.put("a", new byte[] {7});
        MirrorDelivery delivery = new MirrorDelivery(
                two.withUnreadable(SiteKeys.CLAIM, new CorruptFileException("a chunk is lost")),
                two.cluster.bucketInfo(two.source.name()),
                MirrorOptions.defaults(),
                two.site,
                two.link(),
                new SourceNode(1, () -> 0));

        delivery.begin(new ManualPosition());
        deliver(delivery, "a");

        assertThat(two.copies.get("a")).containsExactly(7);
    }

    @Test
    void aVerificationAsksARunningMirrorForAFileThatWaitsAndReportsItIfItDoesNotCome() throws IOException {
        String name = two.source.name();
        two.mirror("log");
        two.source.append("log", new byte[2000]);
        FollowRule rule = FollowRule.mirror("offsite", 1, MirrorOptions.defaults());

        for (FollowRule given : List.of(rule, rule.pause())) {
            two.cluster.changeBucket(name, given::addTo);
            two.copyOf(name).verify(true, two.findings::add);

            assertThat(two.keys(MirrorCopy.Outcome.DIFFERENT)).containsExactly("log");
            assertThat(FollowRule.in(two.cluster.bucketInfo(name).settings(), "offsite"))
                    .contains(given.paused() ? given : given.resume());
        }
    }
}
