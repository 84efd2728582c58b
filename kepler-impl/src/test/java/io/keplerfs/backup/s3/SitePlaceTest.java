package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.hash.Hashing;
import io.keplerfs.BucketSettings;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.mirror.MirrorTrial.SiteOwner;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.follow.targets.TargetLink;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Several sites share one bucket at a target of either kind. */
class SitePlaceTest {
    private static final SitePlace ROOT = new SitePlace("copy", "");

    /** The longest prefix and the longest name of a bucket leave the least room for a key. */
    private static final String PREFIX = "backups/" + "p".repeat(119) + "/";

    private static final SitePlace NESTED = ROOT.below("n".repeat(63));

    private interface Opener {
        Site open(String prefix, SitePlace place);
    }

    private record Text(String text) implements Site.Content {
        @Override
        public long sizeBytes() {
            return text.getBytes(UTF_8).length;
        }

        @Override
        public Site.Description description() {
            return new Site.Description("text/plain", Map.of(), Notes.NONE, List.of());
        }

        @Override
        public InputStream stream(long offset, long length) {
            return new ByteArrayInputStream(text.getBytes(UTF_8), (int) offset, (int) length);
        }
    }

    private final List<AutoCloseable> opened = new ArrayList<>();

    @TempDir
    Path home;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    private Opener start(String kind) throws IOException {
        if (kind.equals("kepler")) {
            KeplerNode node = KeplerNode.start(
                    KeplerOptions.inMemory("target", InMemoryNetwork.create()).build());
            opened.add(node);
            node.cluster().createBucket("copy", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            return (prefix, place) -> new KeplerSite(node.cluster(), place.bucket(), prefix + place.folder());
        }
        LoopbackS3Server server = LoopbackS3Server.start("kepler", home);
        opened.add(server);
        server.createBucket("copy");
        return (prefix, place) -> {
            TargetLink link = new TargetLink(
                    prefix.isEmpty() ? server.target() : server.target().withPrefix(prefix),
                    new UnpausedClock(),
                    Thread::new,
                    new Random(0));
            opened.add(link);
            return new S3Site(link, place);
        };
    }

    private static void put(Site site, String key) throws IOException {
        String sha256 = Hashing.sha256().hashString(key, UTF_8).toString();
        Origin origin = new Origin("a".repeat(32), sha256, Instant.EPOCH, new MirrorMark("c".repeat(16), 1));
        site.put(key, origin, new Text(key), Optional.empty());
    }

    private static List<String> keys(Site.Listing listing) throws IOException {
        List<String> keys = new ArrayList<>();
        Site.forEach(listing, line -> keys.add(line.key()));
        return keys;
    }

    @ParameterizedTest
    @ValueSource(strings = {"kepler", "s3"})
    void aFolderTakesKeysOfEveryLength(String kind) throws IOException {
        Site site = start(kind).open(PREFIX, NESTED);
        List<String> keys = new ArrayList<>();
        for (int length : List.of(390, 391, 501, 720, 721, 800, 801, 1024)) {
            keys.add(("k".repeat(99) + "/").repeat(11).substring(0, length - 1) + "x");
            keys.add("../" + "\u00e9".repeat((length - 3) / 2) + "x".repeat((length - 3) % 2));
        }
        for (String key : keys) {
            put(site, key);
        }

        assertThat(keys(site::list)).containsExactlyInAnyOrderElementsOf(keys);
        assertThat(site.listAfter("").files()).extracting(Site.Listed::key).containsExactlyInAnyOrderElementsOf(keys);
        for (String key : keys) {
            List<String> found = new ArrayList<>();
            for (Site.Listing listing : site.listingsOf(key, false)) {
                found.addAll(keys(listing));
            }
            assertThat(found).contains(key);
            Site.Entry entry = site.stat(key, Optional.empty()).orElseThrow();
            assertThat(site.open(entry).peek(0, entry.sizeBytes())).hasBinaryContent(key.getBytes(UTF_8));
            site.delete(key, entry.etag());
        }
        assertThat(keys(site::list)).isEmpty();
        assertThat(keys(site::listVersions)).hasSize(2 * keys.size()).hasSameElementsAs(keys);
    }

    @ParameterizedTest
    @ValueSource(strings = {"kepler", "s3"})
    void eachSiteSeesOnlyItsOwnObjects(String kind) throws IOException {
        Opener target = start(kind);
        Site root = target.open("shop/", ROOT);
        Site trash = target.open("shop/", ROOT.below("trash"));
        put(target.open("shop-2/", ROOT), "of-another-cluster");
        put(trash, "deleted");
        root.overwrite(SiteKeys.CATALOG, new byte[1]);
        root.overwrite(SiteKeys.LEASES + "1", new byte[1]);

        assertThat(SiteOwner.of(root, "photos", List.of()).kind()).isEqualTo(SiteOwner.Kind.NOBODY);
        put(root, "photo");

        assertThat(SiteOwner.of(root, "photos", List.of()).kind()).isEqualTo(SiteOwner.Kind.UNKNOWN);
        for (Site.Listing listing : List.<Site.Listing>of(root::list, root::listVersions, root::listNames)) {
            assertThat(keys(listing)).containsExactly("photo");
        }
        assertThat(keys(trash::list)).containsExactly("deleted");
        assertThat(keys(next -> root.listBelow(SiteKeys.LEASES, false, next))).containsExactly(SiteKeys.LEASES + "1");
        assertThat(keys(target.open("", ROOT)::list))
                .contains("shop/photo", "shop/.kepler/buckets/trash/deleted", "shop/.kepler/cluster");
    }

    @ParameterizedTest
    @ValueSource(strings = {"kepler", "s3"})
    void anObjectOfTheClusterIsReplacedOnlyAsItWasSeen(String kind) throws IOException {
        Site site = start(kind).open("shop/", ROOT);
        assertThat(site.read(SiteKeys.CATALOG, 10)).isEmpty();
        Instant before = site.now();

        String first = site.replace(SiteKeys.CATALOG, new byte[] {1}, Optional.empty());
        String second = site.replace(SiteKeys.CATALOG, new byte[] {2}, Optional.of(first));

        for (Optional<String> stale : List.of(Optional.<String>empty(), Optional.of(first))) {
            assertThatThrownBy(() -> site.replace(SiteKeys.CATALOG, new byte[] {3}, stale))
                    .isInstanceOf(PreconditionFailedException.class);
        }
        Site.Stored stored = site.read(SiteKeys.CATALOG, 10).orElseThrow();
        assertThat(stored.bytes()).containsExactly(2);
        assertThat(stored.etag()).isEqualTo(second);
        assertThat(stored.arrivedAt())
                .isBetween(before.minusSeconds(1), site.now().plusSeconds(1));
        site.delete(SiteKeys.CATALOG, second);
        assertThat(site.read(SiteKeys.CATALOG, 10)).isEmpty();
    }
}
