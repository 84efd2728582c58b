package io.keplerfs.cluster.view;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this cluster may merge with another one: an operator has ordered that in either of them, or one has no file and no
 * setting that the other lacks. A cluster without files is the one that joins, so that the files keep their settings. Thread-safe.
 *
 * <p>Only some nodes meet the other cluster. They tell all members, so that each one reports the meeting in its health, and takes the
 * order. Nothing is stored. An order ends when the clusters lose contact or all their nodes restart, and health then asks for it again.
 *
 * <pre>
 * request:  u8 kind | uuid cluster of the sender | uuid other cluster | optional (uuid node | text label) met there | bool orders
 * answer:   bool is ordered | bool is empty | list of long digest of a setting     of the member itself, or of the whole other cluster
 * </pre>
 */
public final class MergeOrders {
    /** A meeting that nobody has confirmed for this time is over, so an old order starts no merge. */
    private static final Duration SILENCE = Duration.ofSeconds(20);
    /** While the clusters wait for an order, the members ask each other only this often. */
    private static final Duration ASK_EVERY = Duration.ofSeconds(5);

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Logger log = LoggerFactory.getLogger(MergeOrders.class);

    private final Loop loop;
    private final Rpc rpc;
    private final Store store;
    private final Views views;
    private final Function<Store.Snapshot, Set<Long>> settings;
    /** By the id of the other cluster. */
    private final Map<UUID, Meeting> meetings = new ConcurrentSkipListMap<>();

    private volatile Predicate<UUID> isForbidden = other -> false;

    /** Which cluster may join the other one. */
    enum Joiner {
        NEITHER,
        OURS,
        THEIRS,
        EITHER;

        static Joiner of(boolean ours, boolean theirs) {
            if (ours == theirs) {
                return ours ? EITHER : NEITHER;
            }
            return ours ? OURS : THEIRS;
        }
    }

    /** A node of the other cluster. */
    private record Contact(NodeId id, String label) {}

    private record Meeting(UUID ours, Contact contact, boolean isOrdered, long heardNanos) {}

    private record Request(UUID ours, UUID theirs, Optional<Contact> met, boolean orders) {
        static Request read(WireReader in) {
            return new Request(in.uuid(), in.uuid(), in.optional(at -> new Contact(at.node(), at.text())), in.bool());
        }

        static Request question(UUID ours, UUID theirs) {
            return new Request(ours, theirs, Optional.empty(), false);
        }

        WireWriter write() {
            return MessageKind.MERGE_ORDER
                    .request()
                    .uuid(ours)
                    .uuid(theirs)
                    .optional(met, (out, contact) -> out.node(contact.id()).text(contact.label()))
                    .bool(orders);
        }
    }

    private record Answer(boolean isOrdered, boolean isEmpty, Set<Long> settings) {
        /** A node that is silent, or runs an older release, may have files. */
        static final Answer UNKNOWN = new Answer(false, false, Set.of());

        static Answer read(WireReader in) {
            return new Answer(in.bool(), in.bool(), Set.copyOf(in.list(WireReader::int64)));
        }

        WireWriter write() {
            return new WireWriter()
                    .bool(isOrdered)
                    .bool(isEmpty)
                    .list(settings.stream().sorted().toList(), WireWriter::int64);
        }

        boolean addsNothingTo(Answer other) {
            return isEmpty && other.settings.containsAll(settings);
        }
    }

    /** @param settings returns a digest of each setting in the store that a merge could bring to another cluster */
    public MergeOrders(Loop loop, Rpc rpc, Store store, Views views, Function<Store.Snapshot, Set<Long>> settings) {
        this.settings = settings;
        this.loop = loop;
        this.rpc = rpc;
        this.store = store;
        this.views = views;
        rpc.answer(
                MessageKind.MERGE_ORDER,
                (from, head, body) -> answer(Request.read(head))
                        .thenApply(answer -> answer.write().toMessage()));
    }

    /** Keeps this cluster apart from those that match, whatever an operator orders. The test must not block. */
    public void forbid(Predicate<UUID> others) {
        isForbidden = others;
    }

    /** Orders the merge with that cluster, and completes when a member has the order. Refused unless the two clusters are in contact. */
    public CompletableFuture<Void> order(UUID theirs) {
        UUID ours = views.clusterId().orElse(theirs);
        if (views.former().contains(theirs)) {
            return completedFuture(null);
        } else if (ours.equals(theirs)) {
            return failedFuture(new PreconditionFailedException("this node is in cluster " + theirs
                    + " already, or in none. Its health names the clusters that it can merge with"));
        }
        return askMembers(new Request(ours, theirs, Optional.empty(), true))
                .thenCompose(told -> told.isOrdered()
                        ? completedFuture(null)
                        : failedFuture(new PreconditionFailedException("no member is in contact with cluster " + theirs
                                + ". The health of a member names the clusters that it can merge with")));
    }

    /** The clusters that wait for an order. */
    public List<UUID> waiting() {
        return current()
                .filter(met -> !met.getValue().isOrdered())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Tells operators about the clusters that have yet to merge with this one. */
    public Optional<String> advice() {
        return current()
                .filter(met ->
                        !met.getValue().isOrdered() || !hasJoined(met.getValue().contact()))
                .map(met -> describe(met.getKey(), met.getValue()))
                .reduce((one, other) -> one + "; " + other);
    }

    private boolean hasJoined(Contact contact) {
        return views.ownership()
                .filter(known -> known.newest().has(contact.id()))
                .isPresent();
    }

    private static String describe(UUID theirs, Meeting meeting) {
        String other = "cluster " + theirs + " of node " + meeting.contact().label();
        return meeting.isOrdered()
                ? "the merge with " + other
                        + " is ordered. It needs a majority of each cluster, and the same format level. The log tells of other obstacles"
                : "this cluster has met " + other
                        + ". Each may have files, access keys or settings of its own, so they merge only on command. If they belong together, run"
                        + Views.withoutGateway("merge", "merge") + ": kepler merge " + theirs;
    }

    /** Whether this node has heard of that cluster lately. */
    boolean isInContact(UUID theirs) {
        return meeting(theirs).isPresent();
    }

    /** Completes with the cluster that may join the other one now. Never fails. */
    CompletableFuture<Joiner> allow(UUID ours, UUID theirs, MemberInfo other) {
        if (isForbidden.test(theirs)
                || meeting(theirs)
                        .filter(met -> !met.isOrdered() && isWithin(ASK_EVERY, met))
                        .isPresent()) {
            return completedFuture(Joiner.NEITHER);
        }
        Request question = Request.question(ours, theirs);
        CompletableFuture<Answer> here = askMembers(question);
        return ask(other.id(), question, TIMEOUT.multipliedBy(2))
                .thenCompose(there -> here.thenCompose(own -> decide(question, other, own, there)));
    }

    private CompletableFuture<Joiner> decide(Request question, MemberInfo other, Answer here, Answer there) {
        Joiner unasked = Joiner.of(here.addsNothingTo(there), there.addsNothingTo(here));
        if (unasked != Joiner.NEITHER) {
            return completedFuture(unasked);
        }
        boolean isOrdered = here.isOrdered() || there.isOrdered();
        Joiner ordered = Joiner.of(here.isEmpty() || !there.isEmpty(), there.isEmpty() || !here.isEmpty());
        Optional<Contact> met = Optional.of(new Contact(other.id(), other.label()));
        return askMembers(new Request(question.ours(), question.theirs(), met, isOrdered))
                .thenApply(told -> isOrdered ? ordered : Joiner.NEITHER);
    }

    /** The cluster is empty if a majority of the owners of every partition has answered, and no node that answers has a file. */
    private CompletableFuture<Answer> askMembers(Request request) {
        Ownership known = views.ownership().orElse(null);
        if (known == null) {
            return completedFuture(Answer.UNKNOWN);
        }
        Set<NodeId> empty = ConcurrentHashMap.newKeySet();
        Set<Answer> answers = ConcurrentHashMap.newKeySet();
        CompletableFuture<?>[] asked = Stream.concat(
                        Stream.of(rpc.self()), known.allMembers().stream().filter(rpc::reachable))
                .distinct()
                .map(member -> call(member, request, TIMEOUT)
                        .thenAccept(answer -> {
                            answers.add(answer);
                            if (answer.isEmpty() && !rpc.hasForgotten(member)) {
                                empty.add(member);
                            }
                        })
                        .exceptionally(silent -> null))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(asked)
                .thenApply(all -> new Answer(
                        answers.stream().anyMatch(Answer::isOrdered),
                        answers.stream().allMatch(Answer::isEmpty) && known.writableShare(empty) == 1,
                        answers.stream()
                                .flatMap(answer -> answer.settings().stream())
                                .collect(Collectors.toSet())));
    }

    private CompletableFuture<Answer> ask(NodeId node, Request request, Duration timeout) {
        return call(node, request, timeout).exceptionally(silent -> Answer.UNKNOWN);
    }

    private CompletableFuture<Answer> call(NodeId node, Request request, Duration timeout) {
        return rpc.ask(node, request.write(), timeout, Answer::read);
    }

    private CompletableFuture<Answer> answer(Request request) {
        Optional<UUID> own = views.clusterId();
        if (isForbidden.test(own.equals(Optional.of(request.ours())) ? request.theirs() : request.ours())) {
            return completedFuture(Answer.UNKNOWN);
        } else if (own.equals(Optional.of(request.theirs()))) {
            return askMembers(Request.question(/* ours= */ request.theirs(), /* theirs= */ request.ours()));
        } else if (!own.equals(Optional.of(request.ours()))) {
            return completedFuture(Answer.UNKNOWN);
        }
        // The sender of an order needs no facts, which cost a read of all buckets and keys.
        return loop.onLoop(store.read(tables -> request.orders()
                        ? Answer.UNKNOWN
                        : new Answer(false, hasNoFile(tables), settings.apply(tables))))
                .thenApply(stored -> new Answer(
                        note(request), stored.isEmpty() && !views.former().isHandingOver(), stored.settings()));
    }

    /** Returns whether the merge is ordered. Call it on the loop. */
    private boolean note(Request request) {
        meetings.values().removeIf(met -> !isCurrent(met));
        Optional<Meeting> before = meeting(request.theirs());
        Contact contact = request.met().or(() -> before.map(Meeting::contact)).orElse(null);
        boolean wasOrdered = before.filter(Meeting::isOrdered).isPresent();
        if (contact == null || (request.met().isEmpty() && !request.orders())) {
            return wasOrdered;
        }
        Meeting now = new Meeting(request.ours(), contact, wasOrdered || request.orders(), loop.nanoTime());
        meetings.put(request.theirs(), now);
        if (before.isEmpty() || wasOrdered != now.isOrdered()) {
            log.warn("{}", describe(request.theirs(), now));
        }
        return now.isOrdered();
    }

    private Optional<Meeting> meeting(UUID theirs) {
        return Optional.ofNullable(meetings.get(theirs)).filter(this::isCurrent);
    }

    private Stream<Map.Entry<UUID, Meeting>> current() {
        return meetings.entrySet().stream().filter(met -> isCurrent(met.getValue()));
    }

    private boolean isCurrent(Meeting meeting) {
        Optional<UUID> ours = Optional.of(meeting.ours());
        return isWithin(SILENCE, meeting)
                && views.clusterId().equals(ours)
                && !views.releases().clusterOf(meeting.contact().id()).equals(ours);
    }

    private boolean isWithin(Duration time, Meeting meeting) {
        return loop.nanoTime() - meeting.heardNanos() < time.toNanos();
    }

    /**
     * Buckets, access keys and the system bucket do not count, because a node creates them from its settings. Reserved names begin
     * with $, and sort first.
     */
    private static boolean hasNoFile(Store.Snapshot tables) {
        List<RegisterRow> next = tables.registersAfter(new RegisterKey("%", 0, ""), 1);
        while (!next.isEmpty()
                && BucketNames.bucketOf(next.get(0).key().bucket()).equals(ReservedNotes.SYSTEM_BUCKET)) {
            next = tables.registersAfter(new RegisterKey(next.get(0).key().bucket() + "!", 0, ""), 1);
        }
        return next.isEmpty() && tables.pendingKeysAfter(null, 1).isEmpty();
    }
}
