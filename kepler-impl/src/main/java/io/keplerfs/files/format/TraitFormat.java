package io.keplerfs.files.format;

import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.inner.Trait;
import java.util.Optional;

/**
 * Reads and writes the trait of a condition. Below format level 7, each trait is written as kind 1.
 *
 * <pre>
 * u8 kind: 0 none
 *          1 text tag
 *          2 claim       text etag | bool claimed
 *          3 in move
 *          4 same notes  text digest
 *          5 state       text digest
 * </pre>
 */
public final class TraitFormat {
    private static final int NONE = 0;
    private static final int TAG = 1;
    private static final int CLAIM = 2;
    private static final int IN_MOVE = 3;
    private static final int SAME_NOTES = 4;
    private static final int STATE = 5;

    private TraitFormat() {}

    public static void write(WireWriter out, Optional<Trait> given, FormatLevel level) {
        Trait trait = given.orElse(null);
        if (trait == null) {
            out.u8(NONE);
        } else if (trait instanceof Trait.Tag || !level.has(FormatLevel.SEVEN)) {
            out.u8(TAG).text(trait.tag());
        } else if (trait instanceof Trait.Claim claim) {
            out.u8(CLAIM).text(claim.etag()).bool(claim.isClaimed());
        } else if (trait instanceof Trait.InMove) {
            out.u8(IN_MOVE);
        } else if (trait instanceof Trait.SameNotes notes) {
            out.u8(SAME_NOTES).text(notes.digest());
        } else {
            out.u8(STATE).text(((Trait.State) trait).digest());
        }
    }

    public static Optional<Trait> read(WireReader in) {
        int kind = in.u8();
        return switch (kind) {
            case NONE -> Optional.empty();
            case TAG -> Optional.of(Trait.of(in.text()));
            case CLAIM -> Optional.of(new Trait.Claim(in.text(), in.bool()));
            case IN_MOVE -> Optional.of(new Trait.InMove());
            case SAME_NOTES -> Optional.of(new Trait.SameNotes(in.text()));
            case STATE -> Optional.of(new Trait.State(in.text()));
            default -> throw new MalformedMessageException("a trait of kind " + kind);
        };
    }
}
