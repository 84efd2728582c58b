package io.keplerfs.gateway.s3.protocol;

import com.google.common.primitives.Longs;
import io.keplerfs.text.Xml;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoField;
import java.time.temporal.ValueRange;

/** Reads the values in documents. Nothing in them may be misread. */
public final class Elements {
    private static final ValueRange YEARS = ValueRange.of(0, 9999);

    private Elements() {}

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
