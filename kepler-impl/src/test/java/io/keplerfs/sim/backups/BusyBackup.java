package io.keplerfs.sim.backups;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Checks law 8. Before each request of a tool for the log or the claim, the log changes and the mirror sends it. So the tool loses every race. */
final class BusyBackup {
    private static final String LOG = "app.log";
    private static final String ROTATED = "app.log.1";
    private static final String TEMPORARY = "upload.tmp";
    private static final MirrorCopy.RestoreOptions PLAIN = MirrorCopy.RestoreOptions.defaults();

    private enum Activity {
        APPENDS,
        REPLACES,
        ROTATES
    }

    private enum Task {
        DRILL_TWICE,
        VERIFY,
        VERIFY_A_DAMAGED_COPY,
        REPLACE_AN_UNREADABLE_LOG
    }

    private final MirroredBucket scene;
    private final Bucket bucket;
    private final Activity activity;
    /** Each content that a key has had. */
    private final SetMultimap<String, String> states = HashMultimap.create();

    BusyBackup(MirroredBucket scene) {
        this.scene = scene;
        this.bucket = scene.bucket;
        this.activity = scene.draw(List.of(Activity.values()));
    }

    void tell() throws IOException {
        Set<ChunkId> onDisk = scene.sourceNodes.nodes.get(0).diskContent.files.keySet();
        Set<ChunkId> others = Set.copyOf(onDisk);
        bucket.append(LOG, scene.content(3 * WholeNode.CHUNK));
        Set<ChunkId> ofLog = Sets.difference(onDisk, others).immutableCopy();
        // An append reads the end of the log, so the damage is at its beginning.
        bucket.append(LOG, scene.content(3 * WholeNode.CHUNK));
        send(LOG, ROTATED, TEMPORARY);
        switch (scene.draw(List.of(Task.values()))) {
            case DRILL_TWICE -> {
                drill();
                drill();
            }
            case VERIFY -> {
                List<MirrorCopy.Finding> findings = verify(scene.site);
                scene.require(8, findings.isEmpty(), "the check says " + findings);
            }
            case VERIFY_A_DAMAGED_COPY ->
                scene.require(
                        2,
                        verify(new DamagedSite(BackupDraw.Damage.BYTE_OF_CONTENT, Set.of(LOG), 1).over(scene.site))
                                .stream()
                                .anyMatch(finding -> finding.key().equals(LOG)),
                        "the check passes the damaged copy of a busy file");
            case REPLACE_AN_UNREADABLE_LOG -> replaceUnreadable(ofLog);
        }
    }

    private void drill() throws IOException {
        List<MirrorCopy.Finding> findings;
        try {
            findings = scene.restore(scene.source, "drill", WatchedSite.of(scene.site, this::race), PLAIN);
        } catch (PreconditionFailedException lostRace) {
            scene.require(8, false, "the drill fails: " + lostRace);
            return;
        }
        scene.require(8, findings.isEmpty(), "the drill says " + findings);
        for (String key : states.keySet()) {
            scene.require(
                    8,
                    states.containsEntry(key, MirroredBucket.read(scene.source.bucket("drill"), key)),
                    key + " has a state that it never had");
        }
    }

    private List<MirrorCopy.Finding> verify(Site site) throws IOException {
        List<MirrorCopy.Finding> findings = new ArrayList<>();
        scene.copy(scene.source, scene.name, WatchedSite.of(site, this::race)).verify(true, findings::add);
        return findings.stream()
                .filter(finding -> finding.outcome().needsALook())
                .toList();
    }

    private void race(String call, String key) throws IOException {
        if (call.equals("list")) {
            bucket.put(TEMPORARY, scene.content(20));
            send(TEMPORARY);
        } else if (key.equals(TEMPORARY) && scene.random.nextBoolean()) {
            bucket.delete(TEMPORARY);
            send(TEMPORARY);
        } else if (key.equals(LOG)
                || key.equals(SiteKeys.CLAIM)
                || (key.startsWith(SiteKeys.RESERVED) && scene.random.nextInt(4) == 0)) {
            if (activity == Activity.ROTATES) {
                bucket.move(LOG, ROTATED);
            }
            if (activity == Activity.REPLACES) {
                bucket.put(LOG, scene.content(100));
            } else {
                bucket.append(LOG, scene.content(20));
            }
            send(LOG, ROTATED);
        }
    }

    private void send(String... keys) throws IOException {
        for (String key : keys) {
            states.put(key, MirroredBucket.read(bucket, key));
        }
        scene.mirror.send(List.of(keys));
        scene.clusters.pause(Duration.ofMillis(5));
    }

    /** The application does not notice the damage, and goes on appending. */
    private void replaceUnreadable(Set<ChunkId> chunks) throws IOException {
        scene.sourceNodes.nodes.get(0).diskContent.files.keySet().removeAll(chunks);
        String intact = Iterables.getOnlyElement(states.get(LOG));
        bucket.append(LOG, scene.content(20));
        if (scene.random.nextBoolean()) {
            scene.mirror.sendOrGiveUp(LOG);
        }
        Site site = WatchedSite.of(scene.site, (call, key) -> {
            if (key.equals(LOG) && activity == Activity.APPENDS) {
                bucket.append(LOG, scene.content(20));
            }
        });
        List<MirrorCopy.Finding> findings = scene.restore(scene.source, scene.name, site, PLAIN.withOverwrite(true));
        try {
            scene.require(8, MirroredBucket.read(bucket, LOG).startsWith(intact), "the log has other bytes");
        } catch (CorruptFileException | UnavailableException unreadable) {
            scene.require(8, false, "the log is still unreadable: " + findings);
        }
        scene.require(8, !findings.toString().contains("target has refused"), "it blames the target: " + findings);
    }
}
