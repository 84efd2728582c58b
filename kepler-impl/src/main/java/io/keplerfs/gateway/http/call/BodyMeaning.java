package io.keplerfs.gateway.http.call;

import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.base.wire.BytesHeader;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.RequestText;
import io.keplerfs.text.S3Notes;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import java.util.Map;

/**
 * Tells whether a request means the content of a file, or its stored bytes.
 *
 * <p>Today's client says so in the {@link BytesHeader}. That of ded580ac does not, and its mirrors, restores and rebuilds need the stored
 * bytes. So it gets what it always got, and writes as it always did where a request may be one of theirs.
 */
public enum BodyMeaning {
    CONTENT,
    STORED,
    /** The request has no such header. Its reads give the content. */
    UNSAID,
    /** As {@link #UNSAID}, from the Java client of ded580ac or an earlier one. */
    OLD_CLIENT;

    /** Every copy that a mirror has written has this note. */
    private static final String ORIGIN = "kepler.origin";

    public static BodyMeaning of(HttpHeaders headers) throws RefusedRequestException {
        List<String> said = headers.getAll(BytesHeader.NAME);
        if (said.isEmpty()) {
            return headers.contains(OptionsParser.TIMEOUT_HEADER)
                            && headers.get(HttpHeaderNames.USER_AGENT, "").startsWith("okhttp/")
                    ? OLD_CLIENT
                    : UNSAID;
        } else if (said.equals(List.of(BytesHeader.CONTENT))) {
            return CONTENT;
        } else if (said.equals(List.of(BytesHeader.STORED))) {
            return STORED;
        }
        throw RefusedRequestException.invalid(
                BytesHeader.NAME + " must be content or stored, not " + RequestText.printable(String.join(", ", said)));
    }

    /** Whether a read of this file gives the stored bytes. An old client gets the content of what it may have put in the clear. */
    public boolean readsStored(FileInfo file) {
        return this == STORED || (this == OLD_CLIENT && readsAsBefore(file.notes()));
    }

    /** Whether the file came through S3 or from a mirror. */
    private static boolean readsAsBefore(Notes notes) {
        Map<String, String> pairs = notes.pairs();
        return pairs.containsKey(ORIGIN)
                || (!notes.tag().isEmpty()
                        && (pairs.containsKey(S3Notes.CHECKSUM) || pairs.containsKey(S3Notes.MULTIPART)));
    }

    private boolean mayRestore(PutOptions options) {
        return this == OLD_CLIENT
                && (options.onlyIfAbsent() || options.ifMatch().isPresent());
    }

    public boolean isUnsaid() {
        return this == UNSAID || this == OLD_CLIENT;
    }

    /**
     * For a put whose notes follow its body, so that nobody knows yet whether they have a data key. An old restore always has a
     * condition.
     */
    public PutOptions beforeNotes(PutOptions options, BucketSettings bucket) {

        return isUnsaid()
                        && (mayRestore(options)
                                || BucketRules.of(bucket).encryption().isEmpty())
                ? options.withStoredBytes()
                : options;
    }

    /** Refuses a data key in the notes of a put, unless it is clear that the body was encrypted with it. */
    public void checkNotes(PutOptions options, Notes notes) {
        boolean isClear = options.storedBytes() && (mayRestore(options) || readsAsBefore(notes));
        if (isUnsaid() && !isClear && notes.pairs().containsKey(S3Notes.ENCRYPTION)) {
            throw new IllegalArgumentException("the notes have a data key. Say with the header " + BytesHeader.NAME
                    + " whether the body is 'content' or 'stored' bytes, or use the client of this release");
        }
    }

    /** For the beginning of an upload in parts. An old restore never names the size. */
    public PutOptions forUpload(PutOptions options, boolean hasSize) {
        boolean bringsKey = isUnsaid() && options.notes().pairs().containsKey(S3Notes.ENCRYPTION);
        return bringsKey || (this == OLD_CLIENT && !hasSize) ? options.withStoredBytes() : options;
    }
}
