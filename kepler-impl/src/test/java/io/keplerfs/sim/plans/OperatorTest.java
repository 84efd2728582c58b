package io.keplerfs.sim.plans;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** An {@link Operator} that looked into the nodes would find ways out that the product shows to nobody. */
class OperatorTest {
    private static final Pattern INSIGHT =
            Pattern.compile("import io\\.keplerfs\\.(cluster|files|node|spi)\\.[\\w.]+(?<!Release);"
                    + "|\\b(ownership|lastOwnership|formerCluster|newestAround|clusterOf|memberSince|onDisk|pendingOf|rowsOf)\\("
                    + "|\\b(node|other|member|lost)\\.level\\(|diskContent\\.(?!restore)");

    @Test
    void theOperatorReadsOnlyThePublicApi() throws IOException {
        assertThat(insightsOf("Operator")).isEmpty();
        assertThat(insightsOf("Invariants")).as("what a judge may read").contains("lastOwnership(", "onDisk(");
    }

    private static List<String> insightsOf(String type) throws IOException {
        String source = Files.readString(Path.of("src/test/java/io/keplerfs/sim/plans", type + ".java"));
        return INSIGHT.matcher(source).results().map(MatchResult::group).toList();
    }
}
