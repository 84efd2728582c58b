import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.TimeUnit;
import okhttp3.ConnectionPool;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;

/** Unsigned requests on pooled connections. The URL of a file is {@code base} followed by its key. */
record HttpStorage(OkHttpClient client, String base) implements Storage {
    static Storage connect(String base) {
        return new HttpStorage(
                new OkHttpClient.Builder()
                        .connectionPool(new ConnectionPool(CONNECTIONS, 1, TimeUnit.MINUTES))
                        .readTimeout(1, TimeUnit.MINUTES)
                        .writeTimeout(1, TimeUnit.MINUTES)
                        .build(),
                base);
    }

    @Override
    public void put(String key, byte[] content) throws IOException {
        try (InputStream answer = send(key, new Request.Builder().put(RequestBody.create(content)))) {
            answer.readAllBytes();
        }
    }

    @Override
    public InputStream open(String key) throws IOException {
        return send(key, new Request.Builder());
    }

    private InputStream send(String key, Request.Builder request) throws IOException {
        Response response = client.newCall(request.url(base + key).build()).execute();
        if (!response.isSuccessful()) {
            throw new IOException(response + ": " + response.body().string());
        }
        return response.body().byteStream();
    }

    @Override
    public void close() {
        client.connectionPool().evictAll();
    }
}
