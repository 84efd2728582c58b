package io.keplerfs.cluster.repair.loss;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.admin.MissingFiles;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.RepairControlMessages;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Base64;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Asks the members what their {@link MissingFileSearch} has found, and adds up the answers. Thread-safe.
 *
 * <p>The question follows a request for the repair status (see {@link RepairControlMessages}).
 *
 * <pre>
 * question  bool search again | optional register after | uint most files
 * answer    long count | bool checked | list of file | optional register up to which the list is complete
 * file      register | text bucket | text key | list of version | text problem
 * </pre>
 */
public record MissingFilesRpc(RepairContext node) {
    /** Files in one page. The longest keys and lists of versions make it 2 MB long. */
    static final int MOST_FILES = 500;

    /** A health check must answer within a second, also while a member is silent. */
    private static final Duration COUNT_TIMEOUT = Duration.ofMillis(500);

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** @param limit most files to list, 0 for only the count */
    record Question(boolean searchAgain, Optional<RegisterKey> after, int limit) {
        static Question read(WireReader in) {
            return new Question(in.bool(), in.optional(WireReader::register), Math.min(in.uint(), MOST_FILES));
        }

        private WireWriter toRequest() {
            return RepairControlMessages.statusRequest()
                    .bool(searchAgain)
                    .optional(after, WireWriter::register)
                    .uint(limit);
        }
    }

    /**
     * @param count files with missing data whose registers the member owns
     * @param checked whether the member can say that no other of its files lacks data
     * @param until the last register that the list covers. Empty if it covers all the rest
     */
    record Answer(
            long count,
            boolean checked,
            NavigableMap<RegisterKey, MissingFiles.File> files,
            Optional<RegisterKey> until) {

        Message toMessage() {
            return RepairControlMessages.missingFiles()
                    .int64(count)
                    .bool(checked)
                    .list(
                            List.copyOf(files.entrySet()),
                            (out, file) -> out.register(file.getKey())
                                    .text(file.getValue().bucket())
                                    .text(file.getValue().key())
                                    .list(file.getValue().versions(), WireWriter::version)
                                    .text(file.getValue().problem()))
                    .optional(until, WireWriter::register)
                    .toMessage();
        }

        private static Answer read(WireReader in) {
            RepairControlMessages.expectMissingFiles(in);
            return new Answer(
                    in.int64(),
                    in.bool(),
                    new TreeMap<>(in.map(
                            WireReader::register,
                            file -> new MissingFiles.File(
                                    file.text(), file.text(), file.list(WireReader::version), file.text()))),
                    in.optional(WireReader::register));
        }
    }

    /** Says that these files lack data, and what to do. */
    public static String warning(String files) {
        return "data is missing: no node has a complete copy of " + files
                + ". Run 'kepler repair missing' before you wipe any disk (without a gateway, use the action 'missing' of /actuator/kepler/repair in Spring Boot, "
                + "or cluster.admin().repair().missingFiles in Java)";
    }

    /**
     * Adds missing data to the other reasons why the cluster is not redundant. A search that has not ended is a reason only if there
     * is no other, because it then mostly waits for the same thing.
     */
    public CompletableFuture<Optional<String>> addTo(CompletableFuture<Optional<String>> otherObstacle) {
        return list("", 0).thenCombine(otherObstacle, (missing, other) -> {
            if (missing.count() > 0) {
                return Optional.of(warning(missing.count() + (missing.count() == 1 ? " file" : " files"))
                        + other.map(reason -> "; " + reason).orElse(""));
            }
            return other.or(() -> missing.unchecked().stream()
                    .findFirst()
                    .map(member -> node.rpc().nameOf(member) + " checks whether files have lost data"));
        });
    }

    /** Completes when the member has durably noted that it must search again. */
    CompletableFuture<?> demandSearch(NodeId member) {
        return node.rpc().ask(member, new Question(true, Optional.empty(), 0).toRequest(), TIMEOUT, Answer::read);
    }

    /** See {@link io.keplerfs.admin.ClusterRepair#missingFiles}. */
    public CompletableFuture<MissingFiles> list(String after, int limit) {
        if (limit < 0) {
            return CompletableFuture.failedFuture(
                    new InvalidRequestException("the limit of missing files is " + limit + ". Give 0 or more"));
        }
        Question question;
        try {
            question = new Question(false, registerIn(after), Math.min(limit, MOST_FILES));
        } catch (IllegalArgumentException | MalformedMessageException malformed) {
            return CompletableFuture.failedFuture(new InvalidRequestException(
                    "'after' must be empty, or the value 'next' of an earlier page of missing files"));
        }
        Optional<Ownership> ownership = node.views().ownership();
        Set<NodeId> members = ownership.map(Ownership::allMembers).orElse(Set.of(node.self()));
        int copies = ownership.map(MissingFilesRpc::mostOwnersOfRegister).orElse(1);
        Duration timeout = limit == 0 ? COUNT_TIMEOUT : TIMEOUT;
        return node.askEach(members, member -> node.rpc().ask(member, question.toRequest(), timeout, Answer::read))
                .thenApply(answers -> page(answers, members, copies, question.limit()));
    }

    private static int mostOwnersOfRegister(Ownership ownership) {
        int sets = ownership.next().isPresent() ? 2 : 1;
        return Math.min(
                sets * ownership.current().replication(),
                ownership.next().isPresent()
                        ? ownership.allMembers().size()
                        : ownership.current().owners().size());
    }

    private static MissingFiles page(Map<NodeId, Answer> answers, Set<NodeId> members, int copies, int limit) {
        NavigableMap<RegisterKey, MissingFiles.File> all = new TreeMap<>();
        answers.values().forEach(answer -> all.putAll(answer.files()));
        Stream<RegisterKey> lastThatFits =
                limit > 0 && all.size() > limit ? Stream.of(Iterables.get(all.keySet(), limit - 1)) : Stream.empty();
        Optional<RegisterKey> until = Stream.concat(
                        lastThatFits, answers.values().stream().flatMap(answer -> answer.until().stream()))
                .min(Comparator.naturalOrder());
        Map<RegisterKey, MissingFiles.File> files = until.isPresent() ? all.headMap(until.get(), true) : all;
        return new MissingFiles(
                count(Maps.transformValues(answers, Answer::count).values(), copies),
                List.copyOf(files.values()),
                until.map(MissingFilesRpc::cursorOf),
                members.stream()
                        .filter(member -> !Optional.ofNullable(answers.get(member))
                                .map(Answer::checked)
                                .orElse(false))
                        .sorted()
                        .collect(Collectors.toList()));
    }

    /** Every owner of a register counts its file. The result is exact once all of them have. */
    private static long count(Collection<Long> counts, int copies) {
        long sum = counts.stream().mapToLong(Long::longValue).sum();
        long highest = counts.stream().mapToLong(Long::longValue).max().orElse(0);
        return Math.max(highest, (sum + copies - 1) / Math.max(1, copies));
    }

    private static String cursorOf(RegisterKey last) {
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(new WireWriter().register(last).toBytes());
    }

    private static Optional<RegisterKey> registerIn(String cursor) {
        if (cursor.isEmpty()) {
            return Optional.empty();
        }
        WireReader in = new WireReader(Base64.getUrlDecoder().decode(cursor));
        RegisterKey last = in.register();
        in.end();
        return Optional.of(last);
    }
}
