package io.keplerfs.restore;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ConfigBackup;
import java.io.IOException;
import java.util.List;

/** Has what the commands need beyond the released interface. Each result of {@link ConfigBackup#read} implements it. */
public interface InnerConfig extends ConfigBackup {
    /** As {@link #compare}, but it assumes that every step succeeds, and so sends no request for each file that is to be restored. */
    List<Difference> preview(KeplerCluster cluster, ApplyOptions options) throws IOException;
}
