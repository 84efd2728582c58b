package io.keplerfs.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.mirror.MirrorTrial;
import io.keplerfs.backup.s3.ProviderMock.Cloud;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.Target;
import io.keplerfs.values.TargetCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tells a target that refuses a backup from one that is down. */
class TargetRefusalTest {
    private static TargetLink linkTo(Target target) {
        return new TargetLink(target, new UnpausedClock(), Thread::new, new Random(1));
    }

    private static Optional<String> refusalOf(Target target) throws IOException {
        try (TargetLink link = linkTo(target)) {
            return MirrorTrial.refusal(
                            new S3Site(link, target.bucket().orElse("copy")), target, MirrorOptions.defaults())
                    .map(MirrorTrial.Refusal::reason);
        }
    }

    @Test
    void aWrongKeyAMissingBucketAndAPrefixWithinAnotherBackupAreRefusals(@TempDir Path home) throws IOException {
        try (LoopbackS3Server server = LoopbackS3Server.start("kepler", home)) {
            server.createBucket("copy");
            Target target = server.target();
            try (TargetLink link = linkTo(target.withPrefix("shop"))) {
                new S3Site(link, "copy").overwrite(SiteKeys.CLAIM, new byte[1]);
            }

            assertThat(refusalOf(target.withPrefix("shop"))).isEmpty();
            assertThat(refusalOf(target.withPrefix("shop-staging"))).isEmpty();
            assertThat(refusalOf(target.withPrefix("shop/a/staging")).orElseThrow())
                    .contains("shop/.kepler/claim");
            assertThat(refusalOf(target.withBucket("other")).orElseThrow()).contains("does not exist");
            assertThat(refusalOf(target.withCredentials(() -> TargetCredentials.of("id", "wrong")))
                            .orElseThrow())
                    .contains("refuses the access key");
        }
    }

    @Test
    void aKeyThatMayOnlyReadIsARefusalAndAnOutageIsNone() throws IOException {
        Target target;
        try (ProviderMock server = new ProviderMock(Cloud.GOOGLE)) {
            target = Target.s3("offsite", server.url(), "id", "secret").withPrefix("shop");
            server.denies =
                    request -> !request.name().isEmpty() && !request.name().startsWith("shop/");
            assertThat(refusalOf(target)).isEmpty();

            server.denies = request -> !List.of("GET", "HEAD").contains(request.method());
            assertThat(refusalOf(target).orElseThrow()).contains("refuses the access key");
        }
        assertThatThrownBy(() -> refusalOf(target)).isInstanceOf(UnavailableException.class);
    }

    @Test
    void aDiskThatHasServedWaitsForARefusingTargetOnlyIfItsSettingsHaveChanged(@TempDir Path disk) throws Exception {
        try (ProviderMock server = new ProviderMock(Cloud.GOOGLE)) {
            Target target = Target.s3("offsite", server.url(), "id", "secret").withBucket("copy");
            try (KeplerNode first = startOn(disk, target)) {
                assertThat(first.awaitReady(Duration.ofMinutes(1))).isTrue();
                first.cluster().bucket("docs").put("a", new byte[1]);
            }
            server.denies = request -> true;

            try (KeplerNode restarted = startOn(disk, target)) {
                assertThat(restarted.awaitReady(Duration.ofMinutes(1))).isTrue();
            }
            try (KeplerNode changed = startOn(disk, target.withPrefix("shop"))) {
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> changed.health().reason().contains("refuses the backup"));
                assertThat(changed.awaitReady(Duration.ofMillis(1))).isFalse();
            }
        }
    }

    private static KeplerNode startOn(Path disk, Target target) throws IOException {
        return KeplerNode.start(KeplerOptions.builder()
                .label("one")
                .dataDirectory(disk)
                .gossipPort(0)
                .transferPort(0)
                .clusterSecret("correct horse battery staple")
                .buckets(List.of("docs"))
                .targets(List.of(target))
                .backup("offsite")
                .build());
    }

    @Test
    void aTargetWithoutVersionsTakesAMirrorOnlyIfItsFieldSaysSo() throws IOException {
        try (ProviderMock server = new ProviderMock(Cloud.R2)) {
            Target plain = Target.s3("offsite", server.url(), "id", "secret").withBucket("copy");
            Target target = plain.withHistory(false);
            assertThat(refusalOf(plain).orElseThrow()).contains("\"history\": false");
            assertThat(refusalOf(target)).isEmpty();

            try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("one", InMemoryNetwork.create())
                    .targets(List.of(target))
                    .build())) {
                node.cluster().createBucket("docs").put("a", new byte[1]);
                ClusterAdmin.of(node.cluster()).mirrors().add("docs", "offsite", MirrorOptions.defaults());
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> server.requests.stream()
                                .anyMatch(request -> request.method().equals("PUT")
                                        && request.name().equals("a")));

                try (MirrorCopy copy = MirrorCopy.open(node.cluster(), "earlier", target)) {
                    assertThatThrownBy(() -> copy.restore(
                                    MirrorCopy.RestoreOptions.defaults().withTime(Instant.now()), finding -> {}))
                            .isInstanceOf(InvalidRequestException.class)
                            .hasMessageContainingAll("keeps no versions", "no earlier state can be restored");
                }
            }
        }
    }
}
