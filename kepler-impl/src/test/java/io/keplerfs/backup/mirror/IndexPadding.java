package io.keplerfs.backup.mirror;

import com.google.common.collect.Lists;
import io.keplerfs.backup.index.IndexLine;
import io.keplerfs.backup.index.IndexWriter;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteIndexObjects;
import java.io.IOException;
import java.util.List;

/** Adds lines to the index at a site, with the commits and merges of a mirror. */
public final class IndexPadding {
    private IndexPadding() {}

    public static void add(Site site, List<String> keys, int keysPerCommit) throws IOException {
        SiteIndexObjects objects = new SiteIndexObjects(site);
        IndexWriter writer = new IndexWriter();
        writer.load(objects);
        for (List<String> batch : Lists.partition(keys, keysPerCommit)) {
            if (writer.needsNumber()) {
                writer.useNumber(1);
            }
            batch.forEach(key -> writer.add(new IndexLine(key, "0".repeat(32), 1)));
            writer.commit(objects, writer.coverage());
            writer.compact(objects);
        }
        for (String garbage : writer.audit(objects)) {
            objects.delete(garbage);
        }
    }
}
