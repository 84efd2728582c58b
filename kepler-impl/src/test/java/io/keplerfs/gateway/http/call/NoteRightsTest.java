package io.keplerfs.gateway.http.call;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.Versions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.gateway.http.RealGateways;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.PathChange;
import io.keplerfs.json.NotesJson;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What keys with few rights can do with versions, notes and settings. The contract of buckets covers keys with all rights. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NoteRightsTest {
    private static final byte[] CONTENT = "private".getBytes(UTF_8);
    private static final Notes OWN = Notes.NONE.with("colour", "red");
    private static final Notes OF_S3 = OWN.with("s3.acl", "public");
    private static final PutOptions PUT = PutOptions.defaults();

    private final List<KeplerCluster> clients = new ArrayList<>();
    private RealGateways gateways;
    private Bucket embedded;
    private KeplerCluster user;

    @BeforeAll
    void start() throws Exception {
        gateways = RealGateways.withSecret(1);
        KeplerCluster node = gateways.nodes.get(0).cluster();
        node.createBucket("held", new BucketSettings(BucketSettings.Versioning.ON, true, OF_S3.pairs()));
        embedded = node.bucket("held");
        user = clientWith(Right.READ, Right.WRITE);
    }

    @AfterAll
    void close() {
        clients.forEach(KeplerCluster::close);
        gateways.close();
    }

    private KeplerCluster clientWith(Right... rights) throws IOException {
        Rights all = new Rights(
                Stream.of(rights).map(right -> new Rights.Grant(right, "*")).toList());
        Credentials key = gateways.keys()
                .create(AccessKeyOptions.named("test").withRights(all))
                .credentials();
        clients.add(KeplerCluster.connect(gateways.url(0), key));
        return clients.get(clients.size() - 1);
    }

    @Test
    void aNodeChangesAPathOnlyForAKeyThatReadsAndWrites() throws IOException {
        for (PathChange change : List.of(
                new PathChange.Move("renamed", false),
                new PathChange.Delete(),
                new PathChange.SetAttributes(Map.of("nio-owner", "ann")))) {
            embedded.put("path", CONTENT, PUT.withNotes(OWN.with("s3.tags", "{\"a\":\"b\"}")));
            for (Right only : List.of(Right.READ, Right.WRITE)) {
                InnerBucket bucket =
                        InnerBucket.of(clientWith(only).bucket("held")).orElseThrow();
                // A client sends a retry even if no gateway has offered the call.
                assertForbidden(() -> bucket.changePath(
                        "path", change, PUT.retryOf(VersionId.notBefore(System.currentTimeMillis(), 1))));
            }
            assertThat(user.bucket("held").find("path")).isPresent();
            // After a stall, a node may decline an id that the client has made, because that can be older than the
            // file.
            VersionId id = InnerBucket.require(embedded).newIdAsync().join();
            InnerBucket.of(user.bucket("held")).orElseThrow().changePath("path", change, PUT.retryOf(id));
        }

        assertThat(embedded.find("renamed").orElseThrow().notes().pairs()).containsKey("s3.tags");
        assertThat(embedded.find("path").orElseThrow().notes().pairs()).containsKeys("s3.tags", "nio-owner");
        String body = "{\"pairs\":{\"s3.acl\":\"public\"}}";
        assertThat(gateways.send("POST", gateways.url(0) + "/v1/attributes/held/path", RealGateways.ROOT, body)
                        .detail())
                .contains("is no attribute");
    }

    private static void assertForbidden(ThrowableAssert.ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOf(ForbiddenException.class);
    }

    @Test
    void theNotesOfS3AreShownOnlyToAKeyWithAllRights() throws Exception {
        embedded.put("shown", CONTENT, PUT.withNotes(OF_S3));
        PartUpload upload = embedded.partUploads().begin("parts", Optional.empty(), PUT.withNotes(OF_S3));
        Bucket bucket = user.bucket("held");

        assertThat(List.of(
                        bucket.head("shown", GetOptions.defaults()).notes(),
                        bucket.list("shown").iterator().next().notes(),
                        bucket.versions().list("shown").iterator().next().file().notes(),
                        bucket.copy("shown", "copy", PUT).notes(),
                        bucket.partUploads().get("parts", upload.id()).info().notes()))
                .containsOnly(OWN);
        assertThat(user.bucketInfo("held").settings().notes()).isEqualTo(OWN.pairs());
        assertThat(user.buckets()).contains(user.bucketInfo("held"));
        assertThat(clientWith(Right.READ, Right.WRITE, Right.BUCKETS)
                        .bucket("held")
                        .find("shown")
                        .map(FileInfo::notes))
                .contains(OF_S3);
    }

    @Test
    void aWriterCannotWriteOrRemoveTheNotesOfS3() throws Exception {
        Bucket bucket = user.bucket("held");
        bucket.put("own", CONTENT, PUT.withNotes(OWN));
        embedded.put("of-s3", CONTENT, PUT.withNotes(OF_S3));

        assertForbidden(() -> bucket.put("new", CONTENT, PUT.withNotes(OF_S3)));
        assertForbidden(() -> bucket.copy("own", "new", PUT.withNotes(OF_S3)));
        assertForbidden(() -> bucket.partUploads().begin("new", Optional.empty(), PUT.withNotes(OF_S3)));
        assertForbidden(
                () -> bucket.partUploads().begin("new", Optional.empty(), PUT).complete(PUT.withNotes(OF_S3)));
        assertForbidden(() -> bucket.annotate("own", Optional.empty(), notes -> OF_S3));
        assertForbidden(() -> bucket.annotate("of-s3", Optional.empty(), notes -> Notes.NONE));
        assertThat(embedded.find("new")).isEmpty();
    }

    @Test
    void aWriterCannotPassItsBytesOffAsThePartOfAnother() throws Exception {
        PartUpload begun = embedded.partUploads().begin("forged", Optional.empty(), PUT);
        String tag = begun.put(1, CONTENT).tag();
        embedded.put("other", new byte[1]);
        PartUpload upload = user.bucket("held").partUploads().get("forged", begun.id());
        PutOptions tagged = PUT.withNotes(Notes.NONE.withTag(tag));
        Piece other = new Piece("held", "other", Optional.empty(), 0, 1);

        assertForbidden(() -> upload.put(1, new ByteArrayInputStream(new byte[1]), tagged));
        assertForbidden(() -> upload.join(1, other, tagged));
        assertThat(upload.join(1, other, PUT).tag()).isNotEqualTo(tag);
    }

    @Test
    void theRightToMakeBucketsDoesNotDeleteThoseOfS3() throws Exception {
        gateways.nodes.get(0).cluster().createBucket("owned", BucketSettings.DEFAULTS.withNote("s3.owner", "ann"));

        assertForbidden(() -> clientWith(Right.BUCKETS).deleteBucket("owned"));
        clientWith(Right.READ, Right.WRITE, Right.BUCKETS).deleteBucket("owned");
    }

    @Test
    void aWriterCanHoldAVersionButNotReleaseIt() throws Exception {
        Bucket bucket = user.bucket("held");
        Hold retention = new Hold(Hold.Mode.GOVERNANCE, Instant.parse("2999-01-01T00:00:00Z"), false);
        FileInfo file = bucket.put("kept", CONTENT, PUT.withNotes(OWN.withHold(retention)));

        assertForbidden(() -> bucket.versions()
                .delete("kept", file.version(), DeleteOptions.defaults().withHoldOverridden()));
        assertForbidden(() -> bucket.versions().replaceNotes(file, OWN, true));
        FileInfo legal = bucket.versions().replaceNotes(file, OWN.withHold(retention.withLegal(true)), false);
        assertForbidden(() -> bucket.versions().replaceNotes(legal, file.notes(), false));
    }

    @Test
    void theRightToCreateBucketsDoesNotTakeOverThoseOfOthers() throws Exception {
        KeplerCluster creator = clientWith(Right.BUCKETS);
        BucketInfo seen = gateways.nodes.get(0).cluster().bucketInfo("held");

        assertForbidden(() -> creator.replaceSettings(seen, seen.settings().withoutNote("s3.acl")));
        assertForbidden(() -> creator.createBucket("other", seen.settings()));
        assertThat(creator.createBucket("held", BucketSettings.DEFAULTS)
                        .settings()
                        .notes())
                .isEqualTo(OWN.pairs());
    }

    @Test
    void removingAVersionTellsNothingOfItToAKeyThatCannotRead() throws Exception {
        FileInfo file = embedded.put("secret", CONTENT, PUT.withNotes(OWN).withMetadata(Map.of("a", "b")));
        Versions versions = clientWith(Right.WRITE).bucket("held").versions();

        assertForbidden(() -> versions.replaceNotes(file, OWN, false));
        FileInfo shown = versions.delete("secret", file.version(), DeleteOptions.defaults())
                .orElseThrow()
                .file();

        assertThat(shown.sizeBytes()).isZero();
        assertThat(shown.metadata()).isEmpty();
        assertThat(shown.notes()).isEqualTo(Notes.NONE);
    }

    @Test
    void aLinkShowsItsOwnVersionAndNoNotes() throws Exception {
        FileInfo old = embedded.put("linked", CONTENT, PUT.withNotes(OF_S3));
        embedded.put("linked", "new".getBytes(UTF_8));
        URI pinned = gateways.keys().signLink("held", "linked", Optional.of(old.version()), Duration.ofHours(1));
        URI current = gateways.keys().signLink("held", "linked", Optional.empty(), Duration.ofHours(1));

        var answer = gateways.send("GET", pinned + "&show=info", Credentials.NONE, "");

        assertThat(answer.body()).isEqualTo(CONTENT);
        assertThat(answer.headers().get(NotesJson.HEADER)).isNull();
        assertThat(gateways.send("GET", current + "&version=" + old.version(), Credentials.NONE, "")
                        .status())
                .isEqualTo(403);
    }

    @Test
    void aBodyThatLacksItsNotesStoresNothing() throws Exception {
        String url = gateways.url(0) + "/v1/files/held/framed?notes=after-content";

        for (String body :
                List.of("plain content", "\0\0\0\1x", "\0\0\0\1x\0\0\0\0", "\0\0\0\0{\"hold\":{\"legl\":true}}")) {
            assertThat(gateways.send("PUT", url, RealGateways.ROOT, body).status())
                    .isEqualTo(400);
        }

        assertThat(embedded.find("framed")).isEmpty();
        assertThat(gateways.send("PUT", url, RealGateways.ROOT, "\0\0\0\1x\0\0\0\2yz\0\0\0\0{}")
                        .status())
                .isEqualTo(200);
        assertThat(embedded.get("framed")).asString(UTF_8).isEqualTo("xyz");
    }

    @Test
    void anAppendTakesNotesAfterItsContent() throws Exception {
        String url = gateways.url(0) + "/v1/appends/held/noted?notes=after-content";

        for (String note : List.of("a", "b")) {
            assertThat(gateways.send(
                                    "POST",
                                    url,
                                    RealGateways.ROOT,
                                    "\0\0\0\1x\0\0\0\0{\"pairs\":{\"" + note + "\":\"yes\"}}")
                            .status())
                    .isEqualTo(200);
        }

        assertThat(embedded.get("noted")).asString(UTF_8).isEqualTo("xx");
        assertThat(embedded.find("noted").orElseThrow().notes().pairs()).containsKeys("a", "b");
    }
}
