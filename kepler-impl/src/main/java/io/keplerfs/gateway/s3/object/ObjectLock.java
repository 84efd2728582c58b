package io.keplerfs.gateway.s3.object;

import io.keplerfs.BucketSettings;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.base.rules.DefaultRetention;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.SettingsUpdate;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
import io.keplerfs.gateway.s3.protocol.Elements;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
import io.keplerfs.gateway.s3.protocol.Operation;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.text.Xml;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Serves object lock. It only writes the {@link Hold} of a version. The store refuses to remove what is held, or to shorten it. */
public final class ObjectLock {
    private static final String CONFIGURATION = DefaultRetention.ROOT;
    private static final String LEGAL_HEADER = "x-amz-object-lock-legal-hold";
    private static final String ON = "ON";
    private static final String OFF = "OFF";

    private ObjectLock() {}

    /** A bucket that was created with object lock has no document until it gets a default retention. */
    public static void getConfiguration(Call call) {
        BucketSettings settings = call.bucketInfo().settings();
        if (settings.holds() && BucketDocument.OBJECT_LOCK.text(settings).isEmpty()) {
            call.answer(Xml.of(CONFIGURATION).with("ObjectLockEnabled", "Enabled"));
        } else {
            call.answer(BucketDocument.OBJECT_LOCK.reply(call.bucketInfo().settings()));
        }
    }

    public static void putConfiguration(Call call) {
        call.body().xml(CONFIGURATION, document -> {
            Xml checked = Xml.of(CONFIGURATION)
                    .with("ObjectLockEnabled", "Enabled")
                    .with(defaultRetention(document)
                            .map(DefaultRetention::toRule)
                            .orElse(null));
            SettingsUpdate.apply(
                    call,
                    settings -> BucketDocument.OBJECT_LOCK.set(locked(settings), checked.toString()),
                    Replies.ok());
        });
    }

    private static Optional<DefaultRetention> defaultRetention(Xml configuration) {
        if (!configuration.required("ObjectLockEnabled").text().strip().equals("Enabled")) {
            throw S3Error.MALFORMED_XML.because("ObjectLockEnabled must be Enabled. Object lock cannot be turned off");
        }
        try {
            return DefaultRetention.parse(configuration);
        } catch (IllegalArgumentException period) {
            throw new S3Exception(S3Error.INVALID_RETENTION_PERIOD, String.valueOf(period.getMessage()), period);
        }
    }

    private static BucketSettings locked(BucketSettings settings) {
        if (settings.versioning() != BucketSettings.Versioning.ON) {
            throw S3Error.INVALID_BUCKET_STATE.because("object lock needs a bucket whose versioning is enabled");
        }
        return settings.withHolds();
    }

    public static void getRetention(Call call) {
        get(call, "retention", notes -> Retention.of(notes).map(Retention::toXml));
    }

    public static void getLegalHold(Call call) {
        get(
                call,
                "legal hold",
                notes -> legalStatus(notes).map(status -> Xml.of("LegalHold").with("Status", status)));
    }

    private static void get(Call call, String what, Function<Notes, Optional<Xml>> document) {
        call.then(ObjectName.of(call).head(call.permissions()), object -> {
            requireLock(call);
            call.answer(document.apply(object.notes())
                    .orElseThrow(() -> S3Error.NO_SUCH_OBJECT_LOCK_CONFIGURATION.because("the object has no " + what)));
        });
    }

    public static void putRetention(Call call) {
        boolean bypasses = call.permissions().bypassesGovernance(call.request().key());
        put(
                call,
                "Retention",
                bypasses,
                (document, notes) -> Retention.of(document, call.now()).replaceIn(notes));
    }

    public static void putLegalHold(Call call) {
        put(
                call,
                "LegalHold",
                false,
                (document, notes) -> withLegal(notes, Elements.choice(document.required("Status"), ON, OFF)));
    }

    private static void put(Call call, String root, boolean bypasses, BiFunction<Xml, Notes, Notes> change) {
        call.body()
                .xml(
                        root,
                        document -> call.then(
                                ObjectName.of(call).annotate(call.permissions(), bypasses, notes -> {
                                    requireLock(call);
                                    return change.apply(document, notes);
                                }),
                                object -> call.answer(Replies.ok())));
    }

    /** Adds the lock that a request asks for to the notes of a new object. The right to write is not enough for that. */
    static Notes addTo(Notes notes, Call call) {
        Optional<Retention> retention = Retention.of(call.request(), call.now());
        Optional<String> legal = call.request().header(LEGAL_HEADER).filter(status -> !status.isEmpty());
        if (legal.isPresent() && !List.of(ON, OFF).contains(legal.get())) {
            throw S3Exception.invalidArgument(LEGAL_HEADER, legal.get(), LEGAL_HEADER + " must be ON or OFF");
        }
        if (retention.isPresent()) {
            call.permissions().as(Operation.PUT_OBJECT_RETENTION).checkObject(notes);
        }
        if (legal.isPresent()) {
            call.permissions().as(Operation.PUT_OBJECT_LEGAL_HOLD).checkObject(notes);
        }
        if (retention.isPresent() || legal.isPresent()) {
            requireLock(call);
        }
        Notes retained = retention.map(asked -> asked.replaceIn(notes)).orElse(notes);
        return legal.map(status -> withLegal(retained, status.equals(ON))).orElse(retained);
    }

    /** Adds the headers of a read, as far as the caller may ask for the same with other operations. */
    static void describe(Call call, Notes object, HttpHeaders answer) {
        Retention.of(object)
                .filter(retention ->
                        call.permissions().as(Operation.GET_OBJECT_RETENTION).allowsObject(object))
                .ifPresent(retention -> answer.set(
                                Retention.MODE_HEADER, retention.mode().name())
                        .set(Retention.UNTIL_HEADER, Xml.time(retention.until())));
        legalStatus(object)
                .filter(status ->
                        call.permissions().as(Operation.GET_OBJECT_LEGAL_HOLD).allowsObject(object))
                .ifPresent(status -> answer.set(LEGAL_HEADER, status));
    }

    private static Notes withLegal(Notes notes, boolean on) {
        return ObjectNote.LEGAL_HOLD.set(notes, "").withHold(notes.hold().withLegal(on));
    }

    private static Optional<String> legalStatus(Notes notes) {
        return notes.hold().legal()
                ? Optional.of(ON)
                : ObjectNote.LEGAL_HOLD.in(notes).map(wasSet -> OFF);
    }

    private static void requireLock(Call call) {
        if (!call.bucketInfo().settings().holds()) {
            throw S3Error.INVALID_REQUEST.because("the bucket has no object lock");
        }
    }
}
