package io.keplerfs.text;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Ranges of a file that a Range header requests (RFC 9110, section 14).
 *
 * @param partial false if the whole file is sent, because the header is absent, malformed, in another unit or too long
 * @param ranges ranges to send in the requested order, empty if they are all outside the file. Ranges that overlap or touch are
 *     merged, so that a node never sends more bytes than the file has
 */
public record RangeRequest(boolean partial, List<ByteRange> ranges) {
    /** Media players request a few ranges. More of them cost more than the whole file. */
    public static final int MAX_RANGES = 50;

    private static final Pattern UNIT = Pattern.compile("bytes\\s*=(.*)", Pattern.CASE_INSENSITIVE);
    private static final Pattern SPEC = Pattern.compile("[ \\t]*(?:(\\d+)-(\\d*)|-(\\d+))[ \\t]*");
    private static final RangeRequest WHOLE = new RangeRequest(false, List.of());

    public static RangeRequest parse(@Nullable String header, long size) {
        Matcher unit = header == null ? null : UNIT.matcher(header);
        if (unit == null || !unit.matches()) {
            return WHOLE;
        }
        String[] specs = unit.group(1).split(",", -1);
        if (specs.length > MAX_RANGES) {
            return WHOLE;
        }
        List<ByteRange> ranges = new ArrayList<>();
        for (String spec : specs) {
            Matcher matcher = SPEC.matcher(spec);
            if (!matcher.matches() || backwards(matcher)) {
                return WHOLE;
            }
            resolve(matcher, size).ifPresent(range -> add(ranges, range));
        }
        // The last n bytes of an empty file are a valid range, but Content-Range cannot express it.
        boolean emptySuffix = size == 0 && unit.group(1).matches("\\s*-0*[1-9]\\d*\\s*");
        return emptySuffix ? WHOLE : new RangeRequest(true, ranges);
    }

    private static boolean backwards(Matcher spec) {
        return spec.group(1) != null && !spec.group(2).isEmpty() && number(spec.group(2)) < number(spec.group(1));
    }

    /** Returns empty if the range is outside the file. */
    private static Optional<ByteRange> resolve(Matcher spec, long size) {
        if (spec.group(3) != null) {
            long length = Math.min(size, number(spec.group(3)));
            return length == 0 ? Optional.empty() : Optional.of(new ByteRange(size - length, length));
        }
        long first = number(spec.group(1));
        if (first >= size) {
            return Optional.empty();
        }
        long last = spec.group(2).isEmpty() ? size - 1 : Math.min(size - 1, number(spec.group(2)));
        return Optional.of(new ByteRange(first, last - first + 1));
    }

    /** Adds a range and merges all that touch it, at the position of the first. A merged range can touch further ones. */
    private static void add(List<ByteRange> ranges, ByteRange next) {
        ByteRange merged = next;
        int position = ranges.size();
        for (int i = ranges.size() - 1; i >= 0; i--) {
            if (ranges.get(i).touches(merged)) {
                merged = merged.merge(ranges.remove(i));
                position = Math.min(position, i);
                i = ranges.size();
            }
        }
        ranges.add(position, merged);
    }

    /** Parses an offset. One above Long.MAX_VALUE becomes that, which is beyond the end of every file. */
    private static long number(String digits) {
        try {
            return Long.parseLong(digits);
        } catch (NumberFormatException tooLarge) {
            return Long.MAX_VALUE;
        }
    }
}
