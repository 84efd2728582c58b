package io.keplerfs.files.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.values.Measure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeBudgetTest {
    @Test
    void theManualHasARowForEveryLimitOfTheMetrics() throws IOException {
        List<String> documented = Files.readAllLines(Path.of("../docs/reference/limits.md")).stream()
                .filter(line -> line.matches("`\\w+` \\| .*"))
                .map(row -> "limit=\"" + row.split("`")[1] + "\"")
                .toList();

        assertThat(NodeBudget.ofHeap(256L << 20, 4 << 20, Path.of("unused")).measures())
                .filteredOn(measure -> measure.name().equals("kepler_limit_waiting"))
                .extracting(Measure::labels)
                .containsExactlyInAnyOrderElementsOf(documented);
    }
}
