package io.keplerfs.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.cli.processes.OffsiteServer;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.node.host.MachineClock;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Holds a site below a prefix, and the objects of its cluster, against real servers. */
@Tag("long")
class SharedBucketIT {
    @ParameterizedTest
    @ValueSource(strings = {"minio", "seaweedfs", "garage"})
    void aListingOfTheRootHasItsOwnObjectsAndNoOthers(String kind, @TempDir Path home) throws IOException {
        boolean hasVersions = !kind.equals("garage");
        try (OffsiteServer server = OffsiteServer.start(kind, home);
                TargetLink link = new TargetLink(
                        Target.s3("offsite", server.url(), OffsiteServer.KEY_ID, OffsiteServer.SECRET)
                                .withPrefix("shop"),
                        new MachineClock(System::currentTimeMillis),
                        Thread::new,
                        new Random(1))) {
            server.createBucket("copy", hasVersions);
            Site root = new S3Site(link, "copy", S3Site.PART_BYTES, 4, S3Site.STALL);
            List<String> own = List.of(
                    "!", ".kepler-2/a", ".kepler.a", SiteKeys.CLAIM, ".kepler/files/a", ".kepler/zone", "a/b", "z");
            for (String key : own) {
                root.overwrite(key, new byte[1]);
            }
            for (int number = 0; number < 12; number++) {
                root.overwrite(SiteKeys.BUCKETS + "trash/" + number, new byte[1]);
                root.overwrite(SiteKeys.LEASES + number / 6, new byte[1]);
            }
            String etag = root.replace(SiteKeys.CATALOG, new byte[1], Optional.empty());

            assertThat(keys(root::list)).containsExactlyInAnyOrderElementsOf(own);
            assertThat(keys(hasVersions ? root::listVersions : root::listNames))
                    .containsExactlyInAnyOrderElementsOf(own);
            assertThat(keys(next -> root.listBelow(SiteKeys.LEASES, false, next)))
                    .hasSize(2);
            Site.Stored catalog = root.read(SiteKeys.CATALOG, 1).orElseThrow();
            assertThat(catalog.etag()).isEqualTo(etag);
            assertThat(root.now())
                    .isBetween(
                            catalog.arrivedAt().minusSeconds(1),
                            catalog.arrivedAt().plus(Duration.ofMinutes(10)));
        }
    }

    /** Otherwise one such file would hold up the whole mirror. */
    @Test
    void aNameThatIsTooLongForGarageFailsAlone(@TempDir Path home) throws IOException {
        try (OffsiteServer server = OffsiteServer.start("garage", home);
                TargetLink link = new TargetLink(
                        Target.s3("offsite", server.url(), OffsiteServer.KEY_ID, OffsiteServer.SECRET),
                        new MachineClock(System::currentTimeMillis),
                        Thread::new,
                        new Random(1))) {
            server.createBucket("copy", false);
            Site site = new S3Site(link, "copy");

            site.overwrite("n".repeat(479), new byte[1]);
            assertThatThrownBy(() -> site.overwrite("n".repeat(480), new byte[1]))
                    .isInstanceOf(InvalidRequestException.class);
        }
    }

    private static List<String> keys(Site.Listing listing) throws IOException {
        List<String> keys = new ArrayList<>();
        Site.forEach(listing, line -> keys.add(line.key()));
        return keys;
    }
}
