package io.keplerfs.examples.web;

import static io.keplerfs.examples.web.AlbumClient.picture;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import javax.imageio.IIOImage;
import javax.imageio.ImageIO;
import javax.imageio.ImageWriteParam;
import javax.imageio.ImageWriter;
import javax.imageio.stream.ImageOutputStream;
import javax.imageio.stream.MemoryCacheImageOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;

/** Tests one instance with a real node of its own. */
@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {
            "kepler.label=album-test",
            "kepler.data-directory=target/test-data/${random.uuid}",
            "kepler.gossip-port=0",
            "kepler.transfer-port=0"
        })
class AlbumTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final AlbumClient album;

    AlbumTest(@Value("${local.server.port}") int port) {
        album = new AlbumClient("127.0.0.1", port, PATIENCE);
    }

    @BeforeEach
    void awaitReady() {
        await().atMost(PATIENCE)
                .until(() -> album.get("/actuator/health/readiness").statusCode() == 200);
    }

    private static String text(HttpResponse<byte[]> response) {
        return new String(response.body(), UTF_8);
    }

    @ParameterizedTest
    @ValueSource(strings = {"png", "jpeg", "gif"})
    void aPictureIsListedAndServedWithItsTrueTypeUntilItIsDeleted(String format) throws Exception {
        byte[] content = picture(format, 200, 1);
        String name = "Köln." + format;

        String path =
                album.upload(name, content).headers().firstValue("Location").orElseThrow();
        HttpResponse<byte[]> served = album.get(path);
        assertThat(served.body()).isEqualTo(content);
        assertThat(served.headers().firstValue("Content-Type")).contains("image/" + format);
        assertThat(text(album.get("/pictures"))).contains(name);

        assertThat(album.delete(path).statusCode()).isEqualTo(204);
        assertThat(album.get(path).statusCode()).isEqualTo(404);
        assertThat(text(album.get("/pictures"))).doesNotContain(name);
    }

    @ParameterizedTest
    @ValueSource(strings = {"png", "jpeg", "gif"})
    void aThumbnailIsMadeOnceAndGoesWithItsPicture(String format) throws Exception {
        String path = add(picture(format, 1000, 1));

        HttpResponse<byte[]> thumbnail = album.get(path + "/thumbnail");
        assertThat(ImageIO.read(new ByteArrayInputStream(thumbnail.body())).getWidth())
                .isEqualTo(480);
        assertThat(thumbnail.headers().firstValue("Content-Type")).contains("image/" + format);
        assertThat(thumbnail.headers().firstValue("Cache-Control")).contains("private, max-age=3600");
        assertThat(album.get(path + "/thumbnail").headers().firstValue("ETag"))
                .isEqualTo(thumbnail.headers().firstValue("ETag"));

        album.delete(path);
        assertThat(album.get(path + "/thumbnail").statusCode()).isEqualTo(404);
    }

    @Test
    void theThumbnailOfAPhotoThatWasTakenUprightIsUpright() throws Exception {
        ByteArrayOutputStream wide = new ByteArrayOutputStream();
        ImageIO.write(new BufferedImage(960, 480, BufferedImage.TYPE_INT_RGB), "jpeg", wide);
        byte[] turnRight = HexFormat.of()
                .parseHex("ffe10022" + "457869660000" + "4d4d002a00000008" + "0001" + "011200030000000100060000"
                        + "00000000");
        int afterJfif = 20;
        ByteArrayOutputStream photo = new ByteArrayOutputStream();
        photo.write(wide.toByteArray(), 0, afterJfif);
        photo.write(turnRight);
        photo.write(wide.toByteArray(), afterJfif, wide.size() - afterJfif);

        BufferedImage thumbnail = ImageIO.read(new ByteArrayInputStream(
                album.get(add(photo.toByteArray()) + "/thumbnail").body()));

        assertThat(List.of(thumbnail.getWidth(), thumbnail.getHeight())).containsExactly(240, 480);
    }

    @Test
    void aDamagedOrProgressivePictureIsItsOwnThumbnail() throws Exception {
        ImageWriter writer = ImageIO.getImageWritersByFormatName("jpeg").next();
        ImageWriteParam inScans = writer.getDefaultWriteParam();
        inScans.setProgressiveMode(ImageWriteParam.MODE_DEFAULT);
        ByteArrayOutputStream progressive = new ByteArrayOutputStream();
        try (ImageOutputStream out = new MemoryCacheImageOutputStream(progressive)) {
            writer.setOutput(out);
            writer.write(
                    null, new IIOImage(new BufferedImage(600, 600, BufferedImage.TYPE_INT_RGB), null, null), inScans);
        }

        for (byte[] content : List.of(progressive.toByteArray(), Arrays.copyOf(picture("png", 600, 1), 5000))) {
            assertThat(album.get(add(content) + "/thumbnail").body()).isEqualTo(content);
        }
    }

    private String add(byte[] content) throws Exception {
        return album.upload("photo", content).headers().firstValue("Location").orElseThrow();
    }

    @Test
    void withoutAGatewayThePageGetsNoLinkAndMayCallOnlyTheAlbum() throws Exception {
        assertThat(album.post("/uploads").statusCode()).isEqualTo(204);
        assertThat(album.get("/")
                        .headers()
                        .firstValue("Content-Security-Policy")
                        .orElseThrow())
                .endsWith("connect-src 'self'");
    }

    @Test
    void theNewestPictureComesFirst() throws Exception {
        album.upload("older", picture("png", 1, 1));
        album.upload("newer", picture("png", 1, 2));

        assertThat(text(album.get("/pictures"))).containsSubsequence("newer", "older");
    }

    @Test
    void onlyRealPicturesAreAccepted() throws Exception {
        byte[] png = picture("png", 200, 1);
        byte[] huge = png.clone();
        ByteBuffer.wrap(huge).putInt(16, 20_000).putInt(20, 20_000);

        assertThat(text(album.upload("refused.png", "<svg onload='alert(1)'/>".getBytes(UTF_8))))
                .contains("no JPEG");
        assertThat(text(album.upload("refused.png", new byte[0]))).contains("no JPEG");
        assertThat(text(album.upload("refused.png", Arrays.copyOf(png, 20)))).contains("damaged");
        assertThat(text(album.upload("refused.png", huge))).contains("too many pixels");
        assertThat(text(album.get("/pictures"))).doesNotContain("refused");
    }

    @Test
    void thePageOfAnotherSiteCannotUpload() throws Exception {
        byte[] png = picture("png", 1, 1);

        assertThat(album.upload("foreign", png, "cross-site").statusCode()).isEqualTo(403);
        assertThat(album.upload("foreign", png, "same-site").statusCode()).isEqualTo(403);
    }

    @Test
    void thePageLearnsWhoAnsweredAndHowTheClusterIs() throws Exception {
        assertThat(album.get("/").headers().firstValue("Album-Instance")).contains("album-test");
        assertThat(text(album.get("/cluster"))).contains("\"ready\":true", "album-test", "1 of 3 nodes own data");
    }
}
