package io.keplerfs.restore;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ConfigBackup;
import io.keplerfs.admin.MirrorCopy;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Has what the commands need beyond the released interface. Each result of {@link ConfigBackup#read} implements it. */
public interface InnerConfig extends ConfigBackup {
    /** As {@link #compare}, but it assumes that every step succeeds, and so sends no request for each file that is to be restored. */
    List<Difference> preview(KeplerCluster cluster, ApplyOptions options) throws IOException;

    /**
     * The end of an apply or of its dry run.
     *
     * @param differences all of them, in their order
     * @param ofSettings those that are not about single files
     * @param files sums up the files of all restores. Empty if no bucket was restored
     */
    record Applied(List<Difference> differences, List<Difference> ofSettings, Optional<MirrorCopy.Report> files) {}

    /** As {@link #apply} or {@link #compare}, but it tells files and settings apart. */
    Applied run(KeplerCluster cluster, ApplyOptions options, boolean isDryRun, Consumer<Difference> listener)
            throws IOException;
}
