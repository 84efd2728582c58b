package io.keplerfs.gateway.http.call;

import org.jspecify.annotations.NullMarked;

/** What a route with a bucket in its path does, as far as a policy can deny it. {@link Denials} knows the actions of S3 for each. */
@NullMarked
enum PolicyAction {
    /** S3 has nothing like it, or the call is needed to change the policy itself. */
    NONE,
    /** The body names the files or the settings, so the handler asks. */
    IN_BODY,
    READ,
    WRITE,
    DELETE,
    /** Reads and deletes the source. The handler asks about the target. */
    MOVE,
    /** Changes the notes of a file, and answers with its description. */
    ANNOTATE,
    LIST,
    LIST_VERSIONS,
    LIST_UPLOADS,
    /** Tells of files with any key. */
    FEED,
    LIST_PARTS,
    ABORT,
    DELETE_BUCKET,
    READ_EXPIRY,
    SET_EXPIRY;

    /** @throws IllegalStateException for a route that is not listed here, so that no new one passes by the policy */
    static PolicyAction of(String method, String template) {
        String path = template.substring("/v1/".length());
        boolean reads = method.equals("GET") || method.equals("HEAD");
        boolean deletes = method.equals("DELETE");
        return switch (path) {
            case "files/{bucket}/{key}", "conflicts/{bucket}/{key}" -> reads ? READ : deletes ? DELETE : WRITE;
            case "snapshots/{bucket}/{key}",
                    "owners/{bucket}/{key}",
                    "times/{bucket}/{key}",
                    "file-chunks/{bucket}/{key}",
                    "file-copies/{bucket}/{key}" -> READ;
            case "appends/{bucket}/{key}" -> WRITE;
            case "uploads/{bucket}/{key}" -> reads ? LIST_PARTS : deletes ? ABORT : WRITE;
            case "notes/{bucket}/{key}" -> reads ? READ : ANNOTATE;
            case "attributes/{bucket}/{key}" -> ANNOTATE;
            case "unlinks/{bucket}/{key}" -> DELETE;
            case "moves/{bucket}/{key}" -> MOVE;
            case "files/{bucket}", "conflicts/{bucket}" -> LIST;
            case "versions/{bucket}", "buckets/{bucket}/expiry/dry-run" -> LIST_VERSIONS;
            case "uploads/{bucket}" -> LIST_UPLOADS;
            case "changes/{bucket}", "mirrors/{bucket}/{target}/failed" -> FEED;
            case "deletes/{bucket}", "copies/{bucket}" -> IN_BODY;
            case "buckets/{bucket}" -> deletes ? DELETE_BUCKET : NONE;
            case "buckets/{bucket}/settings" -> reads ? NONE : IN_BODY;
            case "buckets/{bucket}/expiry" -> reads ? READ_EXPIRY : SET_EXPIRY;
            case "buckets/{bucket}/usage",
                    "buckets/{bucket}/quota",
                    "key-checks/{bucket}",
                    "times/{bucket}",
                    "mirrors/{bucket}/{target}",
                    "mirrors/{bucket}/{target}/key-warning",
                    "mirrors/{bucket}/{target}/pause",
                    "mirrors/{bucket}/{target}/resume",
                    "mirrors/{bucket}/{target}/restart",
                    "mirrors/{bucket}/{target}/webhook",
                    "mirrors/{bucket}/{target}/rule" -> NONE;
            default -> throw new IllegalStateException("the route " + template + " has no action of a policy");
        };
    }
}
