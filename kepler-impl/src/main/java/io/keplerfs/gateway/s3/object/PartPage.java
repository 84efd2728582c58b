package io.keplerfs.gateway.s3.object;

import com.google.common.primitives.Ints;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.text.Xml;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * One page of the parts of an upload or an object.
 *
 * @param marker the number after which the page begins
 * @param nextMarker the number of its last part
 */
public record PartPage<T>(List<T> parts, int marker, int nextMarker, int maxParts, boolean truncated) {
    private static final int MAX_PARTS = 1000;

    /** @param all by rising number */
    public static <T> PartPage<T> of(
            List<T> all, ToIntFunction<T> number, Optional<String> markerText, Optional<String> maxText) {
        int marker = markerText.map(text -> count("part-number-marker", text)).orElse(0);
        int most = Math.min(
                MAX_PARTS, maxText.map(text -> count("max-parts", text)).orElse(MAX_PARTS));
        List<T> rest =
                all.stream().filter(part -> number.applyAsInt(part) > marker).toList();
        List<T> page = rest.subList(0, Math.min(most, rest.size()));
        int next = page.isEmpty() ? marker : number.applyAsInt(page.get(page.size() - 1));
        return new PartPage<>(page, marker, next, most, most > 0 && rest.size() > most);
    }

    /** Reads the parts from which {@link #of} makes this page: those behind the marker, and one more than fit. */
    public static CompletableFuture<List<PartInfo>> read(
            PartUpload upload, Optional<String> markerText, Optional<String> maxText) {
        PartPage<PartInfo> empty = of(List.of(), PartInfo::number, markerText, maxText);
        return upload.partsAfterAsync(empty.marker, empty.maxParts + 1);
    }

    private static int count(String name, String text) {
        Integer count = Ints.tryParse(text);
        if (count == null || count < 0) {
            throw S3Exception.invalidArgument(name, text, name + " must be a whole number, 0 or above");
        }
        return count;
    }

    public Xml addTo(Xml parent, Function<T, Xml> element) {
        return parent.with("PartNumberMarker", marker)
                .with("NextPartNumberMarker", nextMarker)
                .with("MaxParts", maxParts)
                .with("IsTruncated", truncated)
                .withAll(parts.stream().map(element).toList());
    }
}
