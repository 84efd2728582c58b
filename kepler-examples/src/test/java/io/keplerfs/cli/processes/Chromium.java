package io.keplerfs.cli.processes;

import static org.awaitility.Awaitility.await;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.Response;
import okhttp3.WebSocket;
import okhttp3.WebSocketListener;

/** Runs a headless Chromium, and speaks the DevTools protocol with its only tab. */
final class Chromium extends WebSocketListener implements AutoCloseable {
    static final Gson GSON = new Gson();

    private final OkHttpClient client =
            new OkHttpClient.Builder().readTimeout(Daemons.PATIENCE).build();
    private final Map<Integer, CompletableFuture<JsonObject>> unanswered = new ConcurrentHashMap<>();
    private final Map<String, List<Consumer<JsonObject>>> listeners = new ConcurrentHashMap<>();
    private final AtomicInteger lastId = new AtomicInteger();
    private final Process process;
    private final WebSocket socket;

    Chromium() throws IOException {
        // Not in the temporary directory of the test, because helpers of the browser write for a moment after its end.
        Path profile = Files.createTempDirectory(Path.of("target"), "chromium").toAbsolutePath();
        process = launch(profile);
        try {
            String tab = await("Chromium listens")
                    .atMost(Daemons.PATIENCE)
                    .failFast(() -> !process.isAlive())
                    .ignoreExceptions()
                    .until(() -> addressOfTab(profile), Objects::nonNull);
            socket = client.newWebSocket(new Request.Builder().url(tab).build(), this);
        } catch (RuntimeException failure) {
            kill();
            throw failure;
        }
    }

    private static Process launch(Path profile) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                ToolCheck.program("chromium"),
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--no-proxy-server",
                "--hide-scrollbars",
                "--font-render-hinting=none",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-dev-shm-usage",
                "--disable-sync",
                // These hidden pages of the address bar would take two thirds of the start.
                "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup",
                "--host-resolver-rules=MAP *.example 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                "--remote-debugging-port=0",
                "--user-data-dir=" + profile,
                "about:blank"));
        if (System.getProperty("user.name").equals("root")) {
            command.add("--no-sandbox");
        }
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(profile.resolve("output.log").toFile())
                .start();
    }

    private String addressOfTab(Path profile) throws IOException {
        String port = Files.readAllLines(profile.resolve("DevToolsActivePort")).get(0);
        Request list =
                new Request.Builder().url("http://127.0.0.1:" + port + "/json").build();
        try (Response response = client.newCall(list).execute()) {
            return Stream.of(GSON.fromJson(response.body().string(), JsonObject[].class))
                    .filter(target -> target.get("type").getAsString().equals("page"))
                    .map(target -> target.get("webSocketDebuggerUrl").getAsString())
                    .findFirst()
                    .orElseThrow();
        }
    }

    /** Sends a command, and returns its result. */
    JsonObject call(String method, Map<String, ?> parameters) {
        JsonObject answer = send(method, parameters)
                .orTimeout(Daemons.PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .join();
        if (answer.has("error")) {
            throw new IllegalStateException(method + " failed: " + answer.get("error"));
        }
        return answer.getAsJsonObject("result");
    }

    /** Sends a command without waiting. */
    CompletableFuture<JsonObject> send(String method, Map<String, ?> parameters) {
        int id = lastId.incrementAndGet();
        CompletableFuture<JsonObject> answer = new CompletableFuture<>();
        unanswered.put(id, answer);
        if (!socket.send(GSON.toJson(Map.of("id", id, "method", method, "params", parameters)))) {
            answer.completeExceptionally(new IOException("the connection to Chromium is closed"));
        }
        return answer;
    }

    /** The listener runs on the thread that reads answers, so it may {@link #send} but not {@link #call}. */
    void on(String event, Consumer<JsonObject> listener) {
        listeners.computeIfAbsent(event, name -> new CopyOnWriteArrayList<>()).add(listener);
    }

    @Override
    public void onMessage(WebSocket from, String text) {
        JsonObject message = GSON.fromJson(text, JsonObject.class);
        if (message.has("id")) {
            unanswered.remove(message.get("id").getAsInt()).complete(message);
        } else {
            listeners
                    .getOrDefault(message.get("method").getAsString(), List.of())
                    .forEach(listener -> listener.accept(message.getAsJsonObject("params")));
        }
    }

    @Override
    public void onFailure(WebSocket from, Throwable failure, Response response) {
        unanswered.values().forEach(answer -> answer.completeExceptionally(failure));
    }

    @Override
    public void close() {
        socket.cancel();
        client.dispatcher().executorService().shutdown();
        kill();
    }

    private void kill() {
        List<ProcessHandle> helpers = process.descendants().toList();
        process.destroyForcibly().onExit().join();
        helpers.forEach(ProcessHandle::destroyForcibly);
    }
}
