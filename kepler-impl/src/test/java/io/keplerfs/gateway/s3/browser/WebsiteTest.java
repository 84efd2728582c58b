package io.keplerfs.gateway.s3.browser;

import static io.keplerfs.gateway.s3.BucketPolicyTest.allow;
import static io.keplerfs.gateway.s3.BucketPolicyTest.putPolicy;
import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static io.keplerfs.gateway.s3.protocol.S3Error.ACCESS_DENIED;

import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.S3Cluster;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WebsiteTest {
    private static final String INDEX = "<IndexDocument><Suffix>index.html</Suffix></IndexDocument>";
    private static final String ERROR = "<ErrorDocument><Key>oops.html</Key></ErrorDocument>";

    private static S3Answer putWebsite(String bucket, String elements) {
        return ANN.put(bucket + "?website")
                .body("<WebsiteConfiguration>" + elements + "</WebsiteConfiguration>")
                .send();
    }

    private static String rule(String condition, String redirect) {
        return "<RoutingRules><RoutingRule><Condition>" + condition + "</Condition><Redirect>" + redirect
                + "</Redirect></RoutingRule></RoutingRules>";
    }

    /** Everybody may list the bucket, and read these pages. Each has its key as its text. */
    private static String newSite(String elements, String... pages) {
        String bucket = ANN.newBucket("x-amz-acl", "public-read");
        putWebsite(bucket, elements).isOk();
        for (String page : pages) {
            ANN.put(bucket + "/" + page)
                    .headers("x-amz-acl", "public-read", "Content-Type", "text/html")
                    .body(page)
                    .send()
                    .isOk();
        }
        return bucket;
    }

    private static String host(String bucket) {
        return bucket + "." + S3Cluster.WEB_DOMAIN;
    }

    private static S3Client.Request visit(String bucket, String path) {
        return ANONYMOUS.get(path).header("Host", host(bucket));
    }

    @Test
    void theConfigurationComesBackUntilItIsDeleted() {
        String bucket = newSite(INDEX, "index.html");
        ANN.get(bucket + "?website").send().has("IndexDocument/Suffix", "index.html");

        ANN.delete(bucket + "?website").send().hasStatus(204);

        ANN.get(bucket + "?website").send().isError(S3Error.NO_SUCH_WEBSITE_CONFIGURATION);
        visit(bucket, "index.html").send().isError(S3Error.NO_SUCH_WEBSITE_CONFIGURATION);
    }

    @Test
    void aFolderShowsItsIndex() {
        String bucket = newSite(INDEX, "index.html", "a b/index.html");

        visit(bucket, "").send().isOk().hasBody("index.html").hasHeader("Content-Type", "text/html");
        visit(bucket, "a b/").send().hasBody("a b/index.html");
        visit(bucket, "a b").send().hasStatus(302).hasHeader("Location", "/a%20b/");
        ANONYMOUS.head("").header("Host", host(bucket)).send().isOk().hasHeader("Content-Length", "10");
    }

    @Test
    void aRedirectToAFolderStaysOnTheSite() {
        String bucket = newSite(INDEX, "/evil.org/index.html");

        visit(bucket, "/evil.org").send().hasHeader("Location", "/%2Fevil.org/");
    }

    @Test
    void aPageFollowsConditionsAndRangesButNoParameters() {
        String bucket = newSite(INDEX, "index.html");
        String etag = visit(bucket, "?acl&versionId=1&partNumber=7&response-content-type=a")
                .send()
                .hasBody("index.html")
                .header("ETag");

        visit(bucket, "").header("If-None-Match", etag).send().hasStatus(304);
        visit(bucket, "").header("Range", "bytes=0-4").send().hasStatus(206).hasBody("index");
    }

    @Test
    void aWebsiteShowsOnlyWhatEverybodyMayRead() {
        String bucket = newSite(INDEX + ERROR);
        for (String key : List.of("secret", "oops.html", "folder/index.html")) {
            ANN.put(bucket + "/" + key)
                    .header("x-amz-website-redirect-location", "/there")
                    .body("secret")
                    .send()
                    .isOk();
        }

        ANN.get("secret").header("Host", host(bucket)).send().isError(ACCESS_DENIED);
        visit(bucket, "folder").send().isError(S3Error.NO_SUCH_KEY);
        ANN.put("secret").header("Host", host(bucket)).send().isError(S3Error.METHOD_NOT_ALLOWED);
    }

    @Test
    void anErrorShowsTheWholeErrorPageWithItsOwnStatus() {
        String bucket = newSite(INDEX + ERROR, "oops.html");
        ANN.put(bucket + "/secret").send().isOk();

        visit(bucket, "missing")
                .headers("Range", "bytes=0-1", "If-None-Match", "*")
                .send()
                .hasStatus(404)
                .hasBody("oops.html");
        visit(bucket, "secret").send().hasStatus(403).hasBody("oops.html");
    }

    @Test
    void aPageThatThePolicyWouldShowIsMissingAndNotForbidden() {
        String bucket = ANN.newBucket();
        putWebsite(bucket, INDEX).isOk();
        putPolicy(bucket, allow("s3:GetObject", "/open/*")).hasStatus(204);

        visit(bucket, "open/a").send().isError(S3Error.NO_SUCH_KEY);
        visit(bucket, "closed/a").send().isError(ACCESS_DENIED);
    }

    @Test
    void anObjectCanRedirect() {
        String bucket = newSite(INDEX);
        ANN.put(bucket + "/old")
                .headers("x-amz-acl", "public-read", "x-amz-website-redirect-location", "/new")
                .send()
                .isOk();

        visit(bucket, "old").send().hasStatus(301).hasHeader("Location", "/new");
    }

    @Test
    void aBucketCanRedirectEverything() {
        String bucket = newSite(
                "<RedirectAllRequestsTo><HostName>example.org</HostName><Protocol>https</Protocol></RedirectAllRequestsTo>");

        visit(bucket, "a/ü").send().hasStatus(301).hasHeader("Location", "https://example.org/a/%C3%BC");
    }

    @Test
    void aRuleRedirectsAPrefix() {
        String bucket = newSite(
                INDEX
                        + rule(
                                "<KeyPrefixEquals>old/</KeyPrefixEquals>",
                                "<ReplaceKeyPrefixWith>new/</ReplaceKeyPrefixWith>"),
                "old/a",
                "b");

        visit(bucket, "old/a").send().hasStatus(301).hasHeader("Location", "//" + host(bucket) + "/new/a");
        visit(bucket, "b").send().isOk();
    }

    @Test
    void aRuleRedirectsAfterAnError() {
        String bucket = newSite(
                INDEX
                        + rule(
                                "<HttpErrorCodeReturnedEquals>404</HttpErrorCodeReturnedEquals>",
                                "<HostName>example.org</HostName><ReplaceKeyWith>search</ReplaceKeyWith><HttpRedirectCode>307</HttpRedirectCode>"),
                "a");

        visit(bucket, "missing").send().hasStatus(307).hasHeader("Location", "//example.org/search");
        visit(bucket, "a").send().isOk();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<Protocol>ftp</Protocol>",
                "<HttpRedirectCode>200</HttpRedirectCode>",
                "<HostName>a&#10;b</HostName>",
                "<ReplaceKeyWith>a</ReplaceKeyWith><ReplaceKeyPrefixWith>b</ReplaceKeyPrefixWith>",
                ""
            })
    void aBadRedirectIsRefused(String redirect) {
        putWebsite(ANN.newBucket(), INDEX + rule("", redirect)).isError(S3Error.INVALID_ARGUMENT);
    }

    @Test
    void aWebsiteNeedsEitherAnIndexOrARedirect() {
        String bucket = ANN.newBucket();

        for (String elements : List.of(
                ERROR,
                INDEX.replace("index", "a/b"),
                INDEX + "<RedirectAllRequestsTo><HostName>a</HostName></RedirectAllRequestsTo>")) {
            putWebsite(bucket, elements).isError(S3Error.INVALID_ARGUMENT);
        }
    }
}
