package io.keplerfs.base.policy;

import io.keplerfs.text.ReservedKeys;
import org.jspecify.annotations.NullMarked;

/**
 * Extends a Deny to the {@linkplain ReservedKeys drafts} in which a file system keeps the content of large files. An Allow is not
 * extended, because a draft is unfinished. A wrapper of the bucket may have put a folder before the keys of both draft and file.
 */
@NullMarked
final class DraftDenials {
    private static final String DRAFTS = "/" + ReservedKeys.DRAFTS;

    private DraftDenials() {}

    /** A draft counts as the file that it names. One that names none may have the content of any file of its file system. */
    static boolean applies(Statement deny, AccessRequest request, Evaluation evaluation) {
        String resource = request.resource();
        int drafts = resource.indexOf(DRAFTS);
        if (drafts < 0) {
            return deny.appliesTo(request, evaluation);
        }
        String root = resource.substring(0, drafts + 1);
        int endOfId = resource.indexOf('/', drafts + DRAFTS.length());
        if (endOfId >= 0) {
            return deny.appliesTo(request.about(root + resource.substring(endOfId + 1)), evaluation);
        }
        return request.action().startsWith("s3:GetObject")
                ? deny.mayApplyBelow(request.about(root), evaluation)
                : deny.appliesTo(request, evaluation);
    }

    /** A prefix that could include drafts stands for all files of their file system. */
    static boolean mayApplyBelow(Statement deny, AccessRequest request, Evaluation evaluation) {
        String start = request.resource();
        for (int slash = start.indexOf('/'); slash >= 0; slash = start.indexOf('/', slash + 1)) {
            if (start.regionMatches(slash, DRAFTS, 0, Math.min(start.length() - slash, DRAFTS.length()))) {
                return deny.mayApplyBelow(request.about(start.substring(0, slash + 1)), evaluation);
            }
        }
        return deny.mayApplyBelow(request, evaluation);
    }
}
