package io.keplerfs.backend.disk.migration;

import io.keplerfs.backend.disk.tables.CompressionTable;
import io.keplerfs.backend.disk.tables.DigestTable;
import io.keplerfs.backend.disk.tables.Schema;
import io.keplerfs.backend.disk.tables.SqlConnection;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;

/**
 * Creates the tables of {@code meta.db}, and brings older ones up to the present {@link Schema}. Never change a step that was released,
 * add another one.
 */
public final class SchemaSteps {
    private static final List<String> FIRST = List.of(
            """
            CREATE TABLE chunks(
              id BLOB NOT NULL PRIMARY KEY,
              size INTEGER NOT NULL,
              state TEXT NOT NULL CHECK (state IN ('LIVE', 'TRASH', 'QUARANTINE')),
              created_at INTEGER NOT NULL,
              verified_at INTEGER NOT NULL,
              crc BLOB NOT NULL
            ) WITHOUT ROWID""",
            "CREATE INDEX chunks_by_state ON chunks(state, size)",
            """
            CREATE TABLE chunk_refs(
              chunk_id BLOB NOT NULL,
              upload_id BLOB NOT NULL,
              bucket TEXT NOT NULL,
              key TEXT NOT NULL,
              PRIMARY KEY (chunk_id, upload_id)
            ) WITHOUT ROWID""",
            "CREATE INDEX chunk_refs_by_upload ON chunk_refs(upload_id)",
            """
            CREATE TABLE files(
              bucket TEXT NOT NULL,
              shard INTEGER NOT NULL,
              key TEXT NOT NULL,
              promised_time INTEGER NOT NULL,
              promised_node BLOB NOT NULL,
              accepted_time INTEGER NOT NULL,
              accepted_node BLOB NOT NULL,
              value BLOB NOT NULL,
              memory BLOB NOT NULL,
              PRIMARY KEY (bucket, shard, key)
            ) WITHOUT ROWID""",
            """
            CREATE TABLE peers(
              id BLOB NOT NULL PRIMARY KEY,
              label TEXT NOT NULL,
              zone TEXT NOT NULL,
              weight INTEGER NOT NULL,
              addr TEXT NOT NULL,
              http_port INTEGER NOT NULL,
              gossip_port INTEGER NOT NULL,
              transfer_port INTEGER NOT NULL,
              incarnation INTEGER NOT NULL,
              last_seen INTEGER NOT NULL,
              status TEXT NOT NULL
            ) WITHOUT ROWID""",
            """
            CREATE TABLE replication_queue(
              kind TEXT NOT NULL,
              id BLOB NOT NULL,
              target_node_id BLOB NOT NULL,
              epoch INTEGER NOT NULL,
              reason TEXT NOT NULL,
              attempts INTEGER NOT NULL,
              last_attempt INTEGER NOT NULL,
              next_attempt INTEGER NOT NULL,
              PRIMARY KEY (kind, id, target_node_id)
            ) WITHOUT ROWID""",
            "CREATE INDEX replication_queue_due ON replication_queue(next_attempt)",
            "CREATE INDEX replication_queue_due_by_target ON replication_queue(target_node_id, next_attempt)",
            """
            CREATE TABLE uploads(
              id BLOB NOT NULL PRIMARY KEY,
              bucket TEXT NOT NULL,
              key TEXT NOT NULL,
              state TEXT NOT NULL,
              created_at INTEGER NOT NULL
            ) WITHOUT ROWID""",
            """
            CREATE TABLE intents(
              bucket TEXT NOT NULL,
              shard INTEGER NOT NULL,
              key TEXT NOT NULL,
              id BLOB NOT NULL,
              ballot_time INTEGER NOT NULL,
              ballot_node BLOB NOT NULL,
              value BLOB NOT NULL,
              PRIMARY KEY (bucket, shard, key, id)
            ) WITHOUT ROWID""",
            "CREATE TABLE settings(name TEXT NOT NULL PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID");

    /**
     * Adds a state to references. References of the first schema were never released and may be obsolete. As old INTENTs they
     * are soon compared with their registers.
     */
    private static final List<String> REFERENCES = List.of(
            "ALTER TABLE chunks ADD COLUMN unreferenced_since INTEGER NOT NULL DEFAULT 0",
            """
            UPDATE chunks SET unreferenced_since = 1
              WHERE NOT EXISTS (SELECT 1 FROM chunk_refs WHERE chunk_id = chunks.id)""",
            "CREATE INDEX chunks_unreferenced ON chunks(id, size) WHERE unreferenced_since > 0 AND state = 'LIVE'",
            """
            ALTER TABLE chunk_refs ADD COLUMN state TEXT NOT NULL DEFAULT 'INTENT'
              CHECK (state IN ('INTENT', 'REF', 'DROPPED'))""",
            "ALTER TABLE chunk_refs ADD COLUMN since INTEGER NOT NULL DEFAULT 1",
            "DROP INDEX chunk_refs_by_upload",
            "CREATE INDEX chunk_refs_by_upload ON chunk_refs(upload_id, state)",
            "CREATE INDEX chunk_refs_by_state ON chunk_refs(state, since)");

    /** Adds the table for registers of an ownership that has ended. */
    private static final List<String> ASIDE = List.of("""
            CREATE TABLE files_aside(
              bucket TEXT NOT NULL,
              shard INTEGER NOT NULL,
              key TEXT NOT NULL,
              promised_time INTEGER NOT NULL,
              promised_node BLOB NOT NULL,
              accepted_time INTEGER NOT NULL,
              accepted_node BLOB NOT NULL,
              value BLOB NOT NULL,
              memory BLOB NOT NULL,
              PRIMARY KEY (bucket, shard, key)
            ) WITHOUT ROWID""");

    /** Adds one index for listings and one for the search for old tombstones, so that neither reads the rows of the other kind. */
    private static final List<String> LISTINGS_WITHOUT_TOMBSTONES = List.of(
            "ALTER TABLE files ADD COLUMN live INTEGER NOT NULL DEFAULT 0",
            // The second byte of a value of format 1 has the flags. Bit 0 means "absent".
            "UPDATE files SET live = 1 WHERE length(value) > 1 AND substr(value, 2, 1) = x'00'",
            "CREATE INDEX files_live ON files(bucket, shard, key) WHERE live = 1",
            "CREATE INDEX files_not_live ON files(bucket, shard, key) WHERE live = 0");

    /**
     * Lets a listing walk one index in the order of the keys, instead of one range for each shard. Also corrects the step
     * before, which took a value with a fence (bit 1 of the flags) for absent.
     */
    private static final List<String> LISTINGS_ACROSS_SHARDS = List.of(
            "UPDATE files SET live = 1 WHERE live = 0 AND length(value) > 1 AND substr(value, 2, 1) = x'02'",
            "DROP INDEX files_live",
            "CREATE INDEX files_live ON files(bucket, key, shard, live) WHERE live = 1");

    /** Adds the sums by which owners compare their data. {@code DigestTable} computes them. */
    private static final List<String> DIGESTS = List.of(
            "CREATE TABLE digests(id INTEGER PRIMARY KEY, root BLOB NOT NULL, cells BLOB NOT NULL)",
            "ALTER TABLE files ADD COLUMN cell INTEGER NOT NULL DEFAULT -1",
            "CREATE INDEX files_cell ON files(cell) WHERE cell >= 0");

    /**
     * Adds a priority to tasks. The size of a chunk is inside the task's id, where SQL cannot read it. Tasks of earlier
     * releases get the largest chunk size of the defaults.
     */
    private static final List<String> PRIORITIES = List.of(
            "ALTER TABLE replication_queue ADD COLUMN priority TEXT NOT NULL DEFAULT 'SMALL'",
            "ALTER TABLE replication_queue ADD COLUMN bytes INTEGER NOT NULL DEFAULT 0",
            """
            UPDATE replication_queue SET priority = 'UNDER_REPLICATED', bytes = 4194304
              WHERE kind IN ('chunk', 'move')""",
            "DROP INDEX replication_queue_due_by_target",
            "CREATE INDEX replication_queue_due_by_target ON replication_queue(target_node_id, priority, next_attempt)");

    /** Lets the collector find unreferenced chunks in quarantine. */
    private static final List<String> UNREFERENCED_QUARANTINE = List.of("DROP INDEX chunks_unreferenced", """
            CREATE INDEX chunks_unreferenced ON chunks(id, size, state)
              WHERE unreferenced_since > 0 AND state <> 'TRASH'""");

    /**
     * Lets one look into an index tell whether a chunk has a live reference. Content that many keys shared keeps its DROPPED
     * references for days, and each removal would scan them all.
     */
    private static final List<String> LIVE_REFERENCES =
            List.of("CREATE INDEX chunk_refs_live ON chunk_refs(chunk_id) WHERE state <> 'DROPPED'");

    /** Adds {@code RegisterChecksum}. A register gets one when it is written. */
    private static final List<String> CHECKSUMS = List.of("ALTER TABLE files ADD COLUMN checksum BLOB");

    /** Adds a checksum to pending writes. The step also keeps out releases that cannot read the hash of inline content. */
    private static final List<String> PENDING_CHECKSUMS = List.of("ALTER TABLE intents ADD COLUMN checksum BLOB");

    /**
     * Lets rows point into the {@link io.keplerfs.backend.disk.log.CommitLog}. The start goes on to move the values, see {@link UnloggedValues}.
     * From this step on, digests also count references whose bytes are missing.
     */
    private static final List<String> COMMIT_LOG = List.of(
            // The owners of their chunks find these uploads by the age of their references.
            "DROP TABLE uploads",
            // A start need not count the live chunks.
            "CREATE TABLE chunk_totals(chunks INTEGER NOT NULL, bytes INTEGER NOT NULL)",
            "INSERT INTO chunk_totals SELECT count(*), coalesce(sum(size), 0) FROM chunks WHERE state = 'LIVE'",
            // INSERT OR REPLACE runs no trigger for the row that it replaces.
            """
            CREATE TRIGGER chunk_added BEFORE INSERT ON chunks BEGIN
              UPDATE chunk_totals SET (chunks, bytes) = (
                SELECT chunk_totals.chunks + (new.state = 'LIVE') - count(*),
                  bytes + (new.state = 'LIVE') * new.size - coalesce(sum(size), 0)
                FROM chunks WHERE id = new.id AND state = 'LIVE');
            END""",
            """
            CREATE TRIGGER chunk_changed AFTER UPDATE OF state, size ON chunks BEGIN
              UPDATE chunk_totals SET chunks = chunks + (new.state = 'LIVE') - (old.state = 'LIVE'),
                bytes = bytes + (new.state = 'LIVE') * new.size - (old.state = 'LIVE') * old.size;
            END""",
            """
            CREATE TRIGGER chunk_removed AFTER DELETE ON chunks WHEN old.state = 'LIVE' BEGIN
              UPDATE chunk_totals SET chunks = chunks - 1, bytes = bytes - old.size;
            END""",
            // The collector finds what is due in two indexes alone.
            "ALTER TABLE chunks ADD COLUMN trashed_at INTEGER NOT NULL DEFAULT 0",
            "CREATE INDEX chunks_trashed ON chunks(trashed_at) WHERE state = 'TRASH'",
            "DROP INDEX chunks_unreferenced",
            """
            CREATE INDEX chunks_unreferenced ON chunks(id, size, state, unreferenced_since)
            WHERE unreferenced_since > 0 AND state <> 'TRASH'""",
            // With a row id, new registers share pages, and so do their entries in files_cell.
            "DROP INDEX files_live",
            "DROP INDEX files_not_live",
            "DROP INDEX files_cell",
            "ALTER TABLE files RENAME TO files_before",
            """
            CREATE TABLE files(
                id INTEGER PRIMARY KEY,
                bucket TEXT NOT NULL,
                shard INTEGER NOT NULL,
                key TEXT NOT NULL,
                promised_time INTEGER NOT NULL,
                promised_node BLOB NOT NULL,
                accepted_time INTEGER NOT NULL,
                accepted_node BLOB NOT NULL,
                cell INTEGER NOT NULL,
                log_position INTEGER NOT NULL,
                log_bytes INTEGER NOT NULL,
                listed_bytes INTEGER NOT NULL,
                listed BLOB NOT NULL,
                checksum BLOB,
                memory BLOB NOT NULL,
                value BLOB NOT NULL
            )""",
            "CREATE UNIQUE INDEX files_key ON files(bucket, shard, key)",
            "CREATE INDEX files_live ON files(bucket, key, shard, listed_bytes, listed) WHERE listed_bytes > 0",
            "CREATE INDEX files_not_live ON files(bucket, shard, key) WHERE listed_bytes = 0",
            "CREATE INDEX files_cell ON files(cell) WHERE cell >= 0",
            """
            INSERT INTO files SELECT NULL, bucket, shard, key, promised_time, promised_node, accepted_time, accepted_node,
                cell, 0, 0, (live = 1) * length(value), x'', checksum, memory, value FROM files_before""",
            "DROP TABLE files_before",
            "ALTER TABLE intents ADD COLUMN log_position INTEGER NOT NULL DEFAULT 0",
            "ALTER TABLE intents ADD COLUMN log_bytes INTEGER NOT NULL DEFAULT 0",
            "CREATE TABLE log_segments(number INTEGER PRIMARY KEY, live_bytes INTEGER NOT NULL)",
            "INSERT INTO settings SELECT 'unconverted', x'0000000000000001' WHERE EXISTS (SELECT 1 FROM files)");

    /** Adds the stamps by which a change feed finds new values. An existing value gets the time of its ballot. */
    private static final List<String> STAMPS = List.of(
            "ALTER TABLE files ADD COLUMN stamp INTEGER NOT NULL DEFAULT 0",
            "UPDATE files SET stamp = max(1, (accepted_time >> 16) * 1000) WHERE accepted_time > 0",
            "CREATE INDEX files_stamp ON files(bucket, stamp) WHERE stamp > 0");

    /**
     * This index is no step, because earlier releases refuse a higher version. They work with it: it stays empty at format level 1,
     * where no register is hidden.
     */
    private static final String HIDDEN_INDEX = "CREATE INDEX IF NOT EXISTS files_hidden"
            + " ON files(bucket, key, shard, listed_bytes, listed) WHERE listed_bytes < 0";

    /** Step i leads from version i to version i + 1. */
    private static final List<List<String>> STEPS = List.of(
            FIRST,
            REFERENCES,
            ASIDE,
            LISTINGS_WITHOUT_TOMBSTONES,
            LISTINGS_ACROSS_SHARDS,
            DIGESTS,
            PRIORITIES,
            UNREFERENCED_QUARANTINE,
            LIVE_REFERENCES,
            CHECKSUMS,
            PENDING_CHECKSUMS,
            COMMIT_LOG,
            STAMPS);

    private SchemaSteps() {}

    public static boolean isComplete(SqlConnection sql) throws IOException {
        return Schema.refuseNewer(sql) == Schema.version()
                && sql.number("SELECT count(*) FROM sqlite_master WHERE name = 'files_hidden'") == 1
                && new CompressionTable(sql).exists();
    }

    /** Runs the missing steps in one transaction. Tests stop early, to get the database of an earlier release. */
    public static void bringUpTo(int wanted, SqlConnection sql) throws IOException, SQLException {
        assert STEPS.size() == Schema.version() : "a new step needs a new version";
        int version = Schema.refuseNewer(sql);
        sql.run("BEGIN IMMEDIATE");
        for (List<String> step : STEPS.subList(version, Math.max(version, wanted))) {
            for (String statement : step) {
                sql.run(statement);
            }
            DigestTable digests = new DigestTable(sql);
            if (step.equals(DIGESTS)) {
                digests.countRegisters();
            } else if (step.equals(COMMIT_LOG)) {
                digests.recountAllReferences();
            }
            digests.flush();
        }
        if (wanted == Schema.version()) {
            sql.run(HIDDEN_INDEX);
            new CompressionTable(sql).createIfMissing();
        }
        sql.run("PRAGMA user_version = " + Math.max(version, wanted));
        sql.run("COMMIT");
    }
}
