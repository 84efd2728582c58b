package io.keplerfs.sim.paths;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import io.keplerfs.KeplerException;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.whole.OldFormats;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The races that drawn calls reach too rarely. Each is one {@link Round} of real file systems, whose seed draws cluster and bucket. */
enum ScriptedRace {
    /** A delete through the bucket meets the claim of a mover that has yet to make its copy. */
    DELETE_OF_A_CLAIMED_KEY("a", "b") {
        @Override
        void play(Round round, BucketCaller direct, PathCaller other) throws KeplerException {
            HeldCall move = holdMoveBefore("join", round);
            direct.delete(source);
            other.read(target);
            move.finish();
        }
    },
    /** A put meets the claim of a mover that has yet to make its copy. */
    PUT_OVER_A_CLAIMED_SOURCE("a", "b") {
        @Override
        void play(Round round, BucketCaller direct, PathCaller other) throws KeplerException {
            HeldCall move = holdMoveBefore("join", round);
            direct.put(source);
            other.read(target);
            move.finish();
        }
    },
    /** A move claims and copies a file between the lookup and the request of a delete. */
    DELETE_OF_A_COPIED_SOURCE("a", "b") {
        @Override
        void play(Round round, BucketCaller direct, PathCaller other) throws KeplerException {
            HeldCall delete = HeldCall.before("delete", round, deleter -> deleter.delete(source));
            HeldCall move = holdMoveBefore("delete", round);
            delete.finish();
            move.finish();
        }
    },
    /** A reader that has helped a move keeps the directory of the source, which somebody has deleted since. */
    SLOW_HELPER_OF_A_MOVE("d/x", "a") {
        @Override
        void play(Round round, BucketCaller direct, PathCaller other) throws KeplerException {
            HeldCall move = holdMoveBefore("delete", round);
            HeldCall read = HeldCall.before("delete", round, reader -> reader.read(source));
            move.finish();
            other.deleteDirectory("d");
            read.finish();
        }
    },
    /** A reader makes the copy of a move, and a put replaces that before the mover looks. From level 7 on, the ledger tells the mover. */
    PUT_OVER_THE_COPY_OF_A_HELPER("a", "b") {
        @Override
        Release release() {
            return OldFormats.LAST_RELEASE;
        }

        @Override
        void play(Round round, BucketCaller direct, PathCaller other) throws KeplerException {
            direct.put(target);
            HeldCall move = holdMoveBefore("join", round);
            other.read(source);
            direct.put(target);
            move.finish();
        }
    },
    /** An edit fails for a claim. The mover gives that claim up because its target changes, and succeeds with a second one. */
    EDIT_MEETS_THE_FIRST_CLAIM("a", "b") {
        @Override
        void play(Round round, BucketCaller direct, PathCaller other) throws KeplerException {
            HeldCall edit = HeldCall.before("put", round, editor -> editor.overwrite(source));
            HeldCall move = holdMoveBefore("join", round);
            edit.finish();
            direct.put(target);
            move.finish();
        }
    };

    final String source;
    final String target;

    ScriptedRace(String source, String target) {
        this.source = source;
        this.target = target;
    }

    /** Begins when the source exists. */
    abstract void play(Round round, BucketCaller direct, PathCaller other) throws KeplerException;

    Release release() {
        return Release.THIS;
    }

    /** A script cannot hold the steps that a node takes. */
    Focus focus() {
        return Focus.on().withFiles(source, target).inSingleSteps();
    }

    CompletableFuture<?> run(Round round) {
        return round.site.start(() -> {
            BucketCaller direct = round.healthy(BucketCaller::new);
            direct.process.bucket.put(round.directory + "/", new byte[0]);
            direct.put(source);
            play(round, direct, round.healthy(PathCaller::new));
            return round.inspect();
        });
    }

    HeldCall holdMoveBefore(String method, Round round) throws KeplerException {
        return HeldCall.before(method, round, mover -> mover.move(source, List.of(ATOMIC_MOVE)));
    }
}
