package io.keplerfs.gateway.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keplerfs.Credentials;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Listens to the event stream of a gateway, and reads only when the test asks for an event. */
public final class EventReader implements AutoCloseable {
    public final String head;
    private final GatewayFixture.Raw connection;
    private final BufferedReader lines;

    public EventReader(int port, Credentials key) throws IOException {
        connection = new GatewayFixture.Raw(new Socket("127.0.0.1", port));
        head = connection
                .say("GET /v1/cluster/events HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + key.bearerToken()
                        + "\r\n\r\n")
                .head();
        lines = new BufferedReader(new InputStreamReader(connection.socket().getInputStream(), UTF_8));
    }

    /** Skips events until one has this name and all these texts. */
    public JsonObject next(String name, String... texts) throws IOException {
        for (String line = lines.readLine(); line != null && !Thread.interrupted(); line = lines.readLine()) {
            if (line.equals("event: " + name)) {
                String data = lines.readLine().substring("data: ".length());
                if (Stream.of(texts).allMatch(data::contains)) {
                    return JsonParser.parseString(data).getAsJsonObject();
                }
            }
        }
        throw new AssertionError("no event " + name + " with " + List.of(texts));
    }

    /** Reads until the node ends the stream. */
    public String rest() {
        return lines.lines().takeWhile(line -> !Thread.interrupted()).collect(Collectors.joining("\n"));
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
