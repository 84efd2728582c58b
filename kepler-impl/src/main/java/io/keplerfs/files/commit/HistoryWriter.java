package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.Iterables;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.content.RunningUploads;
import io.keplerfs.files.content.UploadCommit;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.ManifestCommitter.Terms;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.HistoryReader;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes the versions of keys, and moves older versions between the register and its pages. Thread-safe. */
public final class HistoryWriter {
    /** Leaves room for the record of a conflict, which holds a whole value. */
    static final int MOST_BYTES = RegisterValue.MAX_PAYLOAD_BYTES - 1024;

    /** Each change writes the whole register. So a put moves older versions into a page when they have more bytes than this. */
    static final int MOST_OLDER_BYTES = 64 << 10;

    /** The most recent versions are the ones that are read and removed most often, so they stay in the register. */
    private static final int RECENT_BYTES = MOST_OLDER_BYTES / 4;

    /** A page is written anew until it is this large. A register has room for several open ones. */
    public static final int PAGE_BYTES = 256 << 10;

    private static final Logger log = LoggerFactory.getLogger(HistoryWriter.class);

    public final Loop loop;
    public final ManifestCommitter committer;
    public final HistoryReader reader;
    private final RunningUploads uploads;

    private final WriteTurns turns;

    public HistoryWriter(Loop loop, ManifestCommitter committer, HistoryReader reader, RunningUploads uploads) {
        this.loop = loop;
        this.committer = committer;
        this.reader = reader;
        this.uploads = uploads;
        this.turns = new WriteTurns(loop);
    }

    /** Commits at once. Fails with the public exception type of the outcome. */
    public CompletableFuture<ChangeResult.Done> commit(
            RegisterKey key, VersionId write, HistoryEdit edit, Terms terms) {
        return new HistoryCommit(this, key, write, edit, terms, false).run();
    }

    /** Commits after this node's earlier edits of the key. */
    public CompletableFuture<ChangeResult.Done> commitInTurn(
            RegisterKey key, VersionId write, HistoryEdit edit, Terms terms) {
        return turns.take(
                key,
                terms.timeout(),
                new HistoryCommit(this, key, write, edit, terms, true)::run,
                done -> completedFuture(null));
    }

    /**
     * Commits a put or a delete in its turn, and trims the register. A removal does not trim, because a caller that removes old versions
     * one by one would open each page again and again.
     */
    public CompletableFuture<ChangeResult.Done> add(NewVersion edit, Terms terms) {
        HistoryCommit commit = new HistoryCommit(this, edit.key, edit.id, edit, terms, true);
        return turns.take(
                edit.key, terms.timeout(), commit::run, done -> trim(edit.key, done.value(), terms.timeout()));
    }

    /** Moves older versions into a page if the register has too many. Never fails. */
    public CompletableFuture<Void> trim(RegisterKey key, RegisterValue value, Duration timeout) {
        if (value.absent() || value.payload().length <= MOST_OLDER_BYTES) {
            return completedFuture(null);
        }
        History history = History.of(value);
        if (history.versions().skip(1).mapToInt(HistoryFormat::sizeOf).sum() <= MOST_OLDER_BYTES) {
            return completedFuture(null);
        }
        return makeRoom(key, history, timeout).exceptionally(failure -> {
            log.debug("older versions of {} stay in their register for now: {}", key, failure.toString());
            return null;
        });
    }

    /** Brings the versions of a page back into the register. Does nothing if the history no longer has this page. */
    CompletableFuture<?> open(RegisterKey key, HistoryPage page, Duration timeout) {
        return reader.read(key, page).thenCompose(versions -> {
            HistoryEdit open =
                    (current, history) -> history.items().contains(page) ? history.replace(page, versions) : history;
            return committer
                    .newId()
                    .thenCompose(write -> commit(key, write, open, Terms.quorum(BallotWindow.ANY, timeout)));
        });
    }

    /** Moves the oldest versions that are in no page into one. Does nothing if another writer changes them meanwhile. */
    CompletableFuture<Void> makeRoom(RegisterKey key, History history, Duration timeout) {
        List<History.Item> moving = oldestRun(history.items());
        if (moving.isEmpty()) {
            return failedFuture(new InvalidRequestException("the key has too many versions. Remove some"));
        }
        List<StoredVersion> versions = new History(moving).versions().toList();
        CompletableFuture<List<StoredVersion>> older = Iterables.getLast(moving) instanceof HistoryPage page
                ? reader.read(key, page)
                : completedFuture(List.of());
        return older.thenCompose(paged -> storePage(
                        key,
                        moving,
                        Stream.concat(versions.stream(), paged.stream()).toList(),
                        timeout))
                .exceptionallyCompose(Futures.fallback(PreconditionFailedException.class, null));
    }

    /** The oldest neighbours that fill a page, and the page behind them if there is room for it too. Never the newest version. */
    private static List<History.Item> oldestRun(List<History.Item> items) {
        int to = items.size();
        while (to > 1 && items.get(to - 1) instanceof HistoryPage) {
            to--;
        }
        int keptUpTo = Math.max(1, Math.min(to - 1, endOfRecent(items)));
        int from = to;
        int bytes = 0;
        while (from > keptUpTo && bytes < PAGE_BYTES && items.get(from - 1) instanceof StoredVersion version) {
            bytes += HistoryFormat.sizeOf(version);
            from--;
        }
        boolean joinsPage = from < to
                && to < items.size()
                && bytes + ((HistoryPage) items.get(to)).chunk().sizeBytes() <= PAGE_BYTES;
        return from >= to ? List.of() : items.subList(from, joinsPage ? to + 1 : to);
    }

    private static int endOfRecent(List<History.Item> items) {
        int end = 1;
        for (int bytes = 0; end < items.size() && items.get(end) instanceof StoredVersion version; end++) {
            bytes += HistoryFormat.sizeOf(version);
            if (bytes > RECENT_BYTES) {
                break;
            }
        }
        return end;
    }

    private CompletableFuture<Void> storePage(
            RegisterKey key, List<History.Item> moving, List<StoredVersion> versions, Duration timeout) {
        return uploads.begin(key, PutOptions.defaults().withTimeout(timeout))
                .thenCompose(commit -> commit.upload()
                        .store(ByteBuffer.wrap(HistoryFormat.pageToBytes(versions)))
                        .thenApply(chunk -> HistoryPage.of(commit.upload().pin().upload(), chunk, versions))
                        .thenCompose(page -> commitPage(commit, key, page, replaceBy(page, moving), timeout))
                        .whenComplete((done, failure) -> commit.end())
                        .thenAccept(done -> {}));
    }

    private CompletableFuture<ChangeResult.Done> commitPage(
            UploadCommit upload, RegisterKey key, HistoryPage page, HistoryEdit edit, Duration timeout) {
        Function<VersionId, CompletableFuture<ChangeResult.Done>> commit = write ->
                upload.run(write, page.manifest(), inTime -> commit(key, write, edit, Terms.quorum(inTime, timeout)));
        return committer.newId().thenComposeAsync(commit, loop::execute);
    }

    /** Only the notes of a version can change, so id, upload and notes tell whether the page has it as it is now. */
    private static HistoryEdit replaceBy(HistoryPage page, List<History.Item> moving) {
        Function<History.Item, List<Object>> state = item ->
                List.of(item.id(), item.manifest().upload(), item.manifest().notes());
        return (current, history) -> {
            int at = Collections.indexOfSubList(
                    history.items().stream().map(state).toList(),
                    moving.stream().map(state).toList());
            if (at < 1) {
                throw new PreconditionFailedException("another writer has changed the versions of the page");
            }
            return history.replace(at, at + moving.size(), List.of(page));
        };
    }
}
