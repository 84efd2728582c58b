package io.keplerfs.base.rules;

import com.google.common.primitives.Longs;
import io.keplerfs.Hold;
import io.keplerfs.text.MalformedXmlException;
import io.keplerfs.text.Xml;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneOffset;
import java.util.Optional;

/** The retention that a bucket gives to each new version that brings none. */
public record DefaultRetention(Hold.Mode mode, Period period) {
    public static final String ROOT = "ObjectLockConfiguration";

    private static final int MAX_YEARS = 100;
    private static final int MAX_DAYS = 36_500;

    /**
     * Reads an ObjectLockConfiguration. Empty if it has no rule.
     *
     * @throws IllegalArgumentException if the period is too short or too long
     */
    public static Optional<DefaultRetention> parse(Xml configuration) {
        return configuration
                .child("Rule")
                .map(rule -> rule.required("DefaultRetention"))
                .map(retention -> new DefaultRetention(modeIn(retention), period(retention)));
    }

    /** Reads the mode of a default retention, or of that of a version. */
    public static Hold.Mode modeIn(Xml retention) {
        return switch (retention.required("Mode").text().strip()) {
            case "GOVERNANCE" -> Hold.Mode.GOVERNANCE;
            case "COMPLIANCE" -> Hold.Mode.COMPLIANCE;
            default -> throw new MalformedXmlException("Mode must be GOVERNANCE or COMPLIANCE");
        };
    }

    private static Period period(Xml retention) {
        Optional<Xml> days = retention.child("Days");
        Optional<Xml> years = retention.child("Years");
        if (days.isPresent() == years.isPresent()) {
            throw new MalformedXmlException("DefaultRetention needs either Days or Years");
        }
        return days.isPresent()
                ? Period.ofDays(count(days.get(), MAX_DAYS))
                : Period.ofYears(count(years.get(), MAX_YEARS));
    }

    private static int count(Xml element, int most) {
        Long number = Longs.tryParse(element.text().strip());
        if (number == null) {
            throw new MalformedXmlException(element.name() + " must be a whole number");
        } else if (number < 1 || number > most) {
            throw new IllegalArgumentException(element.name() + " is " + number + ". Allowed are 1 to " + most);
        }
        return number.intValue();
    }

    /** Whether this retention is as strict as the other, and as long. */
    boolean covers(DefaultRetention other) {
        return (mode == other.mode || mode == Hold.Mode.COMPLIANCE) && days() >= other.days();
    }

    private int days() {
        return period.getYears() * (MAX_DAYS / MAX_YEARS) + period.getDays();
    }

    Hold applyTo(Hold hold, Instant written) {
        return hold.withRetention(
                mode, written.atOffset(ZoneOffset.UTC).plus(period).toInstant());
    }

    public Xml toRule() {
        Xml length = period.getYears() > 0 ? Xml.leaf("Years", period.getYears()) : Xml.leaf("Days", period.getDays());
        return Xml.of("Rule", Xml.of("DefaultRetention", Xml.leaf("Mode", mode), length));
    }
}
