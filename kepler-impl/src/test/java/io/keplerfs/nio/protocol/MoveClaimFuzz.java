package io.keplerfs.nio.protocol;

import static io.keplerfs.fuzz.Parsers.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Notes;
import io.keplerfs.fuzz.Parsers;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.text.MoveNote;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Takes the input for the note of a move, which any writer of a bucket can set, and for the keys in a claim. */
public final class MoveClaimFuzz {
    private static final VersionId SOURCE = new VersionId(new UUID(1, 2));
    private static final VersionId COPY = new VersionId(new UUID(3, 4));

    private MoveClaimFuzz() {}

    public static void check(byte[] input) {
        String text = new String(input, UTF_8);
        Notes notes = Notes.NONE.with(MoveNote.NAME, text);
        Optional<MoveClaim> found = MoveClaim.in(notes);
        found.ifPresentOrElse(
                claim -> {
                    requireReadBack(claim);
                    require(
                            isClaimedAtNodes(claim.source(), notes) == claim.isOpen(),
                            "nodes and file systems agree on a claim");
                    require(
                            !isClaimedAtNodes(claim.source().equals(COPY) ? SOURCE : COPY, notes),
                            "a claim is on one version");
                },
                () -> require(!isClaimedAtNodes(SOURCE, notes), "a foreign note claims nothing"));
        if (!text.isEmpty()) {
            requireReadBack(new MoveClaim(true, text, SOURCE, text, VersionId.NONE, COPY));
        }
    }

    private static boolean isClaimedAtNodes(VersionId version, Notes notes) {
        return MoveNote.claims(version.toString(), notes.pairs());
    }

    private static void requireReadBack(MoveClaim claim) {
        require(MoveClaim.in(claim.addTo(Notes.NONE)).equals(Optional.of(claim)), "a claim reads back");
    }

    public static List<byte[]> seeds() {
        MoveClaim claim = new MoveClaim(true, "a", SOURCE, "in box/é+%", VersionId.NONE, COPY);
        return Parsers.utf8(
                claim.addTo(Notes.NONE).pairs().get(MoveNote.NAME),
                claim.released().addTo(Notes.NONE).pairs().get(MoveNote.NAME));
    }
}
