package io.keplerfs.backup.s3;

import static io.keplerfs.backup.s3.EscapedNames.BYTE_ORDER;
import static io.keplerfs.backup.s3.ServerPage.KEY_MARKER;
import static io.keplerfs.backup.s3.ServerPage.fromStart;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.backup.s3.ServerPage.Line;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the versions that a server passes over at the end of a page. SeaweedFS 4.18 fills a page in the order of its directories, and
 * begins the next one in the order of the names. So a page that ends in {@code photos/} loses {@code photos-2/}, and one that ends with
 * {@code a-1} loses {@code a}, whose directory is {@code a.versions}. At other servers this finds nothing new.
 */
record PageGaps(ServerPages pages) {
    private static final int MAX_PREFIX_BYTES = 1024;
    private static final String OF_VERSIONS = ".versions";

    /** Returns a page that has every version up to its end, in any order. */
    ServerPage read(SiteRequest request) throws IOException {
        ServerPage page = pages.read(request);
        String last = page.next().map(PageGaps::marker).orElse("");
        if (page.hasGenerations()
                || page.lines().stream().noneMatch(line -> line.name().equals(last))) {
            return page; // the last page, or a marker that only the server can read
        }
        Set<Line> lines = new LinkedHashSet<>(page.lines());
        String prefix = request.parameters().getOrDefault("prefix", "");
        // Other servers may refuse a prefix with a control character.
        char lowest = pages.server().startsWith("SeaweedFS") ? '\1' : ' ';
        for (int i = Math.max(1, prefix.length()); i < last.length(); i++) {
            if (last.charAt(i) > '/' || marker(request).startsWith(last.substring(0, i + 1))) {
                continue;
            }
            String stem = last.substring(0, i);
            lines.addAll(versionsOf(stem, request));
            for (char next = lowest; last.charAt(i) == '/' && next < '/'; next++) {
                ServerPage gap = below(stem + next, request);
                if (gap.next().isPresent()) {
                    String start = stem + next;
                    lines.removeIf(line -> BYTE_ORDER.compare(line.name(), start) >= 0);
                    lines.addAll(gap.lines());
                    return new ServerPage(List.copyOf(lines), gap.next().map(goOn -> withPrefix(goOn, prefix)));
                }
                lines.addAll(gap.lines());
            }
        }
        return new ServerPage(List.copyOf(lines), page.next());
    }

    private List<Line> versionsOf(String name, SiteRequest request) throws IOException {
        if (BYTE_ORDER.compare(name, marker(request)) <= 0 || isTooLong(name + OF_VERSIONS)) {
            return List.of();
        }
        return pages.read(withPrefix(fromStart(request), name + OF_VERSIONS)).lines().stream()
                .filter(line -> line.name().equals(name))
                .toList();
    }

    private ServerPage below(String prefix, SiteRequest request) throws IOException {
        if (marker(request).startsWith(prefix)) {
            return read(withPrefix(request, prefix));
        }
        return BYTE_ORDER.compare(marker(request), prefix) < 0 && !isTooLong(prefix)
                ? read(withPrefix(fromStart(request), prefix))
                : new ServerPage(List.of(), Optional.empty());
    }

    private static boolean isTooLong(String prefix) {
        return prefix.getBytes(UTF_8).length > MAX_PREFIX_BYTES;
    }

    private static String marker(SiteRequest request) {
        return request.parameters().getOrDefault(KEY_MARKER, "");
    }

    private static SiteRequest withPrefix(SiteRequest request, String prefix) {
        return prefix.isEmpty() ? request.withoutParameter("prefix") : request.withParameter("prefix", prefix);
    }
}
