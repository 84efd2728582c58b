package io.keplerfs.gateway.s3.protocol;

import com.google.common.primitives.Longs;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoField;
import java.time.temporal.ValueRange;
import java.util.List;
import java.util.Optional;

/** Reads the elements of documents that remove or protect data. Nothing in them may be misread or passed over. */
public final class Elements {
    private static final ValueRange YEARS = ValueRange.of(0, 9999);

    private Elements() {}

    /** Returns the element, unless it has other children than these. Without names, it has only text. */
    public static Xml only(Xml element, String... names) {
        if (names.length > 0 && !element.text().isBlank()) {
            throw S3Error.MALFORMED_XML.because(element.name() + " has elements, not text");
        }
        for (Xml child : element.children()) {
            if (!List.of(names).contains(child.name())) {
                throw S3Error.MALFORMED_XML.because(element.name() + " cannot have the element " + child.name());
            }
        }
        return element;
    }

    /** The child with this name, of which there may be one. */
    public static Optional<Xml> single(Xml element, String name) {
        if (element.children(name).size() > 1) {
            throw S3Error.MALFORMED_XML.because(element.name() + " can have only one " + name);
        }
        return element.child(name);
    }

    /** Whether the text is the first of the two words. */
    public static boolean choice(Xml element, String yes, String no) {
        String word = element.text().strip();
        if (!word.equals(yes) && !word.equals(no)) {
            throw S3Error.MALFORMED_XML.because(element.name() + " must be " + yes + " or " + no);
        }
        return word.equals(yes);
    }

    public static long number(Xml element, long least, long most, S3Error outOfRange) {
        Long number = Longs.tryParse(element.text().strip());
        if (number == null) {
            throw S3Error.MALFORMED_XML.because(element.name() + " must be a whole number");
        } else if (number < least || number > most) {
            throw outOfRange.because(element.name() + " is " + number + ". Allowed are " + least + " to " + most);
        }
        return number;
    }

    public static Instant time(Xml element) {
        try {
            Instant time = Instant.parse(element.text().strip());
            YEARS.checkValidValue(time.atOffset(ZoneOffset.UTC).getYear(), ChronoField.YEAR);
            return time;
        } catch (DateTimeException malformed) {
            throw new S3Exception(
                    S3Error.INVALID_ARGUMENT,
                    element.name() + " must be a time such as 2030-01-31T00:00:00Z",
                    malformed);
        }
    }
}
