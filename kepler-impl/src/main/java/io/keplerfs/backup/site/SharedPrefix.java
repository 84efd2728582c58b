package io.keplerfs.backup.site;

import com.google.common.hash.Funnels;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.base.encryption.SaltedTag;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** Finds out how many of the first bytes of a file its old copy has already. It reads no content from the site. */
public final class SharedPrefix {
    private SharedPrefix() {}

    public static long bytesOf(Site site, Site.Entry copy, Site.Content file) throws IOException {
        if (copy.origin().isEmpty() || copy.sizeBytes() >= file.sizeBytes()) {
            return 0;
        } else if (StoredContent.isEncrypted(file.description())) {
            return file.description().parts().isEmpty()
                    ? 0
                    : ofEqualParts(partsOf(site, copy), file.description().parts());
        }
        Hasher hasher = Hashing.sha256().newHasher();
        try (InputStream bytes = file.peek(0, copy.sizeBytes())) {
            bytes.transferTo(Funnels.asOutputStream(hasher));
        }
        return hasher.hash().toString().equals(copy.origin().get().sha256()) ? copy.sizeBytes() : 0;
    }

    /** Empty if the table cannot be read, or does not fit the copy. */
    private static List<Site.Part> partsOf(Site site, Site.Entry copy) throws IOException {
        try {
            Site.Content content = site.open(copy);
            CopyCheck.requireDescription(copy, content);
            List<Site.Part> parts = content.description().parts();
            return parts.stream().mapToLong(Site.Part::sizeBytes).sum() == copy.sizeBytes() ? parts : List.of();
        } catch (CorruptFileException | ForbiddenException | InvalidRequestException unusable) {
            return List.of();
        }
    }

    /**
     * An append may encrypt the end of a log anew, so the hash of the old copy is of no use. But each encryption of a part draws a new
     * salt, so two parts with the same salt and size have the same bytes.
     */
    private static long ofEqualParts(List<Site.Part> ofCopy, List<Site.Part> ofFile) {
        long bytes = 0;
        for (int i = 0; i < Math.min(ofCopy.size(), ofFile.size()); i++) {
            Site.Part part = ofFile.get(i);
            if (!part.equals(ofCopy.get(i))
                    || SaltedTag.parse(part.tag()).salt().isEmpty()) {
                break;
            }
            bytes += part.sizeBytes();
        }
        return bytes;
    }
}
