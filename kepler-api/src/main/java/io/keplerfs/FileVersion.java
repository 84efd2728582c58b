package io.keplerfs;

/**
 * One of the {@link Versions} of a file.
 *
 * @param file describes the version. A marker has no bytes
 * @param marker whether it stands for a delete. A file whose newest version is a marker does not exist
 * @param newest whether the file has no newer version
 */
public record FileVersion(FileInfo file, boolean marker, boolean newest) {}
