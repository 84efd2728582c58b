package io.keplerfs.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Consistency;
import io.keplerfs.Copy;
import io.keplerfs.Credentials;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A Deny of a bucket's policy binds the HTTP port. {@link WaysOutTest} and {@code WaysInTest} walk the ways that lead there. */
@NullMarked
class DenialsTest {
    private static final byte[] CONTENT = {1};
    private static final PutOptions PUT = PutOptions.defaults();

    private static RealGateways node;
    private static KeplerCluster app;

    private final String name = UUID.randomUUID().toString();
    private final Bucket bucket = app.bucket(name);

    @BeforeAll
    static void start() throws Exception {
        node = RealGateways.withSecret(1);
        Rights rights = Rights.NONE.with(Right.READ, "*").with(Right.WRITE, "*");
        Credentials key = node.keys()
                .create(AccessKeyOptions.named("app").withRights(rights).withUser(User.of("app")))
                .credentials();
        app = KeplerCluster.connect(node.url(0), key);
    }

    @AfterAll
    static void stop() {
        app.close();
        node.close();
    }

    /** @param statement the rest of a Deny, with single quotes, and with a dollar for the ARN of the bucket */
    private void deny(String statement) throws IOException {
        create(("{'Statement':{'Effect':'Deny'," + statement + "}}")
                .replace('\'', '"')
                .replace("\"$", "\"arn:aws:s3:::" + name));
    }

    private void create(String policy) throws IOException {
        KeplerCluster embedded = node.nodes.get(0).cluster();
        embedded.createBucket(
                name,
                BucketSettings.DEFAULTS
                        .withVersioning(BucketSettings.Versioning.ON)
                        .withHolds()
                        .withNote(S3Notes.POLICY, policy));
        embedded.bucket(name).put("hr/pay", CONTENT);
        embedded.bucket(name).put("app/file", CONTENT);
    }

    private static void assertDenied(ThrowingCallable... calls) {
        assertThat(calls)
                .allSatisfy(call -> assertThatThrownBy(call)
                        .isInstanceOf(ForbiddenException.class)
                        .hasMessageContaining("the policy of bucket"));
    }

    @Test
    void everyRouteWithABucketIsDeniedUnlessItIsNamedHere() throws IOException {
        deny("'Principal':'*','Action':'*','Resource':['$','$/*']");
        List<String> passing = new ArrayList<>();

        for (String line : node.get(0, "/", RealGateways.ROOT)
                .text()
                .lines()
                .filter(text -> text.contains("{bucket}"))
                .toList()) {
            String template = line.substring(line.indexOf('/'));
            String path = template.replace("{bucket}", name).replaceAll("\\{\\w+}", "file");
            for (String method : line.substring(0, line.indexOf('/')).strip().split(", ", -1)) {
                int status = node.send(method, node.url(0) + path, RealGateways.ROOT, "{}")
                        .status();
                assertThat(status).as(method + " " + template).isLessThan(500);
                if (status != 403 && !method.equals("HEAD") && !template.startsWith("/v1/mirrors/")) {
                    passing.add(method + " " + template);
                }
            }
        }

        assertThat(passing)
                .containsExactlyInAnyOrder(
                        // These touch no file.
                        "PUT /v1/buckets/{bucket}",
                        "GET /v1/buckets/{bucket}/settings",
                        "GET /v1/buckets/{bucket}/usage",
                        "POST /v1/buckets/{bucket}/usage",
                        "PUT /v1/buckets/{bucket}/quota",
                        "DELETE /v1/buckets/{bucket}/quota",
                        "POST /v1/key-checks/{bucket}",
                        // These are judged by their bodies, as the other tests show.
                        "PUT /v1/buckets/{bucket}/settings",
                        "POST /v1/deletes/{bucket}",
                        "POST /v1/copies/{bucket}");
    }

    @Test
    void noCallTellsOfAFileThatItsUserMustNotRead() throws IOException {
        deny("'Principal':{'AWS':'app'},'Action':'s3:GetObject','Resource':'$/hr/*'");
        FileInfo pay = node.nodes.get(0).cluster().bucket(name).find("hr/pay").orElseThrow();

        assertDenied(
                () -> bucket.get("hr/pay"),
                () -> bucket.versions().snapshot("hr/pay", pay.version(), GetOptions.defaults()),
                () -> bucket.copy("hr/pay", "mine", PUT),
                () -> app.bucket("box").join("mine", List.of(Piece.of(pay)), PUT),
                () -> {
                    throw app.bucket("box")
                            .copyBatch(List.of(Copy.of(Piece.of(pay), "mine")))
                            .get(0)
                            .failure()
                            .orElseThrow();
                },
                () -> bucket.listPage(ListOptions.prefix("")),
                () -> bucket.listPage(ListOptions.prefix("hr/p")),
                () -> bucket.changePage(Optional.empty()));
        assertThatThrownBy(() -> bucket.head("hr/pay", GetOptions.defaults().withConsistency(Consistency.LOCAL)))
                .isInstanceOf(ForbiddenException.class);
        assertThat(bucket.get("app/file")).isEqualTo(CONTENT);
        assertThat(bucket.list("app/")).hasSize(1);
        assertThat(node.get(0, "/v1/files/" + name + "/hr/pay", RealGateways.ROOT)
                        .status())
                .isEqualTo(200);
    }

    @Test
    void aUserListsItsOwnFolderIfAllOthersAreDenied() throws IOException {
        deny("'Principal':'*','Action':'s3:GetObject','NotResource':'$/${aws:username}/*'");

        assertThat(bucket.list("app/")).hasSize(1);
        assertDenied(() -> bucket.listPage(ListOptions.prefix("app")));
    }

    @Test
    void oneDeniedKeyRefusesABulkDelete() throws IOException {
        deny("'Principal':'*','Action':'s3:DeleteObject','Resource':'$/hr/*'");

        assertThat(node.send(
                                "POST",
                                node.url(0) + "/v1/deletes/" + name,
                                RealGateways.ROOT,
                                "{\"files\":[{\"key\":\"app/file\"},{\"key\":\"hr/pay\"}]}")
                        .status())
                .isEqualTo(403);
        assertDenied(() -> bucket.delete("hr/pay"));
        assertThat(bucket.list("")).hasSize(2);
    }

    @Test
    void versionsAndHoldsHaveActionsOfTheirOwn() throws IOException {
        deny("'Principal':'*','Action':['s3:DeleteObjectVersion','s3:PutObjectRetention'],'Resource':'$/*'");
        Notes held = Notes.NONE.withHold(
                Hold.NONE.withRetention(Hold.Mode.GOVERNANCE, Instant.now().plusSeconds(60)));
        FileInfo file = bucket.put("a", CONTENT);

        assertDenied(
                () -> bucket.versions().delete("a", file.version(), DeleteOptions.defaults()),
                () -> bucket.put("a", CONTENT, PUT.withNotes(held)),
                () -> bucket.copy("a", "b", PUT.withNotes(held)),
                () -> bucket.beginParts("a", PUT.withNotes(held)),
                () -> bucket.annotate("a", Optional.empty(), notes -> held));
        assertThat(bucket.delete("a")).isTrue();
    }

    @Test
    void aHeaderOfS3FulfilsNoCondition() throws IOException {
        deny(
                "'Principal':'*','Action':'s3:PutObject','Resource':'$/*','Condition':{'Null':{'s3:x-amz-server-side-encryption':'true'}}");

        assertThat(node.send(
                                "PUT",
                                node.url(0) + "/v1/files/" + name + "/a",
                                RealGateways.ROOT,
                                "",
                                "x-amz-server-side-encryption",
                                "AES256")
                        .status())
                .isEqualTo(403);
    }

    @Test
    void aConditionOnTheAddressIsJudged() throws IOException {
        deny(
                "'Principal':'*','Action':'*','Resource':'$/*','Condition':{'NotIpAddress':{'aws:SourceIp':'127.0.0.0/8'}}");

        assertThat(bucket.list("")).hasSize(2);
    }

    @Test
    void aConditionOnTheTagsOfAFileCountsAgainstTheCaller() throws IOException {
        deny(
                "'Principal':'*','Action':'s3:GetObject','Resource':'$/hr/*','Condition':{'StringEquals':{'s3:ExistingObjectTag/secret':'yes'}}");

        assertDenied(() -> bucket.get("hr/pay"));
    }

    @Test
    void theOwnerCanAlwaysRemoveThePolicyButChangeNothingElse() throws IOException {
        deny("'Principal':'*','Action':'*','Resource':['$','$/*']");

        try (KeplerCluster root = KeplerCluster.connect(node.url(0), RealGateways.ROOT)) {
            assertDenied(() -> root.changeBucket(name, settings -> settings.withNote("s3.cors", "")));
            root.changeBucket(name, settings -> settings.withoutNote(S3Notes.POLICY));
        }
        assertThat(bucket.get("hr/pay")).isEqualTo(CONTENT);
    }

    @Test
    void aRestoreWritesItsFilesUnderThePolicyThatItHasBrought() throws IOException {
        deny("'Principal':'*','Action':'*','Resource':'$/*'");

        try (KeplerCluster root = KeplerCluster.connect(node.url(0), RealGateways.ROOT)) {
            root.changeBucket(name, settings -> settings.withNote(S3Notes.RESTORING, ""));
            root.bucket(name).put("a", CONTENT);
        }
        assertDenied(() -> bucket.get("a"));
    }

    @Test
    void aPolicyThatDoesNotParseDeniesEverything() throws IOException {
        create("{");

        assertDenied(() -> bucket.get("app/file"));
    }
}
