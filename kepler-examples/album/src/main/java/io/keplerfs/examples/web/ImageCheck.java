package io.keplerfs.examples.web;

import java.io.IOException;
import java.io.InputStream;
import java.util.Iterator;
import java.util.Locale;
import java.util.Set;
import javax.imageio.ImageIO;
import javax.imageio.ImageReader;
import javax.imageio.stream.ImageInputStream;
import javax.imageio.stream.MemoryCacheImageInputStream;
import org.springframework.core.io.InputStreamSource;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;

/**
 * Reads the header of an upload to find out if it is a picture. Its name and its declared type prove nothing. It decodes no pixel,
 * because a JPEG of a few hundred bytes can take minutes and a gigabyte.
 */
final class ImageCheck {
    /** What both the JDK and browsers can read. */
    private static final Set<String> FORMATS = Set.of("jpeg", "png", "gif");

    /** A small file can claim a size that fills the memory of a browser. */
    private static final long MAX_PIXELS = 120_000_000;

    private ImageCheck() {}

    /** Returns a type such as {@code image/png}, or ends the request with status 415 or 400. */
    static String mediaType(InputStreamSource upload) throws IOException {
        try (InputStream content = upload.getInputStream();
                ImageInputStream image = new MemoryCacheImageInputStream(content)) {
            for (Iterator<ImageReader> readers = ImageIO.getImageReaders(image); readers.hasNext(); ) {
                ImageReader reader = readers.next();
                String format = reader.getFormatName().toLowerCase(Locale.ROOT);
                if (FORMATS.contains(format)) {
                    checkSize(reader, image);
                    return "image/" + format;
                }
            }
        }
        throw new ResponseStatusException(HttpStatus.UNSUPPORTED_MEDIA_TYPE, "This is no JPEG, PNG or GIF picture.");
    }

    private static void checkSize(ImageReader reader, ImageInputStream image) {
        try {
            reader.setInput(image, true, true);
            if ((long) reader.getWidth(0) * reader.getHeight(0) > MAX_PIXELS) {
                throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "This picture has too many pixels.");
            }
        } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException damaged) {
            throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "This picture is damaged.", damaged);
        } finally {
            reader.dispose();
        }
    }
}
