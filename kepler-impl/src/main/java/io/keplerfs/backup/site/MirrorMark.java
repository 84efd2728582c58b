package io.keplerfs.backup.site;

/**
 * Says how far a mirror had come. The source stores each mark before the target sees it. So a mark that the source does not know
 * shows that the source was put back to an earlier state.
 *
 * @param run 16 random hexadecimal digits, for the time from a start of a node to its end
 * @param step rises with each page of changes. A mirror at format level 2 may have begun each run at 1
 */
public record MirrorMark(String run, long step) {}
