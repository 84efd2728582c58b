package io.keplerfs.cluster.register;

import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.register.RegisterAnswer.Row;
import io.keplerfs.cluster.register.RegisterAnswer.Rows;
import io.keplerfs.cluster.register.RegisterRequest.ListKeys;
import io.keplerfs.cluster.register.value.ListResult;
import io.keplerfs.cluster.register.value.ListResult.Entry;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.rpc.PeerLatencies;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Lists one page of a bucket's keys from a majority of the owners of every shard. Each step sends one request to each
 * of the chosen nodes, for all its shards, and merges the answers by the newest ballot. An answer may be cut short. The
 * result counts up to the smallest last key of such answers. Steps follow until the page is full or the bucket ends.
 * Confined to the loop.
 *
 * <p>Owners list live registers only, so that deletes cost nothing. If one owner lists a key and another does not, the
 * key may be deleted or missing there. The listing then asks the silent owner for this key by name and takes the newest
 * of all answers. Such keys are few, unless an owner has been away.
 *
 * <p>For a folder, an owner lists only one live key, without its ballot. If all owners list the same key, the folder
 * has a live file. Otherwise the listing asks all of them for the keys by name, so that ballots decide.
 *
 * <p>If a node stalls, the same step begins once more without it, and the first of them that ends counts.
 */
final class Listing {
    /** Each node is asked for a little more than its share of the page, because keys are spread at random. */
    private static final double SPREAD = 1.25;

    private static final int LEAST_ROWS = 32;

    /** A page ends early at so many bytes of payloads. A thousand summaries with notes could be 36 MB. */
    private static final int FULL_BYTES = 4 << 20;

    /**
     * @param onlyVisible whether owners may treat hidden registers as deleted
     * @param deadline on the nanosecond clock of the loop
     */
    record Task(
            String bucket,
            int shardCount,
            Fold fold,
            int limit,
            boolean withPayload,
            boolean onlyVisible,
            long deadline) {}

    private final AcceptorClient acceptors;
    private final Task task;
    private final List<Entry> entries = new ArrayList<>();
    private final Set<NodeId> failed = new HashSet<>();

    /** The steps that race for the next keys, and the nodes that have stalled them. */
    private final List<Step> racing = new ArrayList<>();

    private final Set<NodeId> stalled = new HashSet<>();
    private final CompletableFuture<ListResult> result = new CompletableFuture<>();
    private String after;
    private int attempts;
    private int bytes;
    private boolean foldsNow = true;
    private boolean isFirstStep = true;
    private String problem = "";

    Listing(AcceptorClient acceptors, Task task, String after) {
        this.acceptors = acceptors;
        this.task = task;
        this.after = after;
    }

    CompletableFuture<ListResult> start() {
        step();
        return result;
    }

    private void step() {
        stalled.clear();
        Map<NodeId, List<Integer>> plan = new LinkedHashMap<>();
        long stage = 0;
        for (Map.Entry<OwnerSets, List<Integer>> group : shardsByOwners()) {
            OwnerSets ownerSets = group.getKey();
            stage = ownerSets.stage();
            String unavailable = acceptors.whyUnavailable(ownerSets, false);
            if (unavailable != null && ownerSets.equals(OwnerSets.UNKNOWN)) {
                retryLater(unavailable);
                return;
            } else if (unavailable != null) {
                // Like reads and writes, a listing reports an outage at once, not after the timeout.
                acceptors.failUnlessViewIsOld(() -> fail(unavailable), () -> retryLater(unavailable));
                return;
            }
            if (!chooseOwners(ownerSets, group.getValue(), plan)) {
                retryLater("no answer from "
                        + failed.stream().map(acceptors::nameOf).collect(Collectors.joining(", ")));
                return;
            }
        }
        new Step(stage, plan).ask();
    }

    /** Begins the step once more, if there are enough owners without this one. Two steps race at most, because all nodes may be busy. */
    private void hedge(NodeId node) {
        if (!stalled.add(node) || racing.size() > 1) {
            return;
        }
        Map<NodeId, List<Integer>> plan = new LinkedHashMap<>();
        long stage = 0;
        for (Map.Entry<OwnerSets, List<Integer>> group : shardsByOwners()) {
            OwnerSets ownerSets = group.getKey();
            stage = ownerSets.stage();
            if (acceptors.whyUnavailable(ownerSets, false) != null
                    || !chooseOwners(ownerSets, group.getValue(), plan)) {
                return;
            }
        }
        new Step(stage, plan).ask();
    }

    /**
     * Adds nodes to the plan until it has a majority of every owner set. Nodes that are already in the plan come first, and slow ones last.
     */
    private boolean chooseOwners(OwnerSets ownerSets, List<Integer> shards, Map<NodeId, List<Integer>> plan) {
        List<NodeId> candidates = new ArrayList<>(ownerSets.owners());
        candidates.removeIf(owner -> failed.contains(owner) || stalled.contains(owner) || !acceptors.reachable(owner));
        candidates.sort((a, b) -> Boolean.compare(isAskedAnyway(b, plan), isAskedAnyway(a, plan)));
        Set<NodeId> chosen = new HashSet<>();
        for (NodeId candidate : acceptors.latencies().fastestFirst(candidates)) {
            if (!ownerSets.isMajority(chosen) && isNeeded(ownerSets, candidate, chosen)) {
                chosen.add(candidate);
                plan.computeIfAbsent(candidate, node -> new ArrayList<>()).addAll(shards);
            }
        }
        return ownerSets.isMajority(chosen);
    }

    private Set<Map.Entry<OwnerSets, List<Integer>>> shardsByOwners() {
        return acceptors
                .ownerLookup()
                .ownersOfShards(task.bucket(), task.shardCount())
                .entrySet();
    }

    private boolean isAskedAnyway(NodeId node, Map<NodeId, List<Integer>> plan) {
        return node.equals(acceptors.self()) || plan.containsKey(node);
    }

    private static boolean isNeeded(OwnerSets ownerSets, NodeId candidate, Set<NodeId> chosen) {
        return ownerSets.sets().stream()
                .anyMatch(set -> set.contains(candidate)
                        && set.stream().filter(chosen::contains).count() < Ring.majority(set.size()));
    }

    private boolean isFull() {
        return entries.size() == task.limit() || bytes >= FULL_BYTES;
    }

    /** Whether the last entry stands for this key too. A step that does not fold finds several keys of one folder. */
    private boolean isInLastFolder(String key) {
        return !entries.isEmpty()
                && task.fold()
                        .of(key)
                        .filter(entries.get(entries.size() - 1).key()::startsWith)
                        .isPresent();
    }

    private void retryLater(String why) {
        failed.clear();
        problem = problem.isEmpty() ? why : problem;
        if (!acceptors.pause(attempts++, task.deadline(), this::step)) {
            fail(problem);
        }
    }

    private void fail(String why) {
        result.completeExceptionally(new UnavailableException(
                "listing of " + task.bucket() + "/" + task.fold().prefix() + "*: " + why));
    }

    /** One request to each node of the plan, and the answers. */
    private final class Step {
        private final long stage;
        private final Map<NodeId, List<Integer>> plan;
        private final Fold fold = foldsNow ? task.fold() : new Fold(task.fold().prefix(), "");
        private final Map<Integer, List<NodeId>> asked = new HashMap<>();
        private final Map<String, KeyAnswers> keys = new HashMap<>();

        /** The keys as they arrive. Once all nodes have answered, those up to {@link #completeUpTo}, in their order. */
        private final List<KeyAnswers> complete = new ArrayList<>();

        private int waiting;
        private boolean allAnswered = true;
        private @Nullable String completeUpTo;

        Step(long stage, Map<NodeId, List<Integer>> plan) {
            this.stage = stage;
            this.plan = plan;
        }

        private List<NodeId> askedFor(int shard) {
            if (asked.isEmpty()) {
                plan.forEach((node, shards) ->
                        shards.forEach(each -> asked.computeIfAbsent(each, unknown -> new ArrayList<>())
                                .add(node)));
            }
            return asked.getOrDefault(shard, List.of());
        }

        void ask() {
            racing.add(this);
            waiting = plan.size();
            plan.forEach((node, shards) -> {
                ListKeys page = new ListKeys(
                        stage,
                        task.bucket(),
                        shards,
                        fold,
                        after,
                        share(shards.size()),
                        task.withPayload(),
                        List.of(),
                        task.onlyVisible());
                send(node, page, this::merge, this::askByName);
            });
        }

        private void send(NodeId node, ListKeys page, BiConsumer<NodeId, Rows> merge, Runnable whenAllHaveAnswered) {
            PeerLatencies.Read read = acceptors.latencies().begin(node, 0).whenStalled(() -> {
                if (racing.contains(this)) {
                    hedge(node);
                }
            });
            acceptors.ask(node, page.encode(), task.deadline(), (answer, failure) -> {
                read.end(answer instanceof Rows);
                if (!racing.contains(this)) {
                    return;
                }
                if (answer instanceof Rows rows && !(rows.more() && rows.rows().isEmpty())) {
                    merge.accept(node, rows);
                } else {
                    allAnswered = false;
                    failed.add(node);
                    problem = "node " + acceptors.nameOf(node) + " answered " + (answer == null ? failure : answer);
                }
                if (--waiting == 0) {
                    end(whenAllHaveAnswered);
                }
            });
        }

        private int share(int shards) {
            int missing = task.limit() - entries.size();
            double share = shards == task.shardCount() ? missing : missing * SPREAD * shards / task.shardCount();
            // One more row tells whether the page is the last. A later step may have to pass many keys that are
            // deleted.
            double rows = isFirstStep ? Math.min(missing + 1.0, LEAST_ROWS + share) : LEAST_ROWS + share;
            return (int) Math.min(acceptors.loop().thresholds().pageRows(LocalListing.MAX_ROWS), rows);
        }

        private void merge(NodeId node, Rows rows) {
            int position = 0;
            for (Row row : rows.rows()) {
                answersAbout(row, position++).add(node, row);
            }
            if (rows.more()) {
                String last = rows.rows().get(rows.rows().size() - 1).key();
                if (completeUpTo == null || RegisterKey.compareKeys(last, completeUpTo) < 0) {
                    completeUpTo = last;
                }
            }
        }

        /** Owners of the same shards usually list the same keys, so the position in the answer finds a key without its hash. */
        private KeyAnswers answersAbout(Row row, int position) {
            if (position < complete.size()
                    && complete.get(position).newest.key().equals(row.key())) {
                return complete.get(position);
            }
            KeyAnswers first = new KeyAnswers(fold, row);
            KeyAnswers known = keys.putIfAbsent(row.key(), first);
            if (known != null) {
                return known;
            }
            complete.add(first);
            return first;
        }

        private void mergeNamed(Rows rows) {
            for (Row row : rows.rows()) {
                KeyAnswers key = keys.get(row.key());
                if (key != null) {
                    key.takeNewer(row);
                }
            }
        }

        private void end(Runnable next) {
            if (!allAnswered) {
                racing.remove(this);
                if (!racing.isEmpty()) {
                    return;
                }
                // A view was outdated or a node was lost. Other nodes may answer, and this node may know the new owners
                // by now.
                if (acceptors.isOver(task.deadline())) {
                    retryLater(problem);
                } else {
                    step();
                }
                return;
            }
            try {
                next.run();
            } catch (RuntimeException malformed) {
                result.completeExceptionally(malformed);
            }
        }

        /** Asks owners for the keys that they have not listed but another owner has. */
        private void askByName() {
            complete.sort((a, b) -> RegisterKey.compareKeys(a.newest.key(), b.newest.key()));
            if (completeUpTo != null) {
                complete.subList(complete.lastIndexOf(keys.get(completeUpTo)) + 1, complete.size())
                        .clear();
            }
            Map<NodeId, List<Row>> questions = new LinkedHashMap<>();
            for (KeyAnswers key : complete) {
                if (key.listedBy.size() == plan.size()) {
                    continue;
                }
                for (NodeId node : key.ownersToAskByName(askedFor(key.newest.shard()))) {
                    questions
                            .computeIfAbsent(node, unknown -> new ArrayList<>())
                            .add(key.newest);
                }
            }
            waiting = questions.size();
            questions.forEach((node, rows) -> {
                List<Integer> shards = rows.stream().map(Row::shard).toList();
                List<String> names = rows.stream().map(Row::key).toList();
                ListKeys page = new ListKeys(
                        stage, task.bucket(), shards, fold, "", rows.size(), false, names, task.onlyVisible());
                send(node, page, (from, answer) -> mergeNamed(answer), this::addEntries);
            });
            if (questions.isEmpty()) {
                addEntries();
            }
        }

        private void addEntries() {
            racing.clear();
            KeyAnswers deletedFolder = null;
            for (KeyAnswers key : complete) {
                if (deletedFolder != null && !deletedFolder.folder.equals(key.folder)) {
                    break;
                }
                boolean alreadyShown = isInLastFolder(key.newest.key());
                if (key.isLive() && !alreadyShown) {
                    if (isFull()) {
                        result.complete(new ListResult(entries, true));
                        return;
                    }
                    entries.add(key.entry());
                    bytes += key.newest.value().length;
                    deletedFolder = null;
                } else if (!key.folder.isEmpty() && !alreadyShown && deletedFolder == null) {
                    // Owners have listed only the first key of this folder, and that key is deleted. The next step
                    // looks for others.
                    deletedFolder = key;
                }
            }
            if (deletedFolder != null) {
                continueFrom(deletedFolder.newest.key(), false);
            } else if (completeUpTo == null) {
                continueFrom(null, true);
            } else {
                continueFrom((isInLastFolder(completeUpTo) ? task.fold() : fold).beyond(completeUpTo), true);
            }
        }

        private void continueFrom(@Nullable String from, boolean foldsNext) {
            if (from == null || isFull()) {
                result.complete(new ListResult(entries, from != null));
            } else {
                after = from;
                foldsNow = foldsNext;
                isFirstStep = false;
                step();
            }
        }
    }

    /** What the owners answered about one key. */
    private static final class KeyAnswers {
        /** The folder that the key is shown as, empty if the key itself is shown. */
        private final String folder;

        private final List<NodeId> listedBy = new ArrayList<>(2);
        private Row newest;
        private boolean incomplete;

        KeyAnswers(Fold fold, Row row) {
            folder = fold.of(row.key()).orElse("");
            newest = row;
        }

        void add(NodeId node, Row row) {
            if (!listedBy.contains(node)) {
                listedBy.add(node);
            }
            if (row.accepted().compareTo(newest.accepted()) > 0) {
                newest = row;
            }
        }

        /** Returns the owners that must be asked for this key by name. Call it once. */
        List<NodeId> ownersToAskByName(List<NodeId> asked) {
            incomplete = !listedBy.containsAll(asked);
            Predicate<NodeId> toldNoBallot = node -> !folder.isEmpty() || !listedBy.contains(node);
            return incomplete ? asked.stream().filter(toldNoBallot).toList() : List.of();
        }

        /** A key that is shown itself was listed with its payload, so only a newer delete matters. */
        void takeNewer(Row row) {
            boolean newer = row.accepted().compareTo(newest.accepted()) > 0;
            if (newer && (!folder.isEmpty() || !RegisterValue.isLive(row.value()))) {
                newest = row;
            }
        }

        boolean isLive() {
            boolean certain = !folder.isEmpty() && !incomplete;
            return certain || RegisterValue.isLive(newest.value());
        }

        Entry entry() {
            return folder.isEmpty()
                    ? new Entry(newest.key(), newest.accepted(), RegisterValue.decode(newest.value()))
                    : new Entry(newest.key(), Ballot.ZERO, RegisterValue.NONE);
        }
    }
}
