package io.keplerfs.base.expiry;

import io.keplerfs.FileInfo;
import io.keplerfs.VersionPage;
import java.util.Map;

/**
 * A page of versions, and the time of the cluster at which each was written. Their dates and ids come from clocks that may be wrong.
 *
 * @param writtenMillis lacks the versions of which only the date is known
 */
public record TimedVersions(VersionPage page, Map<FileInfo, Long> writtenMillis) {}
