package io.keplerfs.model;

import static io.keplerfs.model.Deployment.insist;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileInfo;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;

/** Runs steps, prints them, and compares the bucket with the model after each. */
final class Trace {
    final Deployment deployment;
    final Model model;

    private final Random seeds;
    private final Map<FileInfo, Content> alreadyRead = new HashMap<>();

    Trace(Deployment deployment, Model model, Random seeds) {
        this.deployment = deployment;
        this.model = model;
        this.seeds = seeds;
    }

    /** Reads every file afterwards. */
    void run(Step step) throws Exception {
        run(step, true);
    }

    /** For the many parts of a longer step. It reads only the files whose version or notes are new. */
    void runPart(Step step) throws Exception {
        run(step, false);
    }

    /** Each step has random numbers of its own, so that its outcome does not change the later steps. */
    private void run(Step step, boolean readsAll) throws Exception {
        String done = step.run(new Random(seeds.nextLong()));
        System.out.println(done);
        SortedMap<String, Content> found = new TreeMap<>();
        for (FileInfo file : insist(() -> deployment.bucket().stream("").toList())) {
            boolean isNew = !alreadyRead.containsKey(file);
            if (isNew) {
                new KeyCheck(deployment).check(file, "after: " + done);
            }
            if (isNew || readsAll) {
                alreadyRead.put(
                        file, new Content(insist(() -> deployment.bucket().get(file.key()))));
            }
            found.put(file.key(), alreadyRead.get(file));
        }
        assertThat(found).as("after: %s", done).isEqualTo(model.files);
    }

    Step anyOf(List<Step> steps) {
        return Model.anyOf(steps, seeds);
    }
}
