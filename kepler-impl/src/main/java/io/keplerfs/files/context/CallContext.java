package io.keplerfs.files.context;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Patience;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.admission.UploadWait;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** What all stages of one call share: its time, whether its caller still waits, and whether its write has begun. Thread-safe. */
public final class CallContext implements Patience {
    final ApplicationCalls calls;
    final Loop loop;
    public final Demand demand;
    public final Deadline deadline;
    private final Patience client;

    /** Completes when the commit begins, or fails when the caller gives up. Whichever is first decides about the write. */
    private final CompletableFuture<VersionId> commit = new CompletableFuture<>();

    private volatile boolean givenUp;

    /** Empty unless the call waits for a backup. */
    private volatile Optional<SavedWrite> saved = Optional.empty();

    /** @param client of the client that a gateway makes the call for */
    public CallContext(ApplicationCalls calls, Loop loop, Demand demand, Patience client) {
        this.calls = calls;
        this.loop = loop;
        this.demand = demand;
        this.deadline = Deadline.after(loop, demand.timeout());
        this.client = client;
    }

    /** Returns the context of another write that this call makes first. Its commit is not the commit of this call. */
    public CallContext beside(Demand other) {
        CallContext context = new CallContext(calls, loop, other, Patience.ENDLESS);
        context.saved = saved;
        return context;
    }

    SavedWrite savedBy(Backup backup) {
        SavedWrite write = new SavedWrite(backup, this);
        saved = Optional.of(write);
        return write;
    }

    /** Whether the call is a put of {@code kepler mirror restore}. */
    public boolean writesRestoredFile() {
        return demand.saves() == Demand.Saves.RESTORED_FILE;
    }

    /** Whether the call ends only when a backup has its changes. */
    public boolean awaitsBackup() {
        return saved.isPresent();
    }

    /** Tells that the call changes a file besides the one that its demand names. */
    public void alsoChanges(String bucket, String key) {
        saved.ifPresent(write -> write.add(bucket, key));
    }

    /** Completes when the backup has this file, or at once if the call {@linkplain #awaitsBackup awaits} none. */
    public CompletableFuture<?> saveFirst(String bucket, String key) {
        return saved.isPresent() ? saved.get().saveNow(bucket, key) : CompletableFuture.completedFuture(true);
    }

    /**
     * The outcome of a write that the cluster has, and its backup may lack.
     *
     * @param found the id of the write if this call has only found it
     */
    KeplerException unsaved(UnavailableException why, VersionId found) {
        return inDoubt(
                why,
                commit.isDone() && !isCancelled()
                        ? commit.join()
                        : demand.retried().orElse(found));
    }

    public boolean isNodeClosing() {
        return calls.isClosing();
    }

    /** The timeout for the next step. */
    public Duration left() {
        return deadline.left();
    }

    /** Starts the work in turn with the other calls of the node. */
    public <T> CompletableFuture<T> inTurn(Demand needs, Supplier<CompletableFuture<T>> work) {
        return calls.budget().calls.inTurn(loop, needs, deadline, () -> false, work);
    }

    /** Describes this call to the queues of uploads. */
    public UploadWait uploadWait(Duration timeout) {
        return new UploadWait(timeout, loop.nanoTime() - deadline.age().toNanos(), this);
    }

    /** The point of no return. Fails if the caller has given up first. Otherwise the write may appear from now on. */
    public CompletableFuture<VersionId> beginCommit(VersionId version) {
        commit.complete(version);
        return commit;
    }

    /** Returns a future for the result of a write. A thread that is interrupted while it waits for that gives up. */
    <T> CompletableFuture<T> newWrite() {
        return new Waiting.Write<>(
                demand.retried().map(CompletableFuture::completedFuture).orElse(commit),
                () -> giveUp(new UnavailableException("the calling thread was interrupted while it waited")));
    }

    /** Lets no further attempt begin. Returns the outcome for the caller: the reason itself, unless a write may have been sent. */
    KeplerException giveUp(UnavailableException why) {
        givenUp = true;
        KeplerException ifUnsent = demand.retried().map(id -> inDoubt(why, id)).orElse(why);
        commit.completeExceptionally(ifUnsent);
        return isCancelled() ? ifUnsent : inDoubt(why, commit.join());
    }

    private static KeplerException inDoubt(UnavailableException why, VersionId id) {
        String advice = ". The write may still appear. Repeating version " + id + " is safe";
        return new IndeterminateException(why.getMessage() + advice, id, why.getCause());
    }

    /** The id of a write that has ended. Empty if its caller may still repeat it, or if a fast write has yet to be delivered. */
    Optional<VersionId> idWithOutcome() {
        return commit.isDone() && !isCancelled() && !givenUp && !demand.isLocal()
                ? Optional.of(commit.join())
                : Optional.empty();
    }

    /** Whether the caller has given up before the commit. */
    boolean isCancelled() {
        return commit.isCompletedExceptionally();
    }

    /** Runs the action if the caller gives up before the commit. */
    public void onCancel(Consumer<Throwable> action) {
        commit.whenComplete((version, cancelled) -> {
            if (cancelled != null) {
                action.accept(cancelled);
            }
        });
    }

    @Override
    public boolean isOver() {
        return givenUp || client.isOver();
    }

    @Override
    public CompletableFuture<Boolean> confirm() {
        return client.confirm().thenApply(waits -> waits && !givenUp);
    }

    @Override
    public Optional<ClientRequest> request() {
        return client.request();
    }

    @Override
    public void answersFromStore() {
        client.answersFromStore();
    }

    @Override
    public Duration age() {
        return deadline.age();
    }

    @Override
    public long nanosLeft() {
        return client.nanosLeft();
    }
}
