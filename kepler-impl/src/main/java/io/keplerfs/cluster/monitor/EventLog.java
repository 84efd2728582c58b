package io.keplerfs.cluster.monitor;

import com.google.common.collect.EvictingQueue;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.KeplerEvent;
import io.keplerfs.KeplerListener;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.LongSupplier;

/**
 * Keeps the last events that this node has seen, in words for people. It is in memory only. Thread-safe.
 *
 * <p>Every key may read it. So no entry names a bucket or a file.
 */
public final class EventLog implements KeplerListener {
    private static final int ENTRIES = 200;

    /** Whether an event is good or bad news. */
    public enum Tone {
        PLAIN,
        GOOD,
        WARN,
        BAD
    }

    /**
     * One event.
     *
     * @param number counts the entries of this log from 1
     * @param at time on the wall clock of this node
     * @param tone good or bad news
     * @param subject the member with whose name the sentence begins
     * @param code kind of the event, for programs
     * @param text the sentence without its subject
     */
    public record Entry(long number, Instant at, Tone tone, Optional<Subject> subject, String code, String text) {}

    /**
     * A member, which may be forgotten sooner than its events.
     *
     * @param id its id
     * @param label its name
     */
    public record Subject(NodeId id, String label) {}

    private final Subject self;
    private final LongSupplier wallMillis;

    @GuardedBy("this")
    private final Queue<Entry> entries = EvictingQueue.create(ENTRIES);

    @GuardedBy("this")
    private long count;

    public EventLog(Subject self, LongSupplier wallMillis) {
        this.self = self;
        this.wallMillis = wallMillis;
        add(Tone.PLAIN, Optional.of(self), "node-started", "has started");
    }

    /** The oldest first. */
    public synchronized List<Entry> entries() {
        return List.copyOf(entries);
    }

    /** Adds a sentence about the whole cluster. */
    public void add(Tone tone, String code, String text) {
        add(tone, Optional.empty(), code, text);
    }

    private void add(Tone tone, KeplerEvent.MemberEvent about, String code, String text) {
        add(tone, Optional.of(new Subject(about.id(), about.label())), code, text);
    }

    private synchronized void add(Tone tone, Optional<Subject> subject, String code, String text) {
        entries.add(new Entry(++count, Instant.ofEpochMilli(wallMillis.getAsLong()), tone, subject, code, text));
    }

    @Override
    public void onEvent(KeplerEvent event) {
        if (event instanceof KeplerEvent.MemberChanged changed) {
            memberChanged(changed);
        } else if (event instanceof KeplerEvent.MemberJoined met && met.state() == MemberState.ALIVE) {
            add(Tone.PLAIN, met, "member-met", "answers");
        } else if (event instanceof KeplerEvent.MemberMoved moved) {
            add(Tone.PLAIN, moved, "member-moved", "has a new address");
        } else if (event instanceof KeplerEvent.RepairProgress repair
                && repair.stage() == KeplerEvent.RepairProgress.Stage.FINISHED
                && repair.progress().job() == RepairJob.SCRUB) {
            scrubFinished(repair.progress());
        }
    }

    private void memberChanged(KeplerEvent.MemberChanged change) {
        switch (change.now()) {
            case ALIVE -> add(Tone.GOOD, change, "member-alive", change.isBack() ? "is back" : "answers again");
            case SUSPECT -> add(Tone.WARN, change, "member-suspect", "is suspect: it has fallen silent");
            case DEAD -> add(Tone.BAD, change, "member-dead", "is dead: nobody can reach it");
            case LEFT -> add(Tone.WARN, change, "member-left", "has left");
        }
    }

    private void scrubFinished(JobProgress round) {
        boolean sound = round.found() == 0;
        String text = "has checked its copies: " + (sound ? "all as they should be" : round.found() + " damaged");
        add(sound ? Tone.PLAIN : Tone.BAD, Optional.of(self), "scrub-finished", text);
    }
}
