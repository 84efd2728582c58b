package io.keplerfs.backup.s3;

import static io.keplerfs.backup.s3.EscapedNames.BYTE_ORDER;

import io.keplerfs.backup.s3.ServerPage.Line;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;

/**
 * Finds the names that the objects of a listing have at the server. Some servers encode them without saying so, say so without doing
 * it, or keep a plus sign. SeaweedFS 4.18 does not encode its list of versions, and so loses control characters there. Thread-safe.
 */
final class ListedNames {
    /** Each kind of answer may come from other code of the server. */
    private record Kind(boolean isOfVersions, boolean declaresEncoding) {}

    private final S3Sender sender;
    private final boolean isAws;

    /** The spellings that no answer has ruled out. The first one is the most likely. */
    private final Map<Kind, List<KeySpelling>> possible = new ConcurrentHashMap<>();

    ListedNames(S3Sender sender, boolean isAws) {
        this.sender = sender;
        this.isAws = isAws;
    }

    /** If the possible spellings give different names, the same page without encoding decides. That takes two requests for a server. */
    KeySpelling spellingOf(ListingAnswer answer) throws IOException {
        Kind kind = new Kind(answer.isOfVersions(), answer.declaresEncoding());
        List<KeySpelling> spellings = possible.getOrDefault(
                kind,
                kind.declaresEncoding()
                        ? List.of(KeySpelling.FORM, KeySpelling.PATH, KeySpelling.PLAIN)
                        : List.of(KeySpelling.values()));
        if (!isAws && spellings.stream().map(answer::names).distinct().count() > 1) {
            spellings = closestToPlain(answer, spellings);
            possible.put(kind, spellings);
        }
        return spellings.get(0);
    }

    private List<KeySpelling> closestToPlain(ListingAnswer answer, List<KeySpelling> spellings) throws IOException {
        Optional<ListingAnswer> plain = unlessRefused(answer.request().withoutParameter("encoding-type"));
        if (plain.isEmpty() || plain.get().declaresEncoding()) {
            return spellings.subList(0, 1);
        }
        Set<String> names = new HashSet<>(plain.get().names(KeySpelling.PLAIN));
        ToLongFunction<KeySpelling> matches = spelling -> answer.names(spelling).stream()
                .map(KeySpelling::inXml)
                .filter(names::contains)
                .distinct()
                .count();
        long most = spellings.stream().mapToLong(matches).max().orElseThrow();
        return spellings.stream()
                .filter(spelling -> matches.applyAsLong(spelling) == most)
                .toList();
    }

    /** For a request that only gives a second opinion. */
    Optional<ListingAnswer> unlessRefused(SiteRequest request) throws IOException {
        try {
            return Optional.of(ListingAnswer.read(sender, request));
        } catch (ErrorAnswer error) {
            if (error.isRefusedCall() || error.status() == 500) {
                return Optional.empty();
            }
            throw error;
        }
    }

    /**
     * Returns the lines of an answer. Lost characters come from ListObjectsV2, as far as that has the name.
     *
     * @param reached the highest name of the pages before
     */
    List<Line> lines(ListingAnswer answer, KeySpelling spelling, String reached) throws IOException {
        List<Line> lines = answer.lines(spelling);
        if (spelling != KeySpelling.PLAIN || !answer.isOfVersions()) {
            return lines;
        }
        Map<String, List<Line>> byStem = new HashMap<>();
        Set<String> taken = new HashSet<>(Set.of(reached));
        List<Line> repaired = new ArrayList<>();
        for (Line line : lines) {
            int lost = line.name().indexOf(KeySpelling.LOST);
            if (lost < 0) {
                repaired.add(line);
                continue;
            }
            String stem = line.name().substring(0, lost);
            if (!byStem.containsKey(stem)) {
                byStem.put(stem, currentObjects(answer.request(), stem, reached));
            }
            repaired.add(nameOf(line, byStem.getOrDefault(stem, List.of()), reached, taken)
                    .map(line::withName)
                    .orElse(line));
        }
        return repaired;
    }

    /** Two names may differ only in what is lost. Their current versions come in the order of the names. */
    private static Optional<String> nameOf(Line line, List<Line> objects, String reached, Set<String> taken) {
        List<Line> alike = objects.stream()
                .filter(object -> KeySpelling.inXml(object.name()).equals(line.name()))
                .filter(object -> BYTE_ORDER.compare(object.name(), reached) >= 0)
                .sorted(Comparator.comparing(Line::name, BYTE_ORDER))
                .toList();
        if (!line.isCurrent()) {
            return alike.size() == 1 ? Optional.of(alike.get(0).name()) : Optional.empty();
        }
        Optional<String> name = alike.stream()
                .filter(object -> object.etag().equals(line.etag()) && !taken.contains(object.name()))
                .map(Line::name)
                .findFirst();
        name.ifPresent(taken::add);
        return name;
    }

    /** Those that begin with the stem, and may be on the page after the name that was reached. */
    private List<Line> currentObjects(SiteRequest ofVersions, String stem, String reached) throws IOException {
        SiteRequest request = ServerPage.fromStart(ofVersions)
                .withoutParameter("versions")
                .withParameter("list-type", "2")
                .withParameter("max-keys", Integer.toString(S3Site.PAGE_KEYS))
                .withParameter("prefix", stem);
        List<SiteRequest> requests = !reached.isEmpty() && reached.startsWith(stem)
                ? List.of(request, request.withParameter("start-after", reached))
                : List.of(request);
        List<Line> objects = new ArrayList<>();
        for (SiteRequest one : requests) {
            Optional<ListingAnswer> answer = unlessRefused(one);
            if (answer.isPresent()) {
                objects.addAll(answer.get().lines(spellingOf(answer.get())));
            }
        }
        return objects.stream().distinct().toList();
    }
}
