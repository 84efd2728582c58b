package io.keplerfs.examples.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import javax.imageio.ImageIO;

/** Calls one instance as the page does. */
public record AlbumClient(String host, int port, Duration timeout) {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** Makes a square picture of noise, which takes about three bytes for each pixel as a PNG. */
    public static byte[] picture(String format, int side, long seed) throws IOException {
        BufferedImage image = new BufferedImage(side, side, BufferedImage.TYPE_INT_RGB);
        image.setRGB(0, 0, side, side, new Random(seed).ints(side * side).toArray(), 0, side);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        ImageIO.write(image, format, bytes);
        return bytes.toByteArray();
    }

    /** Always claims that the content is a PNG. */
    public HttpResponse<byte[]> upload(String name, byte[] content) throws IOException, InterruptedException {
        return upload(name, content, "same-origin");
    }

    /** @param site where a browser says that the page is from */
    HttpResponse<byte[]> upload(String name, byte[] content, String site) throws IOException, InterruptedException {
        String head = "--next-part\r\nContent-Disposition: form-data; name=\"file\"; filename=\"" + name
                + "\"\r\nContent-Type: image/png\r\n\r\n";
        List<byte[]> body = List.of(head.getBytes(UTF_8), content, "\r\n--next-part--\r\n".getBytes(UTF_8));
        return send(request("/pictures")
                .header("Content-Type", "multipart/form-data; boundary=next-part")
                .header("Sec-Fetch-Site", site)
                .POST(BodyPublishers.ofByteArrays(body)));
    }

    HttpResponse<byte[]> post(String path) throws IOException, InterruptedException {
        return send(request(path).POST(BodyPublishers.noBody()));
    }

    public HttpResponse<byte[]> get(String path) throws IOException, InterruptedException {
        return send(request(path));
    }

    public HttpResponse<byte[]> delete(String path) throws IOException, InterruptedException {
        return send(request(path).DELETE());
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://" + host + ":" + port + path))
                .timeout(timeout);
    }

    private static HttpResponse<byte[]> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
    }
}
