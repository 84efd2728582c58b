package io.keplerfs.backup.mirror;

import static io.keplerfs.fuzz.Parsers.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.BucketSettings;
import io.keplerfs.backup.index.IndexFuzz;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.fuzz.Parsers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Takes the input for each of the records that a mirror keeps at its target: the claim, the origin of a copy, and the index. */
public final class BackupFuzz {
    private BackupFuzz() {}

    public static void check(byte[] input) {
        String text = new String(input, UTF_8);
        Optional<MirrorClaim> claim = MirrorClaim.parse(text);
        require(claim.map(MirrorClaim::toJson).flatMap(MirrorClaim::parse).equals(claim), "a claim reads back");
        Optional<Origin> origin = Origin.parse(text);
        require(origin.map(Origin::toText).flatMap(Origin::parse).equals(origin), "an origin reads back");
        try {
            IndexFuzz.check(input);
        } catch (IOException unexpected) {
            throw new UncheckedIOException(unexpected);
        }
    }

    public static List<byte[]> seeds() {
        MirrorMark mark = new MirrorMark("c".repeat(16), 7);
        BucketSettings settings = BucketSettings.DEFAULTS
                .withVersioning(BucketSettings.Versioning.ON)
                .withHolds();
        List<byte[]> seeds = new ArrayList<>(Parsers.utf8(
                new MirrorClaim("photos", 1000, settings, mark, 3, 1, new MirrorClaim.Coverage(true, 2000, false, 2000))
                        .toJson(),
                new Origin("a".repeat(32), "b".repeat(64), Instant.EPOCH, mark, Origin.Seal.MAC).toText()));
        try {
            seeds.addAll(IndexFuzz.seeds());
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return seeds;
    }
}
