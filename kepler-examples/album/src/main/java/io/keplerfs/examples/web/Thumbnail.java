package io.keplerfs.examples.web;

import java.awt.image.BufferedImage;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Iterator;
import javax.imageio.IIOException;
import javax.imageio.ImageIO;
import javax.imageio.ImageReadParam;
import javax.imageio.ImageReader;
import javax.imageio.metadata.IIOMetadataNode;
import javax.imageio.stream.ImageInputStream;
import javax.imageio.stream.MemoryCacheImageInputStream;
import net.coobird.thumbnailator.Thumbnails;
import net.coobird.thumbnailator.util.exif.ExifFilterUtils;
import net.coobird.thumbnailator.util.exif.ExifUtils;
import net.coobird.thumbnailator.util.exif.Orientation;

/** Makes the small picture of a tile, in the format of its original. Anybody can upload, so it never holds all pixels of that. */
final class Thumbnail {
    /** Change it whenever the thumbnails change. */
    static final String NAME = "tile-480";

    private static final int SIDE = 480;

    /** A reader holds whole rows. */
    private static final int MAX_SIDE = 16_384;

    private Thumbnail() {}

    /** @throws IIOException if the picture is damaged, or would take too much time or memory */
    static void write(InputStream original, OutputStream thumbnail) throws IOException {
        try (ImageInputStream image = new MemoryCacheImageInputStream(original)) {
            Iterator<ImageReader> readers = ImageIO.getImageReaders(image);
            if (!readers.hasNext()) {
                throw new IIOException("This is no picture.");
            }
            ImageReader reader = readers.next();
            try {
                reader.setInput(image, false, !isJpeg(reader)); // The metadata of a PNG may be compressed.
                shrink(reader, thumbnail);
            } catch (IllegalArgumentException | IndexOutOfBoundsException damaged) {
                throw new IIOException("This picture is damaged.", damaged);
            } finally {
                reader.dispose();
            }
        }
    }

    private static void shrink(ImageReader reader, OutputStream thumbnail) throws IOException {
        int side = Math.max(reader.getWidth(0), reader.getHeight(0));
        if (side > MAX_SIDE || (isJpeg(reader) && countScans(reader) > 1)) {
            throw new IIOException("This picture would take too much memory.");
        }
        ImageReadParam fewPixels = reader.getDefaultReadParam();
        int step = Math.max(1, side / (2 * SIDE));
        fewPixels.setSourceSubsampling(step, step, 0, 0);
        int limit = Math.min(side, SIDE);
        Thumbnails.Builder<BufferedImage> small =
                Thumbnails.of(reader.read(0, fewPixels)).size(limit, limit);

        // A phone stores its pictures as the sensor has seen them, with a note on how to turn them.
        Orientation orientation = isJpeg(reader) ? ExifUtils.getExifOrientation(reader, 0) : null;
        if (orientation != null && orientation != Orientation.TOP_LEFT) {
            small.addFilter(ExifFilterUtils.getFilterForOrientation(orientation));
        }
        small.outputFormat(reader.getFormatName()).toOutputStream(thumbnail);
    }

    private static boolean isJpeg(ImageReader reader) throws IOException {
        return reader.getFormatName().equalsIgnoreCase("jpeg");
    }

    /** With several scans, as in a progressive JPEG, the reader holds the whole picture and decodes it once for each. */
    private static int countScans(ImageReader reader) throws IOException {
        IIOMetadataNode markers =
                (IIOMetadataNode) reader.getImageMetadata(0).getAsTree("javax_imageio_jpeg_image_1.0");
        return markers.getElementsByTagName("sos").getLength();
    }
}
