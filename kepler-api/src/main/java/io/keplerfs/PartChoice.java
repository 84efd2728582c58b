package io.keplerfs;

import java.util.Objects;

/**
 * Chooses a part for the completion of a {@link PartUpload}.
 *
 * @param number number of the part
 * @param tag the {@linkplain PartInfo#tag() tag} that it must have
 */
public record PartChoice(int number, String tag) {
    public PartChoice {
        Objects.requireNonNull(tag, "tag");
    }
}
