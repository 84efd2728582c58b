package io.keplerfs.spring.moves;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Throwables;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.sim.plans.SeedRuns;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.h2.jdbc.JdbcConnection;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.Resource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.TransactionException;

/**
 * Plays a rollout in virtual time. Old instances write and remove the old content, and new ones upload and remove files. Two instances move
 * meanwhile, without their lock, as if each had lost it. They stall, are killed, and lose the answers of the cluster and of commits.
 *
 * <ul>
 *   <li>An upload keeps its row until an old instance writes that.
 *   <li>In the end, each row has the bytes of its last write, or is an upload that the move reports as a conflict.
 *   <li>Each fault leaves at most one file of which no sweep learns.
 *   <li>An operator who then clears all old content, at once or slowly, takes no key away.
 * </ul>
 */
final class MoveSimulation {
    private static final UploadPath FOLDER = UploadPath.parse("shop/pets/");
    private static final int ROWS = 9;

    /** The other rows keep their old content, so that the removals are few enough to be followed. */
    private static final int WRITTEN_ROWS = 4;

    private static final int WRITES = 30;

    /** What the new release does to the old content when it stores an upload. */
    private enum Release {
        CLEARS,
        WRITES_BOTH,
        FORGETS
    }

    private static final class Killed extends Error {}

    private final World world;
    private final String url = "jdbc:h2:mem:" + UUID.randomUUID();
    private final SingleConnectionDataSource own = new SingleConnectionDataSource(url, /* suppressClose= */ true);
    private final JdbcTemplate sql = new JdbcTemplate(own);
    private final Release release;
    private final Map<Integer, Optional<String>> lastWrites = new TreeMap<>();

    /** The rows whose last write was an upload, with its key. */
    private final Map<Integer, String> uploads = new TreeMap<>();

    /** The rows in which an old instance has overtaken an upload before any pass could see that. */
    private final Set<Integer> undecidable = new TreeSet<>();

    private final Map<Integer, Integer> passesBeforeUpload = new TreeMap<>();
    private final Set<String> withoutSweep = new TreeSet<>();
    private final WholeNode node;
    private final int movers;
    private int begunPasses;
    private int lastWholePass = -1;
    private int numbers;
    private int faults;
    private boolean hasFaults = true;
    private Map<String, Object> health = Map.of();
    private boolean isDone;

    private MoveSimulation(World world) {
        this.world = world;
        this.release = world.anyOf(List.of(Release.values()));
        this.movers = world.oneIn(3) ? 1 : 2;
        this.node = world.newNode(true);
    }

    /** Returns the world, which has the violations. */
    static World run(long seed) {
        World world = new World(seed);
        MoveSimulation simulation = new MoveSimulation(world);
        try {
            SeedRuns.quietly(simulation::play);
        } catch (AssertionError | RuntimeException failure) {
            world.violation("the run has failed: " + Throwables.getStackTraceAsString(failure));
        } finally {
            world.threads.close();
            simulation.own.destroy();
        }
        return world;
    }

    private void play() {
        node.start();
        world.require(() -> node.ownership() != null, Duration.ofMinutes(1), "the node founds no cluster");
        call(() -> cluster().createBucket(FOLDER.bucket()));
        call(() -> cluster().createBucket(FOLDER.trash()));
        sql.execute("CREATE TABLE pet (id INT PRIMARY KEY, old VARCHAR, photo VARCHAR)");
        for (int id = 0; id < ROWS; id++) {
            sql.update("INSERT INTO pet (id) VALUES (?)", id);
            writeOld(id, Optional.of(newContent()));
        }
        List<CompletableFuture<?>> running = new ArrayList<>();
        for (int mover = 0; mover < movers; mover++) {
            running.add(world.threads.start(world.outside(), this::moveForEver));
        }
        for (int write = 0; write < WRITES; write++) {
            world.pass(world.upTo(world.oneIn(4) ? 30_000 : 2_000));
            write(world.random.nextInt(WRITTEN_ROWS));
        }
        hasFaults = false;
        world.pass(Duration.ofMinutes(9));
        checkRows();
        freeOldSpace();
        require(running.stream().noneMatch(CompletableFuture::isDone), "a mover has ended: " + running);
    }

    private KeplerCluster cluster() {
        return world.threads.blocking(node.cluster());
    }

    private <T> T call(SimThreads.Work<T> work) {
        CompletableFuture<T> result = world.threads.start(world.outside(), work);
        world.failureOf(result);
        return result.join();
    }

    private void require(boolean condition, String otherwise) {
        if (!condition) {
            world.violation(otherwise);
        }
    }

    /** All contents have one size. */
    private String newContent() {
        return "content " + (1000 + numbers++);
    }

    private @Nullable String column(String name, int id) {
        return sql.queryForObject("SELECT " + name + " FROM pet WHERE id = ?", String.class, id);
    }

    private boolean hasUpload(int id) {
        return Objects.toString(column("photo", id)).contains("upload-");
    }

    private void write(int id) {
        checkUploads();
        switch (world.random.nextInt(8)) {
            case 0, 1 -> upload(id);
            case 2 -> {
                note("removal by a new instance", id, Optional.empty());
                sql.update("UPDATE pet SET photo = NULL, old = NULL WHERE id = ?", id);
            }
            case 3 -> {
                if (column("old", id) != null) {
                    writeOld(id, Optional.empty());
                }
            }
            default -> writeOld(id, Optional.of(newContent()));
        }
    }

    private void note(String event, int id, Optional<String> content) {
        world.note(event, id + " " + content);
        lastWrites.put(id, content);
        uploads.remove(id);
    }

    private void writeOld(int id, Optional<String> content) {
        // With two movers, a pass that has stalled may write older knowledge over that of a later one.
        if (hasUpload(id)
                && (release == Release.FORGETS
                        || movers > 1
                        || lastWholePass < passesBeforeUpload.getOrDefault(id, 0))) {
            undecidable.add(id);
        }
        note("write of an old instance", id, content);
        sql.update("UPDATE pet SET old = ? WHERE id = ?", content.orElse(null), id);
    }

    private void upload(int id) {
        String content = newContent();
        String key = "pets/upload-" + numbers;
        call(() -> cluster().bucket(FOLDER.bucket()).put(key, content.getBytes(UTF_8)));
        note("upload", id, Optional.of(content));
        uploads.put(id, key);
        undecidable.remove(id);
        passesBeforeUpload.put(id, begunPasses);
        String old = release == Release.FORGETS ? column("old", id) : release == Release.CLEARS ? null : content;
        sql.update("UPDATE pet SET photo = ?, old = ? WHERE id = ?", key, old, id);
    }

    private void checkUploads() {
        uploads.forEach(
                (id, key) -> require(key.equals(column("photo", id)), "the row " + id + " has lost its upload"));
    }

    private void checkRows() {
        checkUploads();
        long conflicts = 0;
        for (int id = 0; id < ROWS; id++) {
            Optional<String> served = Optional.ofNullable(column("photo", id))
                    .map(key -> new String(
                            call(() -> cluster().bucket(FOLDER.bucket()).get(key)), UTF_8));
            Optional<String> old = Optional.ofNullable(column("old", id));
            conflicts += old.isPresent() && !old.equals(served) ? 1 : 0;
            require(
                    served.equals(lastWrites.get(id)) || (hasUpload(id) && undecidable.contains(id)),
                    "the row " + id + " ends with stale bytes: " + served + " instead of " + lastWrites.get(id));
        }
        require(
                isDone == (conflicts == 0) && Objects.equals(health.get("conflicts"), conflicts),
                conflicts + " rows differ from their old content, but health says " + health);
        world.count(isDone ? "move that is done" : "move with a conflict");
        require(withoutSweep.size() <= faults, withoutSweep + " never had a row, after " + faults + " faults");
    }

    private void freeOldSpace() {
        List<Map<String, Object>> keys = sql.queryForList("SELECT id, photo FROM pet ORDER BY id");
        long pauseMillis = world.oneIn(2) ? 1 : 40_000;
        for (int id = ROWS - 1; id >= 0; id--) {
            sql.update("UPDATE pet SET old = NULL WHERE id = ?", id);
            world.pass(world.upTo(pauseMillis));
        }
        world.pass(Duration.ofMinutes(7));
        require(
                keys.equals(sql.queryForList("SELECT id, photo FROM pet ORDER BY id")),
                "rows have lost their keys with the old space");
    }

    private boolean moveForEver() {
        for (Mover mover = new Mover(); ; world.threads.sleep(world.upTo(hasFaults ? 3_000 : 60_000))) {
            try {
                mover.pass();
            } catch (Killed | KeplerException | TransactionException failure) {
                world.count("broken pass");
            }
            mover = mover.isDead ? new Mover() : mover;
        }
    }

    /** One life of an instance that moves. */
    private final class Mover implements MoveRunner.Storage {
        private final KeplerCluster cluster = world.threads.carried(node.cluster(), this::send);
        private final Bucket files = cluster.bucket(FOLDER.bucket());
        private final MovePlan plan =
                new MovePlan(database(), FOLDER, "pet", "photo", List.of("id"), List.of(), this::open);
        private final Removals removals =
                new Removals(() -> Instant.ofEpochMilli(world.outside().wallMillis()));
        private boolean isDead;

        void pass() throws KeplerException {
            int number = begunPasses++;
            int faultsBefore = faults;
            MoveProgress progress = new MoveProgress();
            SeenUploads seen = SeenUploads.load(cluster.bucket(FOLDER.trash()), "seen");
            isDone = new MovePass(plan, files, this, seen, progress).run(removals, () -> !isDead);
            health = progress.details();
            lastWholePass = faults == faultsBefore ? number : lastWholePass;
        }

        private boolean strikes(String fault, int oneIn) {
            boolean strikes = hasFaults && !isDead && world.oneIn(oneIn);
            if (strikes) {
                faults++;
                world.note(fault, "");
            }
            return strikes;
        }

        private void mayStallOrDie() {
            if (hasFaults && world.oneIn(4)) {
                world.threads.sleep(world.upTo(world.oneIn(10) ? 10_000 : 1_000));
            }
            isDead |= strikes("kill of a mover", 120);
            if (isDead) {
                throw new Killed();
            }
        }

        private @Nullable Resource open(Map<String, Object> row) {
            mayStallOrDie();
            String old = column("old", (Integer) Objects.requireNonNull(row.get("id")));
            mayStallOrDie();
            return old == null ? null : new ByteArrayResource(old.getBytes(UTF_8));
        }

        @Override
        public FileInfo store(String prefix, @Nullable String name, @Nullable String type, InputStream content) {
            String key = prefix + numbers++;
            withoutSweep.add(key);
            try {
                return files.put(key, content.readAllBytes());
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }

        @Override
        public void giveUp(String key) {
            world.count(key.contains("upload-") ? "upload that an old instance has replaced" : "outdated moved file");
        }

        private CompletableFuture<?> send(Object target, Method method, Object[] arguments) throws Exception {
            mayStallOrDie();
            CompletableFuture<?> answer = world.threads.ended((CompletableFuture<?>) method.invoke(target, arguments));
            if (method.getName().equals("deleteAsync")) {
                withoutSweep.remove((String) arguments[0]);
            }
            return method.getName().equals("putAsync") && strikes("lost answer", 20)
                    ? CompletableFuture.failedFuture(
                            new IndeterminateException("the test has lost an answer", VersionId.NONE))
                    : answer;
        }

        private DataSource database() {
            return new DelegatingDataSource(new DriverManagerDataSource(url)) {
                @Override
                public Connection getConnection() throws SQLException {
                    mayStallOrDie();
                    return new JdbcConnection(url, null, null, null, false) {
                        @Override
                        public void commit() throws SQLException {
                            super.commit();
                            sql.queryForList("SELECT photo FROM pet WHERE photo IS NOT NULL", String.class)
                                    .forEach(withoutSweep::remove);
                            if (strikes("lost commit", 20)) {
                                throw new SQLException("the test has lost an answer");
                            }
                        }
                    };
                }
            };
        }
    }
}
