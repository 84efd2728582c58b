package io.keplerfs.examples.web.kubernetes;

import io.keplerfs.examples.web.AlbumClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.UUID;

/** Stores and fetches pictures through one pod, in the way that its program offers. */
interface Site {
    Duration TIMEOUT = Duration.ofSeconds(30);

    HttpResponse<byte[]> upload(InetSocketAddress pod, byte[] picture) throws IOException, InterruptedException;

    /** The path of the picture that a successful upload has stored. */
    String path(HttpResponse<byte[]> uploaded);

    HttpResponse<byte[]> get(InetSocketAddress pod, String path) throws IOException, InterruptedException;

    record Album() implements Site {
        @Override
        public HttpResponse<byte[]> upload(InetSocketAddress pod, byte[] picture)
                throws IOException, InterruptedException {
            return client(pod).upload("noise.png", picture);
        }

        @Override
        public String path(HttpResponse<byte[]> uploaded) {
            return uploaded.headers().firstValue("Location").orElseThrow();
        }

        @Override
        public HttpResponse<byte[]> get(InetSocketAddress pod, String path) throws IOException, InterruptedException {
            return client(pod).get(path);
        }

        private static AlbumClient client(InetSocketAddress pod) {
            return new AlbumClient(pod.getHostString(), pod.getPort(), TIMEOUT);
        }
    }

    /** The HTTP gateway of a daemon. */
    record Gateway(String scheme, String bucket, String accessKey) implements Site {
        @Override
        public HttpResponse<byte[]> upload(InetSocketAddress pod, byte[] picture)
                throws IOException, InterruptedException {
            String path = "/v1/files/" + bucket + "/" + UUID.randomUUID();
            return send(request(pod, path).PUT(HttpRequest.BodyPublishers.ofByteArray(picture)));
        }

        @Override
        public String path(HttpResponse<byte[]> uploaded) {
            return uploaded.uri().getPath();
        }

        @Override
        public HttpResponse<byte[]> get(InetSocketAddress pod, String path) throws IOException, InterruptedException {
            return send(request(pod, path));
        }

        private HttpRequest.Builder request(InetSocketAddress pod, String path) {
            return HttpRequest.newBuilder(URI.create(scheme + "://" + pod.getHostString() + ":" + pod.getPort() + path))
                    .header("Authorization", "Bearer " + accessKey)
                    .timeout(TIMEOUT);
        }

        private static HttpResponse<byte[]> send(HttpRequest.Builder request) throws IOException, InterruptedException {
            return PodHttp.CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
        }
    }
}
