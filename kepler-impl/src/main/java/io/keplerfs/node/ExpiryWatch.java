package io.keplerfs.node;

import io.keplerfs.BucketSettings;
import java.time.Instant;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/** Takes part in the proposals of {@link DeclaredExpiry} for one bucket while an instance runs. Confined to one thread. */
@NullMarked
final class ExpiryWatch {
    /** All instances look equally often, so each has had several chances to erase a proposal that one has seen so many times. */
    static final int LOOKS = 6;

    private final DeclaredExpiry declared;
    private String seen = "";
    private int looks;

    ExpiryWatch(DeclaredExpiry declared) {
        this.declared = declared;
    }

    /** Counts one look at the settings, and returns the change that is due. */
    UnaryOperator<BucketSettings> look(BucketSettings present, Instant now) {
        String proposal = declared.proposalIn(present).orElse("");
        looks = proposal.equals(seen) ? Math.min(looks + 1, LOOKS) : 0;
        seen = proposal;
        if (looks < LOOKS) {
            return declared::objectIn;
        }
        return settings -> declared.advance(proposal, now, declared.objectIn(settings));
    }

    /** What has kept this instance from looking may have kept the others from objecting. */
    void missLook() {
        looks = 0;
    }
}
