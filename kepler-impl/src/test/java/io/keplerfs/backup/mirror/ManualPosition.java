package io.keplerfs.backup.mirror;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.follow.feed.Delivery;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;

/** The position of a follower whose place the test takes. */
final class ManualPosition implements Delivery.Position {
    int timesForgotten;
    boolean isAtStart = true;
    boolean isComparing;
    boolean isFenced;
    boolean isExact = true;
    long completeMillis = System.currentTimeMillis();
    private String note = "";
    private Object kept;

    /** How often the delivery may still ask before its rule is paused. */
    int permitsLeft = Integer.MAX_VALUE;

    @Override
    public synchronized void requireRunning() throws IOException {
        if (permitsLeft-- <= 0) {
            throw new IOException("paused");
        }
    }

    /** What the next holder of the lease would find. */
    ManualPosition stored() {
        ManualPosition next = new ManualPosition();
        next.isAtStart = isAtStart;
        next.isComparing = isComparing;
        next.note = note;
        return next;
    }

    @Override
    public void forget() {
        timesForgotten++;
        isAtStart = true;
        note = "";
    }

    @Override
    public void confirm() throws PreconditionFailedException {
        if (isFenced) {
            throw new PreconditionFailedException("a later holder has a higher token");
        }
    }

    @Override
    public boolean isAtStart() {
        return isAtStart;
    }

    @Override
    public boolean isExact() {
        return isExact;
    }

    @Override
    public void setExact(boolean value) {
        isExact = value;
    }

    @Override
    public boolean isCaughtUp() {
        return true;
    }

    @Override
    public Optional<Long> completeMillis() {
        return Optional.of(completeMillis);
    }

    @Override
    public boolean isComparing() {
        return isComparing;
    }

    @Override
    public void compareAgain() {
        isComparing = true;
    }

    @Override
    public String note() {
        return note;
    }

    @Override
    public void note(String text) {
        note = text;
    }

    @Override
    public <T> T kept(Class<T> type, Supplier<T> first) {
        kept = kept == null ? first.get() : kept;
        return type.cast(kept);
    }
}
