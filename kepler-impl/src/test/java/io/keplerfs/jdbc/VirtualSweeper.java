package io.keplerfs.jdbc;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.inner.SweptPath;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Has the parts of an {@link UploadSweeper} without its threads and its clock, so that a test can run them in virtual time. */
public final class VirtualSweeper {
    /** Hands over the keys in use, or throws. */
    public interface Keys {
        void forEach(Consumer<String> keys) throws Exception;

        /** How long the last call has waited for a connection. */
        default Duration lastWait() {
            return Duration.ZERO;
        }
    }

    private final SweepSchedule schedule;
    private final PathHome home;

    public VirtualSweeper(
            KeplerCluster cluster,
            String path,
            String query,
            Keys keys,
            Duration after,
            Duration keep,
            Supplier<Instant> now,
            Consumer<Duration> pause) {
        KeysInUse.Source source = new KeysInUse.Source() {
            @Override
            public void forEach(Consumer<String> each) throws Exception {
                keys.forEach(each);
            }

            @Override
            public Duration lastWait() {
                return keys.lastWait();
            }
        };
        SweepSettings settings =
                new SweepSettings(cluster, path, source, query).withAfter(after).withKeep(keep);
        home = new PathHome(settings);
        schedule = new SweepSchedule(settings, new SweepClock() {
            @Override
            public Instant now() {
                return now.get();
            }

            @Override
            public void pause(Duration time) {
                pause.accept(time);
            }
        });
    }

    /** Does the work that is due, and returns the pause before the next step. */
    public Duration step() throws InterruptedException {
        return schedule.step();
    }

    public void requestReading() {
        schedule.requestReading();
    }

    public void addToLedger(Collection<String> keys) throws KeplerException {
        schedule.addToLedger(keys);
    }

    public void noteRow(String key) {
        schedule.noteRow(key);
    }

    public boolean awaitReturn(String key, Duration timeout) throws KeplerException, InterruptedException {
        return schedule.awaitReturn(key, timeout, () -> {});
    }

    public SweptPath.Erasure orderErasure(String keyOrFolder) throws KeplerException {
        return schedule.orderErasure(keyOrFolder);
    }

    public SweepReport erase(String keyOrFolder) throws KeplerException, InterruptedException {
        orderErasure(keyOrFolder).end(/* isCommit= */ true);
        return carryOutErasures();
    }

    public SweepReport carryOutErasures() throws KeplerException, InterruptedException {
        return schedule.sweepNow(Sweep.Kind.ERASURE);
    }

    public boolean lacksAllFiles() throws KeplerException, InterruptedException {
        return home.lacksAllFiles();
    }

    public void miss(String key) {
        schedule.miss(key);
    }

    public SweepReport sweep() throws KeplerException, InterruptedException {
        return schedule.sweepNow(Sweep.Kind.ORDINARY);
    }

    public SweepReport dryRun() throws KeplerException, InterruptedException {
        return schedule.sweepNow(Sweep.Kind.DRY_RUN);
    }

    public SweepReport confirm() throws KeplerException, InterruptedException {
        return schedule.sweepNow(Sweep.Kind.CONFIRMED);
    }

    /** The content of a narrowed erasure order with these keys. */
    public static byte[] storedKeys(List<String> keys) {
        return KeysInUse.of(keys).toPieces(keys.size()).get(0);
    }

    public Optional<SweepReport> lastSweep() {
        return schedule.last();
    }
}
