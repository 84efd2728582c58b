package io.keplerfs.cli.processes;

import static org.awaitility.Awaitility.await;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.Response;
import okhttp3.WebSocket;
import okhttp3.WebSocketListener;

/** Runs a headless browser, and exchanges commands and events with it. DevTools and WebDriver BiDi frame them alike. */
abstract class BrowserProcess extends WebSocketListener implements AutoCloseable {
    static final Gson GSON = new Gson();
    static final String LOG = "output.log";

    private final OkHttpClient client =
            new OkHttpClient.Builder().readTimeout(Daemons.PATIENCE).build();
    private final Map<Integer, CompletableFuture<JsonObject>> unanswered = new ConcurrentHashMap<>();
    private final Map<String, List<Consumer<JsonObject>>> listeners = new ConcurrentHashMap<>();
    private final AtomicInteger lastId = new AtomicInteger();
    private final Process process;
    private final WebSocket socket;

    /** @param address returns the address of the WebSocket, or fails while the browser starts */
    BrowserProcess(ProcessBuilder command, Path profile, Callable<String> address) throws IOException {
        process = command.redirectErrorStream(true)
                .redirectOutput(profile.resolve(LOG).toFile())
                .start();
        try {
            String url = await("the browser listens")
                    .atMost(Daemons.PATIENCE)
                    .failFast(() -> !process.isAlive())
                    .ignoreExceptions()
                    .until(address, Objects::nonNull);
            socket = client.newWebSocket(new Request.Builder().url(url).build(), this);
        } catch (RuntimeException failure) {
            kill();
            throw failure;
        }
    }

    /** Not in the temporary directory of the test, because child processes of the browser write for a moment after its end. */
    static Path newProfile(String name) throws IOException {
        return Files.createTempDirectory(Path.of("target"), name).toAbsolutePath();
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
            answer.completeExceptionally(new IOException("the connection to the browser is closed"));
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
