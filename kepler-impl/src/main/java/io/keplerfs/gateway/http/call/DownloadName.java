package io.keplerfs.gateway.http.call;

import io.keplerfs.base.wire.FileNames;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import java.util.Optional;

/** Turns the query parameter {@code download} into the header that makes a browser save a file (RFC 6266). */
public final class DownloadName {
    public static final String PARAMETER = "download";

    /** As long as a key. Even when it is escaped, the header fits the buffers of a proxy. */
    private static final int MOST_BYTES = 1024;

    private DownloadName() {}

    /** The value of Content-Disposition, if the query asks for one. */
    public static Optional<String> disposition(QueryParameters query) throws RefusedRequestException {
        return query.value(PARAMETER, Optional.empty(), name -> Optional.of(attachment(name)));
    }

    private static String attachment(String wanted) {
        int bytes = PercentEncoding.utf8(wanted).length;
        if (bytes < 1 || bytes > MOST_BYTES) {
            throw new IllegalArgumentException("the name has " + bytes + " bytes. Allowed are 1 to " + MOST_BYTES);
        }
        return FileNames.attachment(wanted, MOST_BYTES);
    }
}
