package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.ForbiddenException;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.FollowerStatus.State;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.backup.s3.ProviderMock.Cloud;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.node.host.MachineClock;
import io.keplerfs.values.Target;
import io.keplerfs.values.TargetCredentials;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs a site against mocks of Google Cloud Storage and Cloudflare R2, with pages of two lines and parts of ten bytes. */
class ProvidersTest {
    private static final Origin ORIGIN =
            new Origin("a".repeat(32), "b".repeat(64), Instant.ofEpochMilli(5), new MirrorMark("c".repeat(16), 1));

    private ProviderMock server;
    private TargetLink link;
    private Site site;

    private record Text(String text) implements Site.Content {
        @Override
        public long sizeBytes() {
            return text.length();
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

    private void start(Cloud provider, UnaryOperator<Target> options) throws IOException {
        server = new ProviderMock(provider);
        Target target = options.apply(Target.s3("offsite", server.url(), "id", "secret"));
        link = new TargetLink(target, new MachineClock(() -> 0), Thread::new, new Random(1));
        site = new S3Site(link, "copy", 10, 2, Duration.ofMinutes(1));
    }

    @AfterEach
    void stop() {
        link.close();
        server.close();
    }

    private void put(String key, String text) throws IOException {
        site.put(key, ORIGIN, new Text(text), site.stat(key, Optional.empty()).map(Site.Entry::etag));
    }

    private void delete(String key) throws IOException {
        site.delete(key, site.stat(key, Optional.empty()).orElseThrow().etag());
    }

    private String read(String key, Optional<String> version) throws IOException {
        Site.Content content = site.open(site.stat(key, version).orElseThrow());
        try (InputStream bytes = content.stream(0, content.sizeBytes())) {
            return new String(bytes.readAllBytes(), UTF_8);
        }
    }

    private List<String> listed(boolean versions) throws IOException {
        List<String> lines = new ArrayList<>();
        Optional<String> next = Optional.empty();
        do {
            Site.Page page = versions ? site.listVersions(next) : site.list(next);
            for (Site.Listed file : page.files()) {
                lines.add(file.key() + "=" + (file.marker() ? "deleted" : read(file.key(), file.version())));
            }
            next = page.next();
        } while (next.isPresent());
        return lines;
    }

    @ParameterizedTest
    @EnumSource
    void eachFileComesBackUnderItsOwnKey(Cloud provider) throws IOException {
        start(provider, target -> target);
        List<String> keys = List.of("a b+c", "caf\u00e9", "cafe\u0301", ".well-known/acme-challenge/x", "gone", "z");
        for (String key : keys) {
            put(key, "text " + keys.indexOf(key));
        }
        put("large", "more than ten bytes, so three parts");
        put("z", "new");
        delete("gone");

        assertThat(listed(false))
                .containsExactlyInAnyOrder(
                        "a b+c=text 0",
                        "caf\u00e9=text 1",
                        "cafe\u0301=text 2",
                        ".well-known/acme-challenge/x=text 3",
                        "large=more than ten bytes, so three parts",
                        "z=new");
        assertThat(site.listAfter("d").files()).extracting(Site.Listed::key).containsExactly("large", "z");
    }

    @Test
    void theGenerationsOfGoogleBecomeVersionsAndDeleteMarkers() throws IOException {
        start(Cloud.GOOGLE, target -> target);
        put("a", "1");
        put("b", "1");
        put("b", "2");
        delete("b");
        put("b", "3");
        put("b", "4");
        put("c", "1");
        delete("c");

        assertThat(site.keepsVersions()).isTrue();
        assertThat(listed(true)).containsExactly("a=1", "b=4", "b=3", "b=deleted", "b=2", "b=1", "c=deleted", "c=1");
    }

    @Test
    void unreadableVersioningDoesNotCountAndAWrongKeyIsNotTakenForIt() throws IOException {
        start(Cloud.R2, target -> target);
        assertThat(site.keepsVersions()).isFalse();
        assertThat(site.whyNoVersions()).contains("GetBucketVersioning got 403");

        server.denies = request -> true;
        assertThatThrownBy(site::keepsVersions)
                .isInstanceOf(ForbiddenException.class)
                .hasMessageContaining("ListObjectsV2");
    }

    @Test
    void aKeyThatMayNotListVersionsStillListsTheCurrentFiles() throws IOException {
        start(Cloud.GOOGLE, target -> target);
        server.denies = request -> request.uri().contains("versions=");
        put("a", "1");

        assertThat(listed(false)).containsExactly("a=1");
    }

    @Test
    void onlyCopiesAreArchivedAndEveryObjectIsEncrypted() throws IOException {
        start(Cloud.GOOGLE, target -> target.withStorageClass("glacier").withKmsKeyId("alias/backup"));
        for (String key : List.of("a", ".kepler/files/a", "a//b", ".kepler/claim", ".kepler/index/1")) {
            put(key, "x");
        }
        put("large", "more than ten bytes");

        assertThat(server.requests)
                .filteredOn(request -> request.headers().containsKey("x-amz-storage-class"))
                .extracting(ProviderMock.Arrived::name)
                .containsExactly("a", ".kepler/files/a", EscapedNames.of("a//b"), "large");
        assertThat(server.requests)
                .filteredOn(request -> "aws:kms".equals(request.headers().getFirst("x-amz-server-side-encryption")))
                .hasSize(6)
                .allMatch(request -> request.headers().containsValue(List.of("alias/backup")));
        assertThat(read(".kepler/claim", Optional.empty())).isEqualTo("x");
        assertThatThrownBy(() -> read("a", Optional.empty()))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContainingAll("is archived", "GetObject 'a'");
    }

    @Test
    void credentialsThatExpireOnTheWayAreReplaced() throws IOException {
        AtomicReference<String> token = new AtomicReference<>("old");
        start(
                Cloud.GOOGLE,
                target -> target.withCredentials(() -> TargetCredentials.temporary("id", "s", token.get())));
        server.denies = request -> {
            token.set("new");
            return request.headers().getFirst("x-amz-security-token").equals("old");
        };

        assertThat(site.keepsVersions()).isTrue();
        assertThat(server.requests.get(1).headers().getFirst("Authorization")).contains("x-amz-security-token");
    }

    @Test
    void requestsGoThroughTheProxyWithItsLogin() throws IOException {
        start(
                Cloud.GOOGLE,
                target -> Target.s3("offsite", "http://127.0.0.1:1", "id", "secret")
                        .withProxy(target.url().toString().replace("//", "//me:p%40ss@")));

        assertThat(site.keepsVersions()).isTrue();
        assertThat(server.requests.get(0).uri()).startsWith("http://127.0.0.1:1/copy");
        assertThat(server.requests.get(0).headers().getFirst("Proxy-Authorization"))
                .isEqualTo("Basic bWU6cEBzcw==");
    }

    @Test
    @Tag("long")
    void addingAMirrorStoresItAndTellsWhatIsWrong() throws IOException {
        start(Cloud.R2, target -> target.withBucket("copy"));
        Target proxied =
                Target.kepler("other", "http://127.0.0.1:1", "id", "secret").withProxy(server.url());
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .targets(List.of(link.target(), proxied, Target.s3("down", "http://127.0.0.1:1", "id", "secret")))
                .build())) {
            node.cluster().createBucket("photos");
            Mirrors mirrors = ClusterAdmin.of(node.cluster()).mirrors();
            MirrorOptions noHistory = MirrorOptions.defaults().withHistory(false);

            FollowerStatus unversioned = mirrors.add("photos", "offsite", MirrorOptions.defaults());
            assertThat(unversioned.state()).isEqualTo(State.STOPPED);
            assertThat(unversioned.problem()).contains("GetBucketVersioning", "--no-history");

            server.denies = request ->
                    !request.method().matches("GET|HEAD") || request.uri().contains("/v1/");
            assertThat(mirrors.add("photos", "offsite", noHistory).problem()).contains("CreateMultipartUpload");
            assertThat(mirrors.add("photos", "other", MirrorOptions.defaults()).problem())
                    .contains("target other: describe bucket photos");
            assertThat(mirrors.add("photos", "down", noHistory).state()).isEqualTo(State.RETRYING);
            assertThat(mirrors.list()).hasSize(3);
        }
    }
}
