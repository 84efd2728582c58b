package io.keplerfs.nio;

/** The rows of the table of differences in docs/java/nio.md, by their first column. */
public enum AllowedDifference {
    UNSTORED_WRITES("Looking at a file that is being written"),
    SECOND_WRITER("Two writers of one file"),
    RESERVED_NAME("A name that `CREATE_NEW` has reserved"),
    DELETED_AT_CLOSE("`DELETE_ON_CLOSE`"),
    REPLACED_WHILE_OPEN("Reading a file that was replaced or deleted meanwhile"),
    MOVE_RACE("Replacing a file while it is moved"),
    DIRECTORY_RACE("Changing a directory while it is deleted"),
    NO_MARKER("A directory without a marker"),
    STALLED_PROCESS("A process that stalls or dies"),
    DIRECTORY_WITH_ENTRIES("Moving a directory with entries"),
    ATOMIC_MOVE_OF_DIRECTORY("`ATOMIC_MOVE` of a directory, or to another bucket"),
    PERMISSIONS_NOT_ENFORCED("Permissions and owners"),
    TIMES("Times"),
    SHARED_LOCKS("Shared locks, and locks of a region"),
    BELOW_A_FILE("A path below a file"),
    DOTS("`missing/../a`"),

    MAP("`map`"),
    LINKS("Links and `toFile()`");

    final String row;

    AllowedDifference(String row) {
        this.row = row;
    }
}
