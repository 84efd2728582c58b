package io.keplerfs.gateway.s3.encryption;

import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.base.encryption.Keystream;
import io.keplerfs.base.encryption.SaltedTag;
import io.keplerfs.gateway.s3.checksum.Checksum;
import java.util.Optional;

/**
 * What S3 keeps about one part. The store keeps it as the {@link SaltedTag} of the part, also in the completed object.
 *
 * @param salt gives the part a {@link Keystream} of its own. Empty if the part is not encrypted
 * @param checksum as {@link Encryption#conceal} has left it
 */
public record PartTag(String etag, String salt, Optional<Checksum> checksum) {
    public static PartTag of(PartInfo part) {
        SaltedTag tag = SaltedTag.parse(part.tag());
        return new PartTag(
                tag.name(),
                tag.salt(),
                Optional.of(tag.checksum()).filter(text -> !text.isEmpty()).map(Checksum::parse));
    }

    /** The checksum as the client has computed it. Empty without the key of the client. */
    public Optional<Checksum> checksum(Encryption encryption) {
        return checksum.filter(any -> !(encryption instanceof Encryption.Locked))
                .map(concealed -> encryption.reveal(concealed, salt));
    }

    public Notes toNotes() {
        return Notes.NONE.withTag(
                new SaltedTag(etag, salt, checksum.map(Checksum::toString).orElse("")).toString());
    }
}
