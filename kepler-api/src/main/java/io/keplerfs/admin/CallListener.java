package io.keplerfs.admin;

/** Hears how long the calls of a node took, for a library of metrics. See {@link NodeAdmin#addCallListener}. */
@FunctionalInterface
public interface CallListener {
    /**
     * Runs when a call has ended, on a thread of the node. It must not block. Calls over HTTP count too.
     *
     * @param call {@code put}, {@code get}, {@code delete}, {@code list} or {@code join}. A get ends when the version is found, before
     *     any chunk is read. So a head counts as a get. A copy is a join
     * @param outcome {@code ok}, {@code not_found}, {@code precondition_failed}, {@code invalid_request}, {@code unavailable},
     *     {@code indeterminate}, {@code corrupt_file}, or {@code error} for any other failure
     */
    void onCall(String call, String outcome, long durationNanos);
}
