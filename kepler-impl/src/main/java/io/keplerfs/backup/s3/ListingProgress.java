package io.keplerfs.backup.s3;

import static io.keplerfs.backup.s3.EscapedNames.BYTE_ORDER;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import com.google.common.hash.Hashing;
import io.keplerfs.backup.s3.ServerPage.Line;
import java.util.List;
import java.util.Optional;

/**
 * What a listing remembers of its pages so far, to notice that the server goes back. It travels in the request for the next page, as a
 * parameter that is never sent and never stored.
 *
 * @param reached the name at the end of the pages. Empty before the first one
 * @param hadCurrent whether the pages had the current version of that name
 * @param isUnordered whether a page has shown that the server does not sort, like a directory bucket of AWS
 * @param landmark the hash of the request for the last page whose number is a power of two. Any cycle returns to it (Brent, 1980)
 */
record ListingProgress(String reached, boolean hadCurrent, boolean isUnordered, long pages, long landmark) {
    private static final String PARAMETER = "kepler-progress";
    private static final int FIELDS = 5;

    static ListingProgress of(SiteRequest request) {
        List<String> fields = Splitter.on(' ')
                .limit(FIELDS)
                .splitToList(request.parameters().getOrDefault(PARAMETER, "false false 0 0 "));
        return new ListingProgress(
                fields.get(4),
                Boolean.parseBoolean(fields.get(0)),
                Boolean.parseBoolean(fields.get(1)),
                Long.parseLong(fields.get(2)),
                Long.parseLong(fields.get(3)));
    }

    SiteRequest addTo(SiteRequest request) {
        return request.withParameter(
                PARAMETER, hadCurrent + " " + isUnordered + " " + pages + " " + landmark + " " + reached);
    }

    static SiteRequest without(SiteRequest request) {
        return request.withoutParameter(PARAMETER);
    }

    /** For a reader that leaves the lines above this name to the next page. Its requests come again, which is no cycle. */
    ListingProgress rewoundTo(String name) {
        return new ListingProgress(name, true, isUnordered, 0, 0);
    }

    /** The progress after one more page. A name in the next request is known to have no loss. */
    ListingProgress after(List<Line> page, boolean isOfVersions, SiteRequest next) {
        // Some servers list the delete markers of a page apart from its versions.
        List<String> objects = certainNames(
                page.stream().filter(line -> !line.object().marker()).toList());
        boolean isOutOfOrder = isUnordered;
        for (int i = 1; i < objects.size(); i++) {
            isOutOfOrder |= isBefore(objects.get(i), objects.get(i - 1));
        }
        List<String> names = page.stream()
                .map(Line::name)
                .filter(name ->
                        !KeySpelling.mayHaveLoss(name) || next.parameters().containsValue(name))
                .toList();
        String last = (isOfVersions
                        ? names.stream().max(BYTE_ORDER)
                        : names.stream().reduce((one, later) -> later))
                .orElse(reached);
        boolean hasCurrent = (hadCurrent && last.equals(reached))
                || page.stream()
                        .anyMatch(line -> line.isCurrent() && line.name().equals(last));
        return new ListingProgress(
                last, hasCurrent, isOutOfOrder, pages + 1, Long.bitCount(pages + 1) == 1 ? hash(next) : landmark);
    }

    boolean hasAskedFor(SiteRequest next) {
        return pages > 0 && hash(next) == landmark;
    }

    /** Whether this line was at the end of the page before. Some servers begin a page with its marker. */
    boolean isRepeated(Line line, SiteRequest request) {
        Optional<String> version = Optional.ofNullable(request.parameters().get(ServerPage.VERSION_MARKER));
        return line.name().equals(reached)
                && ((hadCurrent && line.isCurrent())
                        || (version.isPresent() && version.equals(line.object().version())));
    }

    /** A name of this page that belongs to an earlier one. */
    Optional<String> stepBack(List<Line> page) {
        return certainNames(page).stream()
                .dropWhile(reached::equals)
                .filter(name -> isUnordered ? name.equals(reached) : isBefore(name, reached))
                .findFirst();
    }

    /**
     * A name that belongs between the pages so far and this one.
     *
     * @param following the first lines of another listing, which begins at the name that was reached
     */
    Optional<String> passedOver(List<Line> page, List<Line> following) {
        List<String> names = certainNames(page);
        return certainNames(following).stream()
                .filter(name -> isBefore(reached, name) && names.stream().allMatch(other -> isBefore(name, other)))
                .findFirst();
    }

    private static List<String> certainNames(List<Line> lines) {
        return lines.stream()
                .map(Line::name)
                .filter(name -> !KeySpelling.mayHaveLoss(name))
                .toList();
    }

    /**
     * Whether a name comes first in each order that servers have. S3 compares bytes, and others compare UTF-16 or ignore case. One that
     * walks directories has {@code a/b} before {@code a-b}, and SeaweedFS has {@code a} at {@code a.versions}.
     */
    private static boolean isBefore(String name, String other) {
        return BYTE_ORDER.compare(name, other) < 0
                && name.compareTo(other) < 0
                && String.CASE_INSENSITIVE_ORDER.compare(name, other) < 0
                && other.charAt(Strings.commonPrefix(name, other).length()) > '/';
    }

    private static long hash(SiteRequest request) {
        return Hashing.sha256().hashString(without(request).query(), UTF_8).asLong();
    }
}
