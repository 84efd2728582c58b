package io.keplerfs.backup.s3;

import io.keplerfs.backup.s3.ServerPage.Line;
import io.keplerfs.backup.site.Site.Listed;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Turns the generations of Google Cloud Storage into versions of S3. Google lists the oldest generation of a name first, and has no delete
 * markers: a generation only tells when it was replaced. Its header for the format of S3 cannot go with a signature of S3.
 */
final class GoogleVersions {
    /** Begins a version that is a generation. No id of S3 has a tab. */
    static final String GENERATION = "\t";

    /** An overwrite ends one generation and begins the next. Their two times need not be equal. */
    private static final Duration OVERWRITE = Duration.ofSeconds(1);

    private static final Comparator<Line> NEWEST_FIRST = Comparator.comparing(Line::isCurrent)
            .thenComparing(line -> line.object().arrivedAt())
            .thenComparing(line -> generationOf(line).length())
            .thenComparing(GoogleVersions::generationOf)
            .reversed();

    private GoogleVersions() {}

    private static SiteRequest after(SiteRequest request, String name, String generation) {
        SiteRequest next =
                ListingProgress.of(request).rewoundTo(name).addTo(request).withParameter("marker", name);
        return generation.isEmpty()
                ? next.withoutParameter("generation-marker")
                : next.withParameter("generation-marker", generation);
    }

    /** Returns a page with all generations of each of its names, the newest first. The last name is left to the next page. */
    static ServerPage complete(ServerPages pages, ServerPage first) throws IOException {
        List<Line> lines = new ArrayList<>(first.lines());
        Optional<SiteRequest> next = first.next();
        while (next.isPresent() && startOfLastName(lines) == 0) {
            ServerPage page = pages.read(next.get());
            lines.addAll(page.lines());
            next = page.next();
        }
        if (next.isPresent()) {
            lines.subList(startOfLastName(lines), lines.size()).clear();
            Line last = lines.get(lines.size() - 1);
            next = Optional.of(after(next.get(), last.name(), generationOf(last)));
        }
        Map<String, List<Line>> byName =
                lines.stream().collect(Collectors.groupingBy(Line::name, LinkedHashMap::new, Collectors.toList()));
        return new ServerPage(
                byName.values().stream()
                        .flatMap(some -> withMarkers(some).stream())
                        .toList(),
                next,
                true);
    }

    private static int startOfLastName(List<Line> lines) {
        int start = lines.size();
        while (start > 0
                && lines.get(start - 1)
                        .name()
                        .equals(lines.get(lines.size() - 1).name())) {
            start--;
        }
        return start;
    }

    private static List<Line> withMarkers(List<Line> generations) {
        List<Line> lines = new ArrayList<>();
        Instant successor = Instant.MAX;
        for (Line line : generations.stream().sorted(NEWEST_FIRST).toList()) {
            Optional<Instant> end = line.replacedAt();
            if (end.isPresent() && end.get().plus(OVERWRITE).isBefore(successor)) {
                Listed marker =
                        new Listed(line.name(), 0, Optional.of("deleted-" + generationOf(line)), end.get(), true);
                lines.add(new Line(marker, "", lines.isEmpty(), Optional.empty()));
            }
            lines.add(line);
            successor = line.object().arrivedAt();
        }
        return lines;
    }

    private static String generationOf(Line line) {
        return line.object().version().orElse("").replace(GENERATION, "");
    }
}
