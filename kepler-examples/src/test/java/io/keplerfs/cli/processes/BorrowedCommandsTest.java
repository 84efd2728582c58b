package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.cli.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs a folder command, and the command of {@code aws s3} or rclone that it resembles, each on a {@link FolderScene} of its own. Both
 * must leave the same files, or KeplerFS must refuse and change nothing. In the tables, {@code ~} is the directory and {@code @} the
 * bucket.
 */
@Tag("long")
class BorrowedCommandsTest {
    private static final String SECRET = "correct horse battery staple";

    private static KeplerNode node;
    private static AccessKeys.Created key;
    private static int scenes;

    @TempDir
    private Path work;

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .clusterSecret(SECRET)
                .httpPort(0)
                .s3(s3 -> s3.withPort(0))
                .build());
        key = ClusterAdmin.of(node.cluster())
                .accessKeys()
                .create(AccessKeyOptions.named("clients")
                        .withRights(Rights.NONE
                                .with(Right.READ, Rights.EVERY_BUCKET)
                                .with(Right.WRITE, Rights.EVERY_BUCKET)
                                .with(Right.BUCKETS, Rights.EVERY_BUCKET)));
    }

    @AfterAll
    static void close() {
        node.close();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            sync ~/src s3://@/dst                                    | aws s3 sync ~/src s3://@/dst
            sync ~/src/ s3://@/dst/ --delete --exclude *.tmp         | aws s3 sync ~/src/ s3://@/dst/ --delete --exclude *.tmp
            sync s3://@/src ~/dst --delete --exclude cache/*         | aws s3 sync s3://@/src ~/dst --delete --exclude cache/*
            sync s3://@/src s3://@/dst --delete                      | aws s3 sync s3://@/src s3://@/dst --delete
            sync ~/src s3://@ --delete                               | aws s3 sync ~/src s3://@ --delete
            sync ~/empty s3://@/dst --delete --yes                   | aws s3 sync ~/empty s3://@/dst --delete
            sync ~/src s3://@/dst --delete --include *.jpg           | aws s3 sync ~/src s3://@/dst --delete --exclude * --include *.jpg
            sync ~/src s3://@/dst --exclude *.tmp --exclude !keep.tmp | aws s3 sync ~/src s3://@/dst --exclude *.tmp --include *keep.tmp
            put -r ~/src s3://@/dst                                  | aws s3 cp --recursive ~/src s3://@/dst
            get -r s3://@/src ~/new                                  | aws s3 cp --recursive s3://@/src ~/new
            cp --recursive s3://@/src s3://@/dst/                    | aws s3 cp --recursive s3://@/src s3://@/dst/
            cp s3://@/src/b.jpg s3://@/dst/                          | aws s3 cp s3://@/src/b.jpg s3://@/dst/
            cp s3://@/src/b.jpg s3://@/new                           | aws s3 cp s3://@/src/b.jpg s3://@/new
            mv --recursive s3://@/src s3://@/dst --exclude *.jpg     | aws s3 mv --recursive s3://@/src s3://@/dst --exclude *.jpg
            rm --recursive s3://@/src                                | aws s3 rm --recursive s3://@/src
            rm --recursive s3://@/src/ --exclude docs/*              | aws s3 rm --recursive s3://@/src/ --exclude docs/*
            sync ~/src kepler://@/dst --delete                       | rclone sync ~/src k:@/dst
            sync ~/src kepler://@/dst --delete --dry-run             | rclone sync ~/src k:@/dst --dry-run
            sync ~/src kepler://@/dst --delete --max-delete 4        | rclone sync ~/src k:@/dst --max-delete 4
            sync ~/src kepler://@/dst --delete --exclude cache/**    | rclone sync ~/src k:@/dst --exclude /cache/**
            sync ~/src kepler://@/dst --delete --exclude cache/      | rclone sync ~/src k:@/dst --exclude cache/
            sync ~/src kepler://@/dst --delete --exclude /a.txt      | rclone sync ~/src k:@/dst --exclude /a.txt
            sync ~/src kepler://@/dst --delete --exclude a.txt       | rclone sync ~/src k:@/dst --exclude a.txt
            sync kepler://@/src/ ~/dst/ --delete --include *.{jpg,md} | rclone sync k:@/src/ ~/dst/ --include *.{jpg,md}
            sync kepler://@/src ~/dst --no-clobber                   | rclone copy k:@/src ~/dst --ignore-existing
            sync kepler://@/src kepler://@/dst --delete --no-clobber | rclone sync k:@/src k:@/dst --ignore-existing
            put -r ~/src/ @/dst/ --include /docs/**                  | rclone copy ~/src/ k:@/dst/ --include /docs/**
            get -r @/src/ ~/dst --exclude **.jpg                     | rclone copy k:@/src/ ~/dst --exclude **.jpg
            cp -r @/src @/dst --no-clobber                           | rclone copy k:@/src k:@/dst --ignore-existing
            mv -r @/src/ @/new --include [a-b].*                     | rclone move k:@/src/ k:@/new --include [a-b].*
            mv -r @/src @/dst --no-clobber                           | rclone move k:@/src k:@/dst --ignore-existing
            rm -r @/src --include [^a-c]*.t??                        | rclone delete k:@/src --include [^a-c]*.t??
            rm -r @/src --exclude *.txt --exclude *.jpg              | rclone delete k:@/src --exclude *.txt --exclude *.jpg
            """)
    void bothLeaveTheSameFiles(String command, String lenders) throws Exception {
        FolderScene theirs = scene();
        FolderScene ours = scene();
        Map<String, String> before = ours.files();

        Terminal.Result lender = runLender(theirs, lenders);
        Terminal.Result kepler = runKepler(ours, command);

        assertThat(lender.exitCode()).as(lender.out()).isZero();
        assertThat(kepler.exitCode()).as(kepler.err()).isZero();
        assertThat(ours.files()).isEqualTo(theirs.files());
        assertThat(ours.files().equals(before)).as("nothing has changed").isEqualTo(command.contains("--dry-run"));
    }

    /** The lender changes files in each case, so the spelling is one that people use. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            sync ~/src s3://@/dst --exclude * --include *.jpg          | aws s3 sync ~/src s3://@/dst --exclude * --include *.jpg
            rm --recursive s3://@/src --exclude *.tmp --include c.tmp  | aws s3 rm --recursive s3://@/src --exclude *.tmp --include c.tmp
            sync ~/empty s3://@/dst --delete                           | aws s3 sync ~/empty s3://@/dst --delete
            sync s3://@/missing ~/dst --delete                         | aws s3 sync s3://@/missing ~/dst --delete
            cp --recursive ~/src s3://@/dst                            | aws s3 cp --recursive ~/src s3://@/dst
            mv --recursive s3://@/src ~/dst                            | aws s3 mv --recursive s3://@/src ~/dst
            sync ~/src kepler://@/dst --delete --max-delete 3          | rclone sync ~/src k:@/dst --max-delete 3
            sync ~/src kepler://@/dst --delete --exclude /docs/**.jpg  | rclone sync ~/src k:@/dst --exclude /docs/**.jpg
            sync ~/src kepler://@/dst --include *.jpg --exclude *      | rclone sync ~/src k:@/dst --include *.jpg --exclude *
            sync ~/src kepler://@/dst --delete --exclude {{.*[.]tmp}}  | rclone sync ~/src k:@/dst --exclude {{.*[.]tmp}}
            sync ~/src/a.txt kepler://@/dst --delete                   | rclone sync ~/src/a.txt k:@/dst
            """)
    void whatWouldMeanSomethingElseIsRefused(String command, String lenders) throws Exception {
        FolderScene theirs = scene();
        FolderScene ours = scene();
        Map<String, String> before = ours.files();

        Terminal.Result lender = runLender(theirs, lenders);
        Terminal.Result kepler = runKepler(ours, command);

        assertThat(theirs.files()).as(lender.out()).isNotEqualTo(before);
        assertThat(kepler.exitCode()).as(kepler.out()).isNotZero();
        assertThat(ours.files()).isEqualTo(before);
    }

    /** For aws, an include alone has no effect. KeplerFS follows rclone, which deletes less. */
    @Test
    void anIncludeAloneTakesOnlyItsFiles() throws Exception {
        bothLeaveTheSameFiles("rm --recursive s3://@/src --include *.jpg", "rclone delete k:@/src --include *.jpg");
    }

    private FolderScene scene() throws IOException {
        return FolderScene.create(node.cluster(), work, "scene" + scenes++);
    }

    private static Terminal.Result runKepler(FolderScene scene, String command) {
        Terminal terminal = new Terminal().calling(node).with("CLUSTER_SECRET", SECRET);
        return terminal.run(scene.arguments(command).toArray(String[]::new));
    }

    private Terminal.Result runLender(FolderScene scene, String command) throws Exception {
        List<String> words = new ArrayList<>(scene.arguments(command));
        String url = node.s3Uri().orElseThrow().toString();
        if (words.get(0).equals("aws")) {
            words.addAll(List.of("--endpoint-url", url));
        }
        words.set(0, ToolCheck.program(words.get(0)));
        Path log = work.resolve("lender.log");
        ProcessBuilder builder =
                new ProcessBuilder(words).redirectErrorStream(true).redirectOutput(log.toFile());
        // The user's own keys, proxies and settings stay out.
        builder.environment().keySet().retainAll(Set.of("PATH"));
        builder.environment().putAll(variables(url));
        Process lender = builder.start();
        try {
            assertThat(lender.waitFor(Daemons.PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .as("%s has ended", command)
                    .isTrue();
            return new Terminal.Result(lender.exitValue(), Files.readString(log), "");
        } finally {
            lender.destroyForcibly();
        }
    }

    private Map<String, String> variables(String url) {
        return Map.of(
                "HOME",
                work.toString(),
                "AWS_EC2_METADATA_DISABLED",
                "true",
                "AWS_DEFAULT_REGION",
                "us-east-1",
                "AWS_ACCESS_KEY_ID",
                key.key().id(),
                "AWS_SECRET_ACCESS_KEY",
                key.secret(),
                "RCLONE_CONFIG_K_TYPE",
                "s3",
                "RCLONE_CONFIG_K_PROVIDER",
                "Other",
                "RCLONE_CONFIG_K_ENDPOINT",
                url,
                "RCLONE_CONFIG_K_ACCESS_KEY_ID",
                key.key().id(),
                "RCLONE_CONFIG_K_SECRET_ACCESS_KEY",
                key.secret());
    }
}
