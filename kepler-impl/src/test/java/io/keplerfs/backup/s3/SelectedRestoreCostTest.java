package io.keplerfs.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.backup.mirror.IndexPadding;
import io.keplerfs.backup.mirror.ManualMirror;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.node.host.MachineClock;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts the requests that reach an S3 server. One file is mirrored. The others have only an object and a line in the index. */
@Tag("long")
class SelectedRestoreCostTest {
    /** A ninth of the other keys begin with it, and its line is in the oldest run of the index. */
    private static final String KEY = "file-3";

    @ParameterizedTest
    @CsvSource({"1000, true", "256, false"})
    void oneFileOfAHundredTimesAsManyTakesAtMostTwiceTheRequests(int keysPerCommit, boolean isSorted)
            throws IOException {
        List<Integer> few = requests(1_000, keysPerCommit, isSorted);
        List<Integer> many = requests(100_000, keysPerCommit, isSorted);
        System.out.println(
                "requests for the current and an earlier state: " + few + " of 1,000 files, " + many + " of 100,000");
        assertThat(many).zipSatisfy(few, (large, small) -> assertThat(large).isLessThanOrEqualTo(2 * small));
    }

    private static List<Integer> requests(int files, int keysPerCommit, boolean isSorted) throws IOException {
        List<String> others = IntStream.range(0, files)
                .mapToObj(number -> "file-" + number)
                .filter(key -> !key.equals(KEY))
                .sorted()
                .collect(Collectors.toCollection(ArrayList::new));
        if (!isSorted) {
            Collections.shuffle(others, new Random(1));
        }
        try (ProviderMock server = new ProviderMock(ProviderMock.Cloud.GOOGLE);
                KeplerNode node = KeplerNode.start(
                        KeplerOptions.inMemory("one", InMemoryNetwork.create()).build());
                TargetLink link = new TargetLink(
                        Target.s3("offsite", server.url(), "id", "secret").withBucket("copy"),
                        new MachineClock(System::currentTimeMillis),
                        Thread::new,
                        new Random(1))) {
            Bucket docs = node.cluster().createBucket("docs");
            docs.put(KEY, new byte[1]);
            S3Site site = new S3Site(link, "copy");
            ManualMirror.start(node.cluster(), "docs", site, link, new WrappingKeys(Optional.empty(), new Random(1)))
                    .send(List.of(KEY));
            IndexPadding.add(site, others, keysPerCommit);
            server.fill(others);
            RestoreOptions current = RestoreOptions.defaults().withKey(KEY);
            List<Integer> counts = new ArrayList<>();
            for (RestoreOptions options : List.of(current, current.withTime(server.now()))) {
                docs.delete(KEY);
                server.requests.clear();
                try (MirrorCopy copy = MirrorCopy.open(node.cluster(), "docs", link.target())) {
                    MirrorCopy.Report report = copy.restore(options, finding -> {});
                    assertThat(report.counts()).isEqualTo(Map.of(Outcome.RESTORED, 1L));
                    assertThat(report.completeAt()).as("the index was read").isPresent();
                }
                counts.add(server.requests.size());
            }
            return counts;
        }
    }
}
