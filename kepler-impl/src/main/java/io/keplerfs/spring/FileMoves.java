package io.keplerfs.spring;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.spring.moves.MovePlan;
import io.keplerfs.spring.moves.MoveRunner;
import io.keplerfs.spring.moves.Rollout;
import java.io.InputStream;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/** Runs the beans of the type {@link FileMove} while the application does. It stops them before any bean is destroyed. Thread-safe. */
final class FileMoves implements SmartLifecycle, AutoCloseable {
    private final KeplerProperties properties;
    private final ConfigurableListableBeanFactory beans;
    private final UploadSweeps sweeps;
    private final Map<String, MoveRunner> runners = new ConcurrentHashMap<>();
    private volatile boolean isRunning;

    FileMoves(KeplerProperties properties, ConfigurableListableBeanFactory beans, UploadSweeps sweeps) {
        this.properties = properties;
        this.beans = beans;
        this.sweeps = sweeps;
    }

    /** The details of health, by the name of each bean. */
    Map<String, Object> progress() {
        Map<String, Object> all = new TreeMap<>();
        runners.forEach((name, runner) -> all.put(name, runner.progress()));
        return all;
    }

    @Override
    public void start() {
        isRunning = true;
        for (String name : beans.getBeanNamesForType(FileMove.class, false, false)) {
            FileMove move = beans.getBean(name, FileMove.class);
            requireSwept(name, move.plan().folder());
            // The rows of a lasting database would keep the keys of files that end with the test.
            if (!properties.isForTestNode()) {
                runners.put(name, newRunner(name, move));
            }
        }
        runners.values().forEach(MoveRunner::start);
    }

    /** The lock of a move is in the trash, and only a sweep finds the file that a crash has left. */
    private void requireSwept(String name, UploadPath folder) {
        if (sweeps.byName().values().stream()
                .noneMatch(sweeper -> UploadPath.parse(sweeper.path()).covers(folder.bucket(), folder.prefix()))) {
            throw new SetupException(
                    "The move '" + name + "' would store files in " + folder + ", which nothing sweeps",
                    "Give the attribute that gets the keys the annotation @Attachment(\"" + folder
                            + "\"), or add that path to kepler.uploads");
        }
    }

    private MoveRunner newRunner(String name, FileMove move) {
        KeplerCluster cluster = beans.getBean(KeplerCluster.class);
        KeplerTemplate template = new KeplerTemplate(cluster);
        MovePlan plan = move.plan();
        boolean isAlone = beans.getBeanProvider(KeplerOptions.class).stream()
                .anyMatch(options -> KeplerAutoConfiguration.foundsAlone(options, properties));
        Rollout rollout = new Rollout(
                Optional.ofNullable(beans.getBeanProvider(KeplerNode.class).getIfUnique()),
                isAlone ? 1 : move.instances());
        return new MoveRunner(name, plan, cluster, rollout, new TemplateStorage(template, plan.folder()));
    }

    private record TemplateStorage(KeplerTemplate template, UploadPath folder) implements MoveRunner.Storage {
        @Override
        public FileInfo store(String prefix, @Nullable String name, @Nullable String type, InputStream content) {
            return template.storeStream(template.bucket(folder.bucket()), prefix, name, type, content);
        }

        @Override
        public void giveUp(String key) {
            if (folder.covers(key)) {
                template.deleteAfterCommit(template.bucket(folder.bucket()), key);
            }
        }
    }

    @Override
    public void stop() {
        isRunning = false;
        runners.values().forEach(MoveRunner::close);
        runners.clear();
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public int getPhase() {
        return sweeps.getPhase() + 1;
    }

    /** Spring stops nothing if the start fails later. */
    @Override
    public void close() {
        stop();
    }
}
