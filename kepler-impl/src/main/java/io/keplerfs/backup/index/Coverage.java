package io.keplerfs.backup.index;

/**
 * How much an index knows.
 *
 * @param isWhole whether it has a line for every file of the bucket
 * @param completeMillis it has all changes before this time of the source cluster
 * @param step it knows each copy that the mirror has written up to this step
 * @param keepsDeleted whether the target keeps the copies of deleted files, which it may not know
 */
public record Coverage(boolean isWhole, long completeMillis, long step, boolean keepsDeleted) {
    public static final Coverage NONE = new Coverage(false, 0, 0, false);
}
