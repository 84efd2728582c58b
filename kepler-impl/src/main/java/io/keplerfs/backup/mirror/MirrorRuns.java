package io.keplerfs.backup.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileSnapshot;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The marks that a source has given to one target. It is the file {@code claims/TARGET/BUCKET} of the system bucket, and outlasts the
 * mirror:
 *
 * <pre>
 * {"format":1,"salt":-42,"doubt":"","serial":3,"runs":[{"run":"00c0ffee00c0ffee","step":7}]}
 * </pre>
 *
 * <p>The format is 2 if the copies lie below {@code .kepler/buckets/}. 0.1.0-M8 would send them to a root. It cannot read that format, so
 * its mirror stops before it writes.
 *
 * @param salt changes with each adoption, so that the nodes begin new runs
 * @param doubt why the source may have lost files that the target has. Empty if nothing says so. Only an adoption ends it
 * @param serial of the last claim that the target has confirmed
 * @param runs the last mark of each run, the one that was used last at the end
 */
public record MirrorRuns(long salt, String doubt, long serial, List<MirrorMark> runs) {
    /** Each start of a node that sends adds one. The file is written for each page of changes. */
    static final int MAX_RUNS = 200;

    static final MirrorRuns NONE = new MirrorRuns(0, "", 0, List.of());

    private static final int FORMAT = 1;
    private static final int FORMAT_BELOW_ROOT = 2;

    private static final Codec<MirrorMark> MARK = Codec.object(json -> new MirrorMark(
            json.field("run", MirrorMark::run, Codec.TEXT), json.field("step", MirrorMark::step, Codec.LONG)));

    private static final Codec<MirrorRuns> JSON = codecOf(FORMAT);
    private static final Codec<MirrorRuns> JSON_BELOW_ROOT = codecOf(FORMAT_BELOW_ROOT);

    /** Only nodes that have lost their lease write at the same time. */
    private static final int ATTEMPTS = 5;

    public MirrorRuns {
        runs = List.copyOf(runs);
    }

    private static Codec<MirrorRuns> codecOf(int format) {
        return Codec.object(json -> {
            json.format(format);
            return new MirrorRuns(
                    json.field("salt", MirrorRuns::salt, Codec.LONG),
                    json.field("doubt", MirrorRuns::doubt, Codec.TEXT),
                    json.field("serial", MirrorRuns::serial, Codec.LONG),
                    json.field("runs", MirrorRuns::runs, MARK.list()));
        });
    }

    /** For a site that another bucket or cluster has written to. No mirror takes a step in each millisecond. */
    public static MirrorRuns adopting(long salt, Instant now) {
        return new MirrorRuns(
                salt, "", 0, List.of(new MirrorMark(HexFormat.of().toHexDigits(salt), now.toEpochMilli())));
    }

    public MirrorMark last() {
        return runs.get(runs.size() - 1);
    }

    /** Whether the source has given this mark. */
    public boolean has(MirrorMark mark) {
        return runs.stream().anyMatch(run -> run.run().equals(mark.run()) && run.step() >= mark.step());
    }

    /** Whether the mark is of a run that went further than the source remembers. Other runs are older, or of other clusters. */
    boolean isBehind(MirrorMark mark) {
        return runs.stream().anyMatch(run -> run.run().equals(mark.run()) && run.step() < mark.step());
    }

    /**
     * Takes the next step, which is above those of all runs. So an index can tell a later copy from an earlier one.
     *
     * @param start a random number for this start of this node
     * @param claimed the run that the claim names, which is never forgotten
     */
    MirrorRuns advance(long start, String claimed) {
        String id = HexFormat.of().toHexDigits(start ^ salt);
        long step = runs.stream().mapToLong(MirrorMark::step).max().orElse(0);
        List<MirrorMark> next = new ArrayList<>(runs);
        next.removeIf(run -> run.run().equals(id));
        next.add(new MirrorMark(id, step + 1));
        if (next.size() > MAX_RUNS) {
            next.remove(next.get(0).run().equals(claimed) ? 1 : 0);
        }
        return new MirrorRuns(salt, doubt, serial, next);
    }

    MirrorRuns withDoubt(String why) {
        return new MirrorRuns(salt, why, serial, runs);
    }

    MirrorRuns withSerial(long confirmed) {
        return new MirrorRuns(salt, doubt, Math.max(serial, confirmed), runs);
    }

    String toJson() {
        return JSON.text(this);
    }

    /** A text that this release cannot read is a reason for doubt. */
    static MirrorRuns parse(String text) {
        return JSON.parse(text)
                .or(() -> JSON_BELOW_ROOT.parse(text))
                .orElseGet(() -> NONE.withDoubt("its record of what it has sent cannot be read"));
    }

    /** Tells a lost record from one that a failing disk withholds for a moment. It outlives a delivery. Thread-safe. */
    static final class Outage {
        private static final Duration LOST_AFTER = Duration.ofMinutes(1);

        private final FollowClock clock;
        private volatile Optional<Long> lostAtNanos = Optional.empty();

        Outage(FollowClock clock) {
            this.clock = clock;
        }

        private void end() {
            lostAtNanos = Optional.empty();
        }

        /** Records a failed read, and returns whether the record may still come back. */
        private boolean mayPass() {
            long deadline = lostAtNanos.orElseGet(() -> clock.after(LOST_AFTER));
            lostAtNanos = Optional.of(deadline);
            return !clock.isDue(deadline);
        }
    }

    /**
     * Where a cluster keeps the runs of one mirror.
     *
     * @param outage empty for an operator's command, which takes an unreadable record for lost at once
     */
    public record Stored(Bucket system, String key, Optional<Outage> outage) {
        public static Stored in(KeplerCluster cluster, String bucket, String target) {
            return new Stored(
                    cluster.bucket(ReservedNotes.SYSTEM_BUCKET), "claims/" + target + "/" + bucket, Optional.empty());
        }

        Stored waitingOut(Outage shared) {
            return new Stored(system, key, Optional.of(shared));
        }

        public MirrorRuns read() throws IOException {
            return parse(textOf(StoredContent.find(system, key)));
        }

        private String textOf(Optional<FileSnapshot> file) throws IOException {
            if (file.isEmpty()) {
                return NONE.toJson();
            }
            try (InputStream bytes = file.get().stream()) {
                String text = new String(bytes.readAllBytes(), UTF_8);
                outage.ifPresent(Outage::end);
                return text;
            } catch (CorruptFileException unreadable) {
                if (outage.isPresent() && outage.get().mayPass()) {
                    throw new TargetDownException(
                            "the mirror waits for its record of what it has sent: " + unreadable.getMessage(),
                            unreadable);
                }
                return "";
            }
        }

        /** Makes the next state from the present one. */
        public interface Step {
            MirrorRuns apply(MirrorRuns present) throws IOException;
        }

        /** Chooses the format. Call it before the mirror gets its rule. */
        public void setPlace(boolean isAtRoot) throws IOException {
            if (isBelowRoot(textOf(StoredContent.find(system, key))) == isAtRoot) {
                change(same -> same, text -> !isAtRoot);
            }
        }

        private static boolean isBelowRoot(String text) {
            return JSON_BELOW_ROOT.parse(text).isPresent();
        }

        public MirrorRuns change(Step step) throws IOException {
            return change(step, Stored::isBelowRoot);
        }

        private MirrorRuns change(Step step, Predicate<String> isBelowRoot) throws IOException {
            try {
                return Retry.atOnce(ATTEMPTS, PreconditionFailedException.class)
                        .call(() -> changeOnce(step, isBelowRoot));
            } catch (PreconditionFailedException otherWriter) {
                throw new UnavailableException("other nodes keep writing " + key, otherWriter);
            }
        }

        private MirrorRuns changeOnce(Step step, Predicate<String> isBelowRoot) throws IOException {
            Optional<FileSnapshot> file = StoredContent.find(system, key);
            String text = textOf(file);
            MirrorRuns next = step.apply(parse(text));
            PutOptions options =
                    file.map(seen -> PutOptions.ifMatch(seen.info().etag())).orElse(PutOptions.ifAbsent());
            system.put(key, (isBelowRoot.test(text) ? JSON_BELOW_ROOT : JSON).bytes(next), options);
            return next;
        }
    }
}
