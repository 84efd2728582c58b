package io.keplerfs.admin;

import io.keplerfs.text.Description;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;

/**
 * One page of the files that cannot be read, because no member has a good copy of some part. A file leaves the list within seconds
 * when its data is found again, or when the affected versions are deleted or replaced.
 *
 * <p>Members of releases before this type do not search for such files. So the list is complete only after all members are updated.
 *
 * @param count number of such files in the whole cluster. It can be too low while {@code unchecked} is not empty
 * @param files the files of this page, in no useful order. A page can be empty although more follow
 * @param next the argument {@code after} of {@link ClusterRepair#missingFiles} for the following page. Empty on the last page
 * @param unchecked members that may know of more such files, because they did not answer or are still searching
 */
public record MissingFiles(long count, List<File> files, Optional<String> next, List<NodeId> unchecked) {
    public MissingFiles {
        files = List.copyOf(files);
        unchecked = List.copyOf(unchecked);
    }

    /**
     * A file with missing data.
     *
     * @param bucket its bucket
     * @param key its key
     * @param versions up to 100 of the versions that cannot be read. One id stands for each lost list of older versions, and
     *     deleting that id gives them up. Empty if the ids are lost too
     * @param problem what is missing, for people
     */
    public record File(String bucket, String key, List<VersionId> versions, String problem) {
        public File {
            versions = List.copyOf(versions);
        }
    }

    @Override
    public String toString() {
        return new Description("MissingFiles")
                .with("count", count)
                .with("files", files)
                .with("next", next)
                .with("unchecked", unchecked)
                .toString();
    }
}
