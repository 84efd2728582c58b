package io.keplerfs.files.format;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.keplerfs.FileSnapshot;
import io.keplerfs.base.encryption.DecryptedSnapshot;
import io.keplerfs.files.content.EmbeddedFileSnapshot;
import java.util.Random;

/** Makes content that compresses, and tells how a node has stored a file. */
public final class SmallFiles {
    private SmallFiles() {}

    /** Lines of a log, which shrink to about a quarter. */
    public static byte[] text(long seed, int sizeBytes) {
        Random random = new Random(seed);
        StringBuilder lines = new StringBuilder();
        while (lines.length() < sizeBytes) {
            lines.append("order ").append(random.nextInt(100_000)).append(" has been shipped\n");
        }
        return lines.substring(0, sizeBytes).getBytes(US_ASCII);
    }

    /** @param file from a node in this JVM */
    public static boolean isCompressed(FileSnapshot file) {
        return file instanceof DecryptedSnapshot decrypted
                ? isCompressed(decrypted.stored())
                : isCompressed(((EmbeddedFileSnapshot) file).manifest());
    }

    public static boolean isCompressed(Manifest manifest) {
        return manifest.content() instanceof Manifest.Inline inline && inline.isCompressed();
    }
}
