package io.keplerfs.nio;

import static java.util.function.Function.identity;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.nio.ModelRun.Result;
import io.keplerfs.sim.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Judges seeded sequences of competing calls by the {@link OpenFilesModel}, and shrinks the first one that is silently wrong. */
@Tag("long")
@Tag("gate")
class OpenFilesModelTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    @Test
    @EnabledOnOs(OS.LINUX)
    void aRealDiskNeedsNoExcuse(@TempDir Path disk) {
        assertThat(judge(300, () -> new ModelRun(disk)))
                .allSatisfy(world -> assertThat(world.cost()).isZero());
    }

    @ParameterizedTest
    @CsvSource({"EMBEDDED, false, 40", "EMBEDDED, true, 160", "VERSIONED, true, 40", "REMOTE, true, 20"})
    void noResultIsSilentlyWrong(Instances.Setup setup, boolean overlaps, int sequences) throws IOException {
        INSTANCES.begin(setup);
        List<OpenFilesModel> worlds = judge(sequences, () -> new ModelRun(INSTANCES.bucket, overlaps));
        if (Seeds.areFixed()) {
            // The model allows each refusal, so a file system that refuses everything would fit it.
            assertThat(worlds.stream().filter(world -> world.refusals > 0).count())
                    .isLessThanOrEqualTo(worlds.size() * 2L / 5);
        }
    }

    /** It takes some minutes. Run it with {@code -Dsequences=10000}. */
    @Test
    @EnabledIfSystemProperty(named = "sequences", matches = "\\d+")
    void norInManySequences() throws IOException {
        INSTANCES.begin(Instances.Setup.EMBEDDED);
        int sequences = Integer.parseInt(System.getProperty("sequences"));

        List<OpenFilesModel> worlds = judge(sequences, () -> new ModelRun(INSTANCES.bucket, true));

        System.out.println("sequences without an excuse: "
                + worlds.stream().filter(world -> world.excuses.isEmpty()).count() + ", with: "
                + worlds.stream()
                        .flatMap(world -> world.excuses.stream())
                        .collect(groupingBy(identity(), TreeMap::new, counting())));
        assertThat(worlds).filteredOn(world -> world.refusals > 0).hasSizeLessThanOrEqualTo(sequences * 2 / 5);
    }

    private static List<OpenFilesModel> judge(int sequences, Supplier<ModelRun> runs) {
        List<OpenFilesModel> worlds = new ArrayList<>();
        Seeds.each(Seeds.count(sequences), seed -> {
            Result result = runs.get().judge(FileCall.draw(seed));
            worlds.add(result.best()
                    .orElseThrow(() -> new AssertionError(shrink(result, runs).story())));
        });
        return worlds;
    }

    /** Drops and simplifies calls for as long as a result stays wrong. */
    private static Result shrink(Result wrong, Supplier<ModelRun> runs) {
        List<List<FileCall>> candidates = new ArrayList<>();
        for (int at = 0; at < wrong.ran().size(); at++) {
            List<FileCall> shorter = new ArrayList<>(wrong.ran());
            FileCall dropped = shorter.remove(at);
            candidates.add(0, shorter);
            for (FileCall instead : dropped.simpler()) {
                List<FileCall> simpler = new ArrayList<>(shorter);
                simpler.add(at, instead);
                candidates.add(simpler);
            }
        }
        return candidates.stream()
                .map(calls -> runs.get().judge(calls))
                .filter(result -> result.best().isEmpty())
                .findFirst()
                .map(smaller -> shrink(smaller, runs))
                .orElse(wrong);
    }
}
