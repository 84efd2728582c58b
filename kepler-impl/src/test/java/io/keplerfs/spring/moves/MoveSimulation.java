package io.keplerfs.spring.moves;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Throwables;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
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
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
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
 *   <li>No move takes a key or an upload away, and none brings a removed file back whose old content is cleared, or that a pass has seen in its row.
 *   <li>In the end, each row has the bytes of its last write, or is reported as a conflict, or no pass could see that write.
 *   <li>After the conflicts are resolved as the manual says, the move is done.
 *   <li>A moved file that the cluster lacks is a conflict, and is stored again only on request.
 *   <li>Each fault leaves at most one file of which no sweep learns.
 *   <li>An operator who then clears or empties the old content, in batches, changes no key.
 * </ul>
 */
final class MoveSimulation {
    private static final UploadPath FOLDER = UploadPath.parse("shop/pets/");
    private static final int ROWS = 6;

    /** The other rows keep their first content. */
    private static final int WRITTEN_ROWS = 4;

    private static final int MOST_WRITES = 30;

    /** The longest pause between two passes, once the faults have ended. */
    private static final Duration REST = Duration.ofSeconds(10);

    /** What the new release does to the old content when it stores or removes an upload. */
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

    /** The rows that have an upload, with its key. */
    private final Map<Integer, String> uploads = new TreeMap<>();

    private final Map<Integer, String> uploadedBytes = new TreeMap<>();

    /** The number of passes that had begun before the last write of each row. */
    private final Map<Integer, Integer> passesBeforeWrite = new TreeMap<>();

    /** The rows whose last write left no trace, because no pass had seen them before. */
    private final Set<Integer> unseen = new TreeSet<>();

    /** The rows whose key a new instance has cleared, and which have not been written since. */
    private final Set<Integer> removed = new TreeSet<>();

    private final Set<Integer> everWithKey = new TreeSet<>();
    private final Set<Integer> withKey = new TreeSet<>();
    private final Set<String> withoutSweep = new TreeSet<>();

    /** H2 would wait for such a lock in real time, so the writers wait here. */
    private final Set<Integer> lockedRows = new TreeSet<>();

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
        for (int left = world.random.nextInt(MOST_WRITES); left >= 0; left--) {
            world.pass(world.upTo(world.oneIn(4) ? 30_000 : 2_000));
            write(world.random.nextInt(WRITTEN_ROWS));
        }
        hasFaults = false;
        settle();
        checkRows();
        resolveConflicts();
        loseFile();
        removeKnownFiles();
        freeOldSpace();
        require(running.stream().noneMatch(CompletableFuture::isDone), "a mover has ended: " + running);
    }

    private void settle() {
        world.pass(REST.multipliedBy(5));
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

    private boolean wasSeen(int id) {
        return lastWholePass >= passesBeforeWrite.getOrDefault(id, 0);
    }

    private void awaitRow(int id) {
        world.require(() -> !lockedRows.contains(id), Duration.ofMinutes(5), "the row " + id + " stays locked");
    }

    private void write(int id) {
        awaitRow(id);
        checkKeys();
        switch (world.random.nextInt(8)) {
            case 0, 1 -> upload(id);
            case 2 -> remove(id);
            case 3 -> {
                if (column("old", id) != null) {
                    writeOld(id, Optional.empty());
                }
            }
            default -> writeOld(id, Optional.of(newContent()));
        }
    }

    private void note(String event, int id, Optional<String> content, boolean leavesTrace) {
        world.note(event, id + " " + content);
        lastWrites.put(id, content);
        passesBeforeWrite.put(id, begunPasses);
        removed.remove(id);
        unseen.remove(id);
        if (!leavesTrace) {
            unseen.add(id);
        }
    }

    private void remove(int id) {
        String old = release == Release.FORGETS ? column("old", id) : null;
        boolean isKnown = column("photo", id) != null && old != null && wasSeen(id);
        note("removal by a new instance", id, Optional.empty(), old == null || isKnown);
        uploads.remove(id);
        withKey.remove(id);
        if (old == null
                || (isKnown && movers == 1)) { // A second one may have stalled since before the row had its key.
            removed.add(id);
        } else {
            unseen.add(id);
        }
        sql.update("UPDATE pet SET photo = NULL, old = ? WHERE id = ?", old, id);
    }

    private void writeOld(int id, Optional<String> content) {
        boolean leavesTrace = content.isPresent()
                || !hasUpload(id)
                || (wasSeen(id) && Objects.equals(uploadedBytes.get(id), column("old", id)));
        note("write of an old instance", id, content, leavesTrace);
        sql.update("UPDATE pet SET old = ? WHERE id = ?", content.orElse(null), id);
    }

    private void upload(int id) {
        String content = newContent();
        String key = "pets/upload-" + numbers;
        call(() -> cluster().bucket(FOLDER.bucket()).put(key, content.getBytes(UTF_8)));
        awaitRow(id);
        note("upload", id, Optional.of(content), /* leavesTrace= */ true);
        uploads.put(id, key);
        uploadedBytes.put(id, content);
        String old = release == Release.FORGETS ? column("old", id) : release == Release.CLEARS ? null : content;
        sql.update("UPDATE pet SET photo = ?, old = ? WHERE id = ?", key, old, id);
        noteKeys();
    }

    private void noteKeys() {
        withKey.addAll(sql.queryForList("SELECT id FROM pet WHERE photo IS NOT NULL", Integer.class));
        everWithKey.addAll(withKey);
    }

    private void checkKeys() {
        uploads.forEach(
                (id, key) -> require(key.equals(column("photo", id)), "the row " + id + " has lost its upload"));
        withKey.forEach(id -> require(column("photo", id) != null, "the row " + id + " has lost its key"));
        removed.forEach(id -> require(column("photo", id) == null, "the removed file of " + id + " is back"));
    }

    private Optional<String> served(int id) {
        return Optional.ofNullable(column("photo", id))
                .map(key ->
                        new String(call(() -> cluster().bucket(FOLDER.bucket()).get(key)), UTF_8));
    }

    private void checkRows() {
        checkKeys();
        long certain = 0;
        long possible = 0;
        for (int id = 0; id < ROWS; id++) {
            Optional<String> served = served(id);
            Optional<String> old = Optional.ofNullable(column("old", id));
            boolean isUndecidable = hasUpload(id) || old.isEmpty() || (served.isEmpty() && everWithKey.contains(id));
            boolean isRight = served.equals(lastWrites.get(id)) || unseen.contains(id);
            require(
                    old.equals(served) ? isRight : isUndecidable,
                    "the row " + id + " ends with stale bytes: " + served + " instead of " + lastWrites.get(id));
            possible += old.equals(served) ? 0 : 1;
            certain += old.equals(served) || (old.isEmpty() && hasUpload(id) && isRight) ? 0 : 1;
        }
        long conflicts = (Long) Objects.requireNonNull(health.get("conflicts"));
        require(
                isDone == (conflicts == 0) && certain <= conflicts && conflicts <= possible,
                certain + " rows differ from their old content, but health says " + health);
        world.count(isDone ? "move that is done" : "move with a conflict");
        require(withoutSweep.size() <= faults, withoutSweep + " never had a row, after " + faults + " faults");
    }

    /** The operator knows the last writes. */
    private void resolveConflicts() {
        lastWrites.forEach((id, content) -> {
            boolean isOldRight = content.equals(Optional.ofNullable(column("old", id)));
            if (content.isEmpty()) {
                uploads.remove(id);
                withKey.remove(id);
                sql.update("UPDATE pet SET photo = NULL, old = NULL WHERE id = ?", id);
            } else if (!isOldRight) {
                sql.update("UPDATE pet SET old = NULL WHERE id = ?", id);
            } else if (!content.equals(served(id))) {
                uploads.remove(id);
                sql.update("UPDATE pet SET photo = 'move' WHERE id = ?", id);
            }
        });
        settle();
        lastWrites.forEach((id, content) -> require(content.equals(served(id)), "the row " + id + " stays wrong"));
        require(isDone, "the resolved move is not done: " + health);
    }

    /** A restore of the cluster or of the database leaves a key without its file. */
    private void loseFile() {
        int id = ROWS - 1;
        Bucket files = cluster().bucket(FOLDER.bucket());
        String key = Objects.requireNonNull(column("photo", id));
        call(() -> files.delete(key));
        settle();
        require(!isDone, "the row " + id + " names a missing file, and health says " + health);
        require(key.equals(column("photo", id)), "the row " + id + " has given up a key that another cluster may have");

        sql.update("UPDATE pet SET photo = 'move' WHERE id = ?", id);
        settle();
        require(isDone && served(id).equals(lastWrites.get(id)), "the lost file is not stored again: " + health);
    }

    /** Among the drawn writes, a removal is seldom the last one of a row that a pass has seen. */
    private void removeKnownFiles() {
        upload(0);
        settle();
        for (int id = 0; id < WRITTEN_ROWS; id++) {
            if (id % 2 == 1) {
                remove(id);
            } else if (column("old", id) != null) {
                writeOld(id, Optional.empty());
            }
        }
        settle();
        checkRows();
    }

    private void freeOldSpace() {
        List<Map<String, Object>> keys = sql.queryForList("SELECT id, photo FROM pet ORDER BY id");
        String nothing = world.oneIn(2) ? null : "";
        for (int below : List.of(ROWS - 1, 0)) {
            sql.update("UPDATE pet SET old = ? WHERE id >= ? AND photo IS NOT NULL", nothing, below);
            settle();
        }
        require(
                keys.equals(sql.queryForList("SELECT id, photo FROM pet ORDER BY id")),
                "rows have lost their keys with the old space");
    }

    private boolean moveForEver() {
        for (Mover mover = new Mover(); ; world.threads.sleep(world.upTo(hasFaults ? 3_000 : REST.toMillis()))) {
            try {
                mover.pass();
            } catch (Killed | TransactionException failure) {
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
        private boolean isDead;
        private int lastRow;

        void pass() {
            int number = begunPasses++;
            int faultsBefore = faults;
            MoveProgress progress = new MoveProgress();
            MoveMarks marks = new MoveMarks(cluster.bucket(FOLDER.trash()), "marks/");
            isDone = new MovePass(plan, files, this, marks, progress).run(() -> !isDead);
            health = progress.details();
            lastWholePass = faults == faultsBefore && !isDead ? Math.max(number, lastWholePass) : lastWholePass;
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
            lastRow = (Integer) Objects.requireNonNull(row.get("id"));
            mayStallOrDie();
            String old = column("old", lastRow);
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
            world.count("outdated moved file");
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
                        private final Set<Integer> locks = new TreeSet<>();

                        @Override
                        public PreparedStatement prepareStatement(String statement) throws SQLException {
                            if (statement.endsWith("FOR UPDATE")) {
                                while (!lockedRows.add(lastRow)) {
                                    world.threads.sleep(Duration.ofMillis(50));
                                }
                                locks.add(lastRow);
                            }
                            return super.prepareStatement(statement);
                        }

                        @Override
                        public void close() throws SQLException {
                            lockedRows.removeAll(locks);
                            super.close();
                        }

                        @Override
                        public void commit() throws SQLException {
                            super.commit();
                            noteKeys();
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
