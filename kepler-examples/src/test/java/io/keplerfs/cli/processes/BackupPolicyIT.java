package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Prepares a real MinIO with the policy and the commands of docs/operating/backup-targets.md. With that key, a mirror and a restore work,
 * and no command removes or overwrites a version.
 */
@Tag("long")
class BackupPolicyIT {
    private static final Path PAGE = Path.of("..", "docs", "operating", "backup-targets.md");
    private static final String SECRET = "the-secret-of-the-mirror";

    @TempDir
    private Path home;

    private OffsiteServer minio;
    private String mc;

    @Test
    void theKeyOfTheManualMakesABackupAndCannotDestroyIt() throws Exception {
        Optional<String> client = minioClient();
        ToolCheck.require(client.isPresent(), "mc, the client of MinIO, is not installed");
        mc = client.orElseThrow();
        try (OffsiteServer server = OffsiteServer.start("minio", Files.createDirectory(home.resolve("offsite")))) {
            minio = server;
            followTheManual();
            addKeyWithoutDenial();
            Path targets = Files.writeString(
                    Files.createFile(
                            home.resolve("targets.json"),
                            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))),
                    "{%s, %s}".formatted(targetOfPage(), target("loose", "loose", "loose")));
            try (Daemons node = Daemons.prepare(
                    Files.createDirectory(home.resolve("data")), 1, Map.of("TARGETS_FILE", targets.toString()))) {
                node.startAll();
                try (KeplerCluster cluster = node.a().connect()) {
                    backUpAndTryToDestroy(node, cluster);
                }
            }
            protectAnExistingBucket();
        }
    }

    private void backUpAndTryToDestroy(Daemons node, KeplerCluster cluster) throws Exception {
        String url = " --url " + node.a().url();
        Bucket photos = cluster.createBucket("photos");
        photos.put("kept", "first".getBytes(UTF_8));
        photos.put("deleted", new byte[1]);
        assertThat(RecoveryPage.shell(home, "kepler mirror add photos offsite" + url))
                .doesNotContain("can remove versions");
        awaitMirror(cluster);
        photos.put("kept", "second".getBytes(UTF_8));
        photos.delete("deleted");
        awaitMirror(cluster);
        assertThat(minio.client()
                        .listObjectsV2(list -> list.bucket("copy").prefix("deleted"))
                        .contents())
                .isEmpty();
        assertThat(RecoveryPage.shell(home, "kepler mirror restore offsite drill --targets targets.json" + url))
                .contains("1 restored");

        assertThat(RecoveryPage.shell(home, "kepler mirror add photos loose" + url))
                .contains("warning: the access key of target 'loose' can remove versions");
        await().atMost(Daemons.PATIENCE).until(() -> node.logs().contains("target 'loose' can remove versions"));
        assertThat(node.logs()).doesNotContain("target 'offsite' can remove versions");
        var trace =
                minio.client().listObjectVersions(list -> list.bucket("loose").prefix(".kepler/notes/"));
        assertThat(trace.versions()).isEmpty();
        assertThat(trace.deleteMarkers()).isEmpty();

        List<String> before = versions();
        assertThat(before).hasSizeGreaterThan(3);
        String oneVersion = currentVersion("copy");
        for (String command : List.of(
                "rm --version-id " + oneVersion + " mirror/copy/kept",
                "rm --versions --force mirror/copy/kept",
                "rm --recursive --versions --force mirror/copy",
                "rm --purge --force mirror/copy/kept",
                "rm --version-id " + oneVersion + " offsite/copy/kept",
                "rb --force mirror/copy",
                "version suspend mirror/copy",
                "ilm rule add --noncurrent-expire-days 1 mirror/copy")) {
            assertThat(mc(command)).as(command).isNotZero();
            assertThat(versions()).as(command).containsAll(before);
        }
        assertThatThrownBy(() -> overwrite("copy", oneVersion)).isInstanceOf(S3Exception.class);
        assertThat(content("copy", oneVersion)).isEqualTo("second");

        renewRetention(oneVersion);
        photos.put("kept", "third".getBytes(UTF_8));
        awaitMirror(cluster);
        assertThat(content("copy", currentVersion("copy"))).isEqualTo("third");

        // The last step of the move from a bucket without Object Lock.
        RecoveryPage.shell(home, "kepler mirror remove photos loose" + url);
        assertThat(mc("rm --purge --force loose/loose/kept")).isZero();
        assertThat(mc("admin user disable offsite loose")).isZero();
        assertThat(mc("ls loose/loose")).isNotZero();
    }

    /** The weekly command of the manual extends the retention of a current copy, and adds no version. */
    private void renewRetention(String version) throws Exception {
        Instant first = retainedUntil(version);
        assertThat(first).isAfter(Instant.now().plus(Duration.ofDays(29)));
        await().until(() -> Instant.now().plus(Duration.ofDays(30)).isAfter(first.plusSeconds(2)));
        assertThat(mc(renewalOfPage())).isZero();
        assertThat(retainedUntil(version)).isAfter(first);
        assertThat(currentVersion("copy")).isEqualTo(version);
    }

    /** Without a retention, which is also the state after one has ended, Object Lock and the policy let an overwrite pass. */
    private void protectAnExistingBucket() throws Exception {
        Files.writeString(home.resolve("earlier.json"), blockOfPage("json").replace(":::copy", ":::earlier"));
        assertThat(mc("mb --with-lock offsite/earlier")).isZero();
        assertThat(mc("admin policy create offsite earlier earlier.json")).isZero();
        assertThat(mc("admin policy attach offsite earlier --user mirror")).isZero();
        String version = minio.client()
                .putObject(put -> put.bucket("earlier").key("kept"), RequestBody.fromString("first"))
                .versionId();
        overwrite("earlier", version);
        assertThat(content("earlier", version)).isEqualTo("junk");

        assertThat(mc(renewalOfPage().replace("/copy", "/earlier"))).isZero();
        assertThatThrownBy(() -> overwrite("earlier", version)).isInstanceOf(S3Exception.class);
    }

    private static String renewalOfPage() throws IOException {
        return Files.readString(PAGE)
                .lines()
                .filter(line -> line.startsWith("mc retention set --recursive"))
                .findFirst()
                .orElseThrow()
                .substring("mc ".length());
    }

    /** MinIO lets a put name the version that it replaces. */
    private void overwrite(String bucket, String version) {
        try (S3Client mirror = new S3Endpoint(URI.create(minio.url()), "mirror", SECRET)
                .configure(S3Client.builder())
                .httpClientBuilder(Apache5HttpClient.builder())
                .build()) {
            mirror.putObject(
                    put -> put.bucket(bucket)
                            .key("kept")
                            .overrideConfiguration(call -> call.putRawQueryParameter("versionId", version)),
                    RequestBody.fromString("junk"));
        }
    }

    private String currentVersion(String bucket) {
        return minio.client()
                .headObject(head -> head.bucket(bucket).key("kept"))
                .versionId();
    }

    private String content(String bucket, String version) {
        return minio.client()
                .getObjectAsBytes(get -> get.bucket(bucket).key("kept").versionId(version))
                .asUtf8String();
    }

    private Instant retainedUntil(String version) {
        return minio.client()
                .getObjectRetention(get -> get.bucket("copy").key("kept").versionId(version))
                .retention()
                .retainUntilDate();
    }

    private void followTheManual() throws Exception {
        Files.writeString(home.resolve("policy.json"), blockOfPage("json"));
        for (String line : blockOfPage("sh").lines().toList()) {
            assertThat(line).startsWith("mc ");
            assertThat(mc(line.substring("mc ".length()).replace("SECRET", SECRET)))
                    .as(line)
                    .isZero();
        }
    }

    /** At AWS, this policy would be enough. */
    private void addKeyWithoutDenial() throws Exception {
        JsonObject policy = JsonParser.parseString(blockOfPage("json").replace(":::copy", ":::loose"))
                .getAsJsonObject();
        policy.getAsJsonArray("Statement")
                .asList()
                .removeIf(
                        one -> one.getAsJsonObject().get("Effect").getAsString().equals("Deny"));
        Files.writeString(home.resolve("loose.json"), policy.toString());
        minio.createBucket("loose", true);
        assertThat(mc("admin user add offsite loose " + SECRET)).isZero();
        assertThat(mc("admin policy create offsite loose loose.json")).isZero();
        assertThat(mc("admin policy attach offsite loose --user loose")).isZero();
    }

    private static String blockOfPage(String language) throws IOException {
        String page = Files.readString(PAGE);
        String opening = "```" + language + "\n";
        int start = page.indexOf(opening, page.indexOf("## At an S3 server")) + opening.length();
        return page.substring(start, page.indexOf("```", start));
    }

    /** The example for MinIO, with the address and the key of this server, which has no certificate. */
    private String targetOfPage() throws IOException {
        String example = Files.readString(PAGE)
                .lines()
                .filter(line -> line.contains("minio.example.com"))
                .findFirst()
                .orElseThrow();
        JsonObject target = JsonParser.parseString(example).getAsJsonObject().getAsJsonObject("offsite");
        target.remove("caFile");
        target.addProperty("url", minio.url());
        target.addProperty("accessKeyId", "mirror");
        target.addProperty("secretAccessKey", SECRET);
        return "\"offsite\": " + target;
    }

    private String target(String name, String bucket, String key) {
        return """
                "%s": {"kind": "s3", "url": "%s", "bucket": "%s", "accessKeyId": "%s", "secretAccessKey": "%s"}""".formatted(name, minio.url(), bucket, key, SECRET);
    }

    private List<String> versions() {
        return minio.client().listObjectVersions(list -> list.bucket("copy")).versions().stream()
                .map(ObjectVersion::versionId)
                .toList();
    }

    private static void awaitMirror(KeplerCluster cluster) {
        Instant changed = Instant.now();
        await("the mirror has caught up").atMost(Daemons.PATIENCE).until(() -> {
            Instant asked = Instant.now();
            FollowerStatus status = ClusterAdmin.of(cluster).mirrors().list().stream()
                    .filter(one -> one.target().equals("offsite"))
                    .findFirst()
                    .orElseThrow();
            assertThat(status.problem()).isEmpty();
            assertThat(status.failedKeys()).isZero();
            return status.lag().map(asked::minus).filter(changed::isBefore).isPresent();
        });
    }

    /** Runs MinIO's client, and returns its exit code. The alias offsite has the key of the owner, and mirror that of the manual. */
    private int mc(String arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(mc));
        command.addAll(List.of(arguments.split(" ")));
        Map<String, String> variables = Map.of(
                "HOME", home.toString(),
                "MC_UPDATE", "off",
                "MC_HOST_offsite", login(OffsiteServer.KEY_ID, OffsiteServer.SECRET),
                "MC_HOST_loose", login("loose", SECRET),
                "MC_HOST_mirror", login("mirror", SECRET));
        return Daemon.builder(command, variables, home.resolve("mc.log"))
                .directory(home.toFile())
                .start()
                .waitFor();
    }

    private String login(String key, String secret) {
        return minio.url().replace("//", "//" + key + ":" + secret + "@");
    }

    /** The Midnight Commander has the same name, and may come first on the path. */
    private static Optional<String> minioClient() throws IOException {
        for (String directory : System.getenv("PATH").split(File.pathSeparator, -1)) {
            Path program = Path.of(directory, "mc");
            if (Files.isRegularFile(program) && Files.isExecutable(program)) {
                Process version = new ProcessBuilder(program.toString(), "--version").start();
                if (new String(version.getInputStream().readAllBytes(), UTF_8).contains("MinIO")) {
                    return Optional.of(program.toString());
                }
            }
        }
        return Optional.empty();
    }
}
