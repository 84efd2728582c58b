package io.keplerfs.node.host;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.List;
import javax.net.SocketFactory;
import okhttp3.ConnectionSpec;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;

/** Sends a request in memory. Jars of OkHttp, Okio and Kotlin that do not fit together fail here, and otherwise only in each call. */
final class OkHttpTrial {
    private static final String RESPONSE = "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 2\r\n\r\nok";

    private OkHttpTrial() {}

    /** Returns the body of the response. */
    static String run() throws IOException {
        OkHttpClient client = new OkHttpClient.Builder()
                .connectionSpecs(List.of(ConnectionSpec.CLEARTEXT))
                .proxy(Proxy.NO_PROXY)
                .fastFallback(false)
                .socketFactory(new Sockets())
                .build();
        Request request = new Request.Builder()
                .url("http://127.0.0.1/keplerfs/trial-in-memory?a=b")
                .put(RequestBody.create(new byte[1], MediaType.get("text/plain")))
                .build();
        try (Response response = client.newCall(request).execute()) {
            return response.body().string();
        } finally {
            client.connectionPool().evictAll();
        }
    }

    /** Connects to nothing, and has the response ready. */
    private static final class AnsweringSocket extends Socket {
        private final InputStream response = new ByteArrayInputStream(RESPONSE.getBytes(US_ASCII));

        AnsweringSocket() {
            super(Proxy.NO_PROXY);
        }

        @Override
        public void connect(SocketAddress address, int timeoutMillis) {}

        @Override
        public InputStream getInputStream() {
            return response;
        }

        @Override
        public OutputStream getOutputStream() {
            return OutputStream.nullOutputStream();
        }
    }

    private static final class Sockets extends SocketFactory {
        @Override
        public Socket createSocket() {
            return new AnsweringSocket();
        }

        @Override
        public Socket createSocket(String host, int port) {
            return createSocket();
        }

        @Override
        public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
            return createSocket();
        }

        @Override
        public Socket createSocket(InetAddress host, int port) {
            return createSocket();
        }

        @Override
        public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
            return createSocket();
        }
    }
}
