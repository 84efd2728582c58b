package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.mirror.MirrorTrial;
import io.keplerfs.backup.s3.ProviderMock.Cloud;
import io.keplerfs.backup.site.Site;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.follow.targets.TargetsFile;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lets the AWS SDK fetch the credentials of a role from a mock on loopback, as a task on ECS does. It runs in a process with an
 * environment of its own, so that it finds no real credentials and asks no other host.
 */
@Tag("long")
class AwsCredentialsTest {
    private final AtomicInteger fetches = new AtomicInteger();

    @TempDir
    Path home;

    /** Reads the targets file, and prints what a trial comes to. */
    public static void main(String[] arguments) throws IOException {
        Target target =
                TargetsFile.merge(Optional.of(Path.of(arguments[0])), List.of()).get("offsite");
        try (TargetLink link = new TargetLink(target, new UnpausedClock(), Thread::new, new Random(1))) {
            Site site = new S3Site(link, "copy");
            System.out.println(MirrorTrial.refusal(site, target, MirrorOptions.defaults())
                    .map(MirrorTrial.Refusal::reason)
                    .orElse("the target takes the backup"));
        }
    }

    @Test
    void credentialsThatAreAboutToExpireAreRenewedAndOthersAreKept() throws Exception {
        try (ProviderMock server = new ProviderMock(Cloud.GOOGLE)) {
            assertThat(trial(server, true)).contains("the target takes the backup");

            assertThat(server.requests).hasSizeGreaterThan(2);
            assertSignedWith(server.requests.get(0), 1);
            server.requests.stream().skip(1).forEach(request -> assertSignedWith(request, 2));
            assertThat(fetches).hasValue(2);
        }
    }

    @Test
    void aProcessWithoutARoleIsToldSo() throws Exception {
        try (ProviderMock server = new ProviderMock(Cloud.GOOGLE)) {
            assertThat(trial(server, false)).contains("the AWS SDK has found no credentials for target offsite");
            assertThat(server.requests).isEmpty();
        }
    }

    private static void assertSignedWith(ProviderMock.Arrived request, int number) {
        assertThat(request.headers().getFirst("x-amz-security-token")).isEqualTo("token-" + number);
        assertThat(request.headers().getFirst("authorization"))
                .contains("Credential=id-" + number + "/", "x-amz-security-token");
    }

    private String trial(ProviderMock target, boolean hasRole) throws Exception {
        Path targets = Files.writeString(home.resolve("targets.json"), """
                {"offsite": {"kind": "s3", "url": "%s", "credentials": "aws"}}""".formatted(target.url()));
        HttpServer agent = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        agent.createContext("/role", this::issue);
        agent.start();
        Path output = home.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Duser.home=" + home,
                        "-cp",
                        System.getProperty("java.class.path"),
                        AwsCredentialsTest.class.getName(),
                        targets.toString())
                .directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().clear();
        builder.environment()
                .putAll(Map.of(
                        "HOME",
                        home.toString(),
                        "AWS_EC2_METADATA_DISABLED",
                        "true",
                        "AWS_CONTAINER_CREDENTIALS_FULL_URI",
                        "http://127.0.0.1:" + agent.getAddress().getPort() + (hasRole ? "/role" : "/none")));
        Process process = builder.start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES))
                    .as("the process has ended")
                    .isTrue();
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
            agent.stop(0);
        }
    }

    /** The SDK uses no credentials again that expire within a minute. */
    private void issue(HttpExchange exchange) throws IOException {
        int number = fetches.incrementAndGet();
        byte[] body = """
                {"AccessKeyId": "id-%1$d", "SecretAccessKey": "secret-%1$d", "Token": "token-%1$d", "Expiration": "%2$s"}""".formatted(number, Instant.now().plusSeconds(number == 1 ? 30 : 6 * 3600))
                .getBytes(UTF_8);
        exchange.sendResponseHeaders(200, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }
}
