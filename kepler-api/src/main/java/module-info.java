/**
 * Stores files in a replicated cluster that runs inside the application.
 *
 * <pre>{@code
 * try (KeplerNode node = KeplerNode.startLocal("node-a", directory)) {
 *     Bucket reports = node.cluster().createBucket("reports");
 *     reports.put("2026/q3.txt", "hello".getBytes(UTF_8));
 * }
 * }</pre>
 *
 * <h2>Everyday types</h2>
 *
 * <ul>
 *   <li>{@link io.keplerfs.KeplerNode} runs a node in this process, as its {@link io.keplerfs.KeplerOptions} say.
 *   <li>{@link io.keplerfs.KeplerCluster} has the buckets. Get it from a node, or connect to other nodes with {@link io.keplerfs.Credentials}.
 *   <li>{@link io.keplerfs.Bucket} puts, gets, lists and deletes files. {@link io.keplerfs.PutOptions}, {@link io.keplerfs.GetOptions},
 *       {@link io.keplerfs.ListOptions} and {@link io.keplerfs.DeleteOptions} refine its calls.
 *   <li>{@link io.keplerfs.FileInfo} describes a file, {@link io.keplerfs.FileStream} reads it, and {@link io.keplerfs.FileSnapshot} reads
 *       ranges of it.
 *   <li>The subtype of a {@link io.keplerfs.KeplerException} says how a call ended, and whether to repeat it.
 * </ul>
 *
 * <h2>When you need more</h2>
 *
 * <ul>
 *   <li>{@link io.keplerfs.HttpAnswer} serves a download from any web framework.
 *   <li>{@link io.keplerfs.folder.Folder} uploads, downloads and syncs many files.
 *   <li>{@link io.keplerfs.nio.KeplerFileSystems} makes a bucket a file system.
 *   <li>{@link io.keplerfs.lock.Lease} lets one process at a time do a job.
 *   <li>{@link io.keplerfs.jdbc.UploadSweeper} lets the rows of a database decide which files stay.
 *   <li>{@link io.keplerfs.jdbc.KeplerOutbox} writes a file with a database transaction.
 *   <li>{@link io.keplerfs.jdbc.JdbcSeeds} lets nodes find each other through a database.
 *   <li>{@link io.keplerfs.junit.KeplerTest} gives a test a cluster in memory.
 *   <li>{@link io.keplerfs.admin.ClusterAdmin} manages members, access keys, quotas and mirrors.
 * </ul>
 *
 * <p>Only those who replace the disk, the network or the failure detector need the package {@code io.keplerfs.spi}.
 */
@SuppressWarnings("module") // the modules that get the settings are compiled after this one
module io.keplerfs {
    requires static java.sql;
    requires java.xml;
    requires static org.jspecify;
    requires static org.junit.jupiter.api;

    exports io.keplerfs;
    exports io.keplerfs.admin;
    exports io.keplerfs.folder;
    exports io.keplerfs.inner to
            io.keplerfs.cli,
            io.keplerfs.impl;
    exports io.keplerfs.junit;
    exports io.keplerfs.jdbc;
    exports io.keplerfs.lock;
    exports io.keplerfs.nio;
    exports io.keplerfs.nio.memory to
            io.keplerfs.impl;
    exports io.keplerfs.profile;
    exports io.keplerfs.restore to
            io.keplerfs.cli,
            io.keplerfs.impl;
    exports io.keplerfs.settings to
            io.keplerfs.cli,
            io.keplerfs.impl;
    exports io.keplerfs.spi;
    exports io.keplerfs.text to
            io.keplerfs.cli,
            io.keplerfs.impl;
    exports io.keplerfs.values;
    exports io.keplerfs.work to
            io.keplerfs.impl;

    opens io.keplerfs.junit to
            org.junit.platform.commons;

    uses io.keplerfs.KeplerProvider;
    uses io.keplerfs.admin.SalvageProvider;

    provides java.net.spi.URLStreamHandlerProvider with
            io.keplerfs.nio.KeplerUrlHandlerProvider;
    provides java.nio.file.spi.FileSystemProvider with
            io.keplerfs.nio.KeplerFileSystemProvider;
}
