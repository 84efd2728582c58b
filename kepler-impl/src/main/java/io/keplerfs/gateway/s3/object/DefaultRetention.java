package io.keplerfs.gateway.s3.object;

import io.keplerfs.Hold;
import io.keplerfs.base.wire.Xml;
import io.keplerfs.gateway.s3.protocol.Elements;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.time.Period;
import java.util.Optional;

/** The retention that a bucket gives to each new version that brings none. */
record DefaultRetention(Hold.Mode mode, Period period) {
    private static final int MAX_YEARS = 100;
    private static final int MAX_DAYS = 36_500;

    /** Checks an ObjectLockConfiguration. Empty if it has no rule. */
    static Optional<DefaultRetention> of(Xml configuration) {

        if (!configuration.required("ObjectLockEnabled").text().strip().equals("Enabled")) {
            throw S3Error.MALFORMED_XML.because("ObjectLockEnabled must be Enabled. Object lock cannot be turned off");
        }
        return configuration
                .child("Rule")
                .map(rule -> rule.required("DefaultRetention"))
                .map(retention -> new DefaultRetention(Retention.mode(retention.required("Mode")), period(retention)));
    }

    private static Period period(Xml retention) {
        Optional<Xml> days = retention.child("Days");
        Optional<Xml> years = retention.child("Years");
        if (days.isPresent() == years.isPresent()) {
            throw S3Error.MALFORMED_XML.because("DefaultRetention needs either Days or Years");
        }
        return days.isPresent()
                ? Period.ofDays(count(days.get(), MAX_DAYS))
                : Period.ofYears(count(years.get(), MAX_YEARS));
    }

    private static int count(Xml element, int most) {
        return (int) Elements.number(element, 1, most, S3Error.INVALID_RETENTION_PERIOD);
    }

    Xml toRule() {
        Xml length = period.getYears() > 0 ? Xml.leaf("Years", period.getYears()) : Xml.leaf("Days", period.getDays());
        return Xml.of("Rule", Xml.of("DefaultRetention", Xml.leaf("Mode", mode), length));
    }
}
