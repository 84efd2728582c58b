package io.keplerfs.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.zip.CRC32;
import java.util.zip.DeflaterOutputStream;

/** Paints a nebula with stars as a PNG. It writes the format itself, because a small runtime lacks java.desktop. */
final class SkyPicture {
    private static final int WIDTH = 1500;
    private static final int HEIGHT = 900;
    private static final int STARS = 900;
    private static final int CLOUDS = 24;
    private static final byte[] SIGNATURE = {(byte) 0x89, 'P', 'N', 'G', '\r', '\n', 0x1a, '\n'};

    /** Eight bits for each of red, green and blue, and the only compression and filtering that PNG has. */
    private static final byte[] PIXEL_FORMAT = {8, 2, 0, 0, 0};

    private final float[][] rows = new float[HEIGHT][3 * WIDTH];
    private final Random random;

    private SkyPicture(long seed) {
        random = new Random(seed);
    }

    static byte[] png(long seed) throws IOException {
        SkyPicture picture = new SkyPicture(seed);
        picture.paint();
        ByteArrayOutputStream png = new ByteArrayOutputStream();
        png.write(SIGNATURE);
        png.write(section(
                "IHDR",
                ByteBuffer.allocate(13)
                        .putInt(WIDTH)
                        .putInt(HEIGHT)
                        .put(PIXEL_FORMAT)
                        .array()));
        png.write(section("IDAT", picture.compressed()));
        png.write(section("IEND", new byte[0]));
        return png.toByteArray();
    }

    private void paint() {
        for (int cloud = 0; cloud < CLOUDS; cloud++) {
            int x = (int) random.nextGaussian(WIDTH / 2.0, WIDTH / 7.0);
            int y = (int) random.nextGaussian(HEIGHT / 2.0, HEIGHT / 8.0);
            float warmth = (float) x / WIDTH;
            glow(x, y, random.nextDouble(60, 230), 50 * warmth, 14, 55 * (1 - warmth));
        }
        for (int star = 0; star < STARS; star++) {
            glow(
                    random.nextInt(WIDTH),
                    random.nextInt(HEIGHT),
                    1 + 4 * Math.pow(random.nextDouble(), 8),
                    240,
                    240,
                    255);
        }
    }

    private void glow(int middleX, int middleY, double radius, float... colour) {
        int reach = (int) (2.5 * radius);
        for (int y = Math.max(0, middleY - reach); y < Math.min(HEIGHT, middleY + reach); y++) {
            for (int x = Math.max(0, middleX - reach); x < Math.min(WIDTH, middleX + reach); x++) {
                int distanceSquared = (x - middleX) * (x - middleX) + (y - middleY) * (y - middleY);
                float light = (float) Math.exp(-distanceSquared / (radius * radius));
                for (int channel = 0; channel < 3; channel++) {
                    rows[y][3 * x + channel] += light * colour[channel];
                }
            }
        }
    }

    private byte[] compressed() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DeflaterOutputStream out = new DeflaterOutputStream(bytes)) {
            byte[] line = new byte[1 + 3 * WIDTH]; // its first byte says that it is not filtered
            for (float[] row : rows) {
                for (int at = 0; at < row.length; at++) {
                    line[1 + at] = (byte) Math.min(255, (int) row[at] + random.nextInt(24));
                }
                out.write(line);
            }
        }
        return bytes.toByteArray();
    }

    /** Length, type, content, and the checksum of the last two. */
    private static byte[] section(String type, byte[] content) {
        ByteBuffer section = ByteBuffer.allocate(content.length + 12);
        section.putInt(content.length).put(type.getBytes(UTF_8)).put(content);
        CRC32 checksum = new CRC32();
        checksum.update(section.array(), 4, content.length + 4);
        return section.putInt((int) checksum.getValue()).array();
    }
}
