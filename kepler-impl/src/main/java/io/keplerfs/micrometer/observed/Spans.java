package io.keplerfs.micrometer.observed;

import com.google.common.base.CaseFormat;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.inner.PathChange;
import io.keplerfs.text.ReservedKeys;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts and ends the observations of calls, and decides what they show. Thread-safe. */
final class Spans {
    /** Not {@code kepler.calls}: those timers have other tags, and Prometheus allows one set of tags for a name. */
    private static final String NAME = "kepler.operations";

    private static final Logger log = LoggerFactory.getLogger(Spans.class);

    private final Supplier<ObservationRegistry> registry;
    private final boolean showsKeys;

    Spans(Supplier<ObservationRegistry> registry, boolean showsKeys) {
        this.registry = registry;
        this.showsKeys = showsKeys;
    }

    /** The observation of the caller on this thread. */
    @Nullable
    Observation current() {
        return registry.get().getCurrentObservation();
    }

    /** @param parent null for the current observation */
    Span start(String operation, Subject subject, @Nullable Observation parent) {
        return start(operation, subject, parent, false);
    }

    /** A change that a node runs has the name of the step that a file system takes otherwise, so timers do not depend on who runs it. */
    Span startOffer(PathChange change, Subject subject) {
        if (change instanceof PathChange.Move) {
            return start("join", subject, null, true);
        }
        return start(change instanceof PathChange.Delete ? "delete" : "versions.replaceNotes", subject, null, true);
    }

    private Span start(String operation, Subject subject, @Nullable Observation parent, boolean isOffer) {
        Observation observation = Observation.createNotStarted(NAME, registry.get())
                .contextualName("kepler " + operation)
                .lowCardinalityKeyValue("kepler.operation", operation);
        if (parent != null) {
            observation.parentObservation(parent);
        }
        // An application may have a bucket for each tenant, so the name must not become the tag of a timer.
        if (!subject.bucket().isEmpty()) {
            observation.highCardinalityKeyValue("kepler.bucket", subject.bucket());
        }
        if (showsKeys && !subject.key().isEmpty()) {
            observation.highCardinalityKeyValue("kepler.key", subject.key());
        }
        return new Span(observation.start(), ReservedKeys.isReserved(subject.key()), isOffer);
    }

    /** The observation of one running call. */
    final class Span {
        private final Observation observation;

        /** A file system learns the state of a lease from a refused write, so that is no error. */
        private final boolean expectsRefusal;

        private final boolean isOffer;

        private Span(Observation observation, boolean expectsRefusal, boolean isOffer) {
            this.isOffer = isOffer;
            this.expectsRefusal = expectsRefusal;
            this.observation = observation;
        }

        Observation.Scope openScope() {
            return observation.openScope();
        }

        /** Never throws, because a handler that fails must not turn a put that has happened into a failure. */
        void end(@Nullable Throwable thrown) {
            Throwable failure =
                    thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
            String outcome = outcomeOf(failure);
            try {
                observation.lowCardinalityKeyValue("kepler.outcome", outcome);
                boolean isDeclined = isOffer && failure != null && PathChange.isDeclined(failure);
                if (isDeclined) {
                    // The single steps follow, and have spans of their own.
                    observation.contextualName("kepler offer").lowCardinalityKeyValue("kepler.operation", "offer");
                }
                boolean isExpected = isDeclined
                        || failure instanceof CancellationException
                        || (expectsRefusal && failure instanceof PreconditionFailedException);
                if (failure != null && !isExpected) {
                    observation.error(showsKeys ? failure : new CallFailedException(failure));
                }
                observation.stop();
            } catch (RuntimeException bug) {
                log.warn("an observation handler has failed at the end of a call with the outcome {}", outcome, bug);
            }
        }
    }

    /** The outcome of a {@link io.keplerfs.NotFoundException} is {@code not_found}. */
    private static String outcomeOf(@Nullable Throwable failure) {
        if (failure == null) {
            return "ok";
        } else if (failure instanceof KeplerException) {
            return CaseFormat.UPPER_CAMEL.to(
                    CaseFormat.LOWER_UNDERSCORE,
                    failure.getClass().getSimpleName().replace("Exception", ""));
        }
        return failure instanceof CancellationException ? "cancelled" : "error";
    }

    /** Stands in for a failure, whose message and causes may name keys. */
    private static final class CallFailedException extends Exception {
        CallFailedException(Throwable failure) {
            super(failure.getClass().getName(), null, false, false);
        }
    }
}
