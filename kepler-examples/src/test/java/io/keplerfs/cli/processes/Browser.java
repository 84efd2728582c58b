package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Uses the browser page in Chromium as a person does, with real events of mouse and keyboard. Closing it fails the test after an error on
 * the console, a violation of the Content-Security-Policy, or a request to a host that is no member.
 */
class Browser implements AutoCloseable {
    private static final Path SCREENSHOTS = Path.of("target", "screenshots");
    static final Duration PATIENCE = Duration.ofSeconds(Long.getLong("browser.patience", Daemons.PATIENCE.toSeconds()));
    private static final int MOST_AIMS = 10;
    private static final Map<String, Integer> KEY_CODES = Map.of(
            "Tab",
            9,
            "Enter",
            13,
            "Escape",
            27,
            " ",
            32,
            "End",
            35,
            "Home",
            36,
            "ArrowLeft",
            37,
            "ArrowUp",
            38,
            "ArrowRight",
            39,
            "ArrowDown",
            40);

    final BrowserProcess devTools;
    private final Queue<String> errors = new ConcurrentLinkedQueue<>();
    private final Set<String> calledOrigins = ConcurrentHashMap.newKeySet();
    private final Set<String> allowedOrigins = new HashSet<>();
    private final List<Daemon> members;

    /** @param members read again at the end, so that nodes may join */
    Browser(List<Daemon> members) throws IOException {
        this(members, new Chromium());
        members.forEach(member -> allow(member.url()));
        watch();
        Stream.of("Page", "Runtime", "Log").forEach(domain -> devTools.call(domain + ".enable", Map.of()));
        devTools.call("Network.enable", Map.of("maxTotalBufferSize", 0, "maxPostDataSize", 1));
        devTools.call("Page.addScriptToEvaluateOnNewDocument", Map.of("source", resource("/browser-probe.js")));
        devTools.call("Emulation.setLocaleOverride", Map.of("locale", "en-GB"));
        devTools.call("Emulation.setFocusEmulationEnabled", Map.of("enabled", true));
        viewport(1440, 900).theme("light");
    }

    Browser(List<Daemon> members, BrowserProcess process) {
        this.members = members;
        this.devTools = process;
    }

    void noteError(String error) {
        errors.add(error);
    }

    private void watch() {
        devTools.on("Runtime.exceptionThrown", event -> errors.add(event.toString()));
        devTools.on("Runtime.consoleAPICalled", event -> errors.add(event.toString()));
        devTools.on("Log.entryAdded", event -> {
            JsonObject entry = event.getAsJsonObject("entry");
            // Chromium itself logs each 412 and each call to a dead node. The page cannot prevent that.
            boolean isFailedCall = entry.get("source").getAsString().equals("network")
                    && String.valueOf(entry.get("url")).contains("/v1/");
            // A node that has just started knows no members, so it refuses their pages. The page asks again.
            boolean isRefusedProbe = entry.get("text").getAsString().matches("Access to fetch at '[^']*/v1/session'.*");
            // Chromium fetches the icon of the tab at a time of its own. By then the node may have stopped.
            boolean isLateIcon = String.valueOf(entry.get("url")).contains("/logo.svg")
                    && entry.get("text").getAsString().contains("net::ERR_");
            // The page of a link names no icon.
            boolean isGuessedIcon = String.valueOf(entry.get("url")).contains("/favicon.ico");
            if (entry.get("level").getAsString().equals("error")
                    && !isFailedCall
                    && !isRefusedProbe
                    && !isLateIcon
                    && !isGuessedIcon) {
                errors.add(entry.toString());
            }
        });
        devTools.on("Network.requestWillBeSent", event -> {
            String url = event.getAsJsonObject("request").get("url").getAsString();
            if (url.startsWith("http")) {
                calledOrigins.add(originOf(url));
            }
        });
        devTools.on("Page.javascriptDialogOpening", event -> {
            if (!event.get("type").getAsString().equals("beforeunload")) {
                errors.add(event.toString());
            }
            devTools.send("Page.handleJavaScriptDialog", Map.of("accept", true));
        });
    }

    private static String originOf(String url) {
        return url.replaceFirst("(//[^/]+).*", "$1");
    }

    /** Lets the page call the host of this address. */
    Browser allow(String url) {
        allowedOrigins.add(originOf(url));
        return this;
    }

    Browser open(String url) {
        allow(url).navigate(url);
        return awaitLoaded();
    }

    /** Loads the page as in a new tab, where nobody is signed in. */
    Browser openAnew(String url) {
        navigate("about:blank");
        awaitTrue("location.href === 'about:blank'");
        JsonElement script = devTools.call(
                        "Page.addScriptToEvaluateOnNewDocument", Map.of("source", "sessionStorage.clear()"))
                .get("identifier");
        open(url).devTools.call("Page.removeScriptToEvaluateOnNewDocument", Map.of("identifier", script));
        return this;
    }

    void navigate(String url) {
        devTools.call("Page.navigate", Map.of("url", url));
    }

    void beginReload() {
        devTools.call("Page.reload", Map.of());
    }

    Browser reload() {
        evaluate("window.isOld = true");
        beginReload();
        return awaitTrue("!window.isOld").awaitLoaded();
    }

    /** Waits until the page needs no more files of its node, so that a test may stop it. */
    private Browser awaitLoaded() {
        return awaitElement("main").awaitTrue("[...document.fonts].every(font => font.status === 'loaded')");
    }

    Browser viewport(int width, int height) {
        devTools.call(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
        return this;
    }

    /** Sets the colours of the system: light or dark. */
    Browser theme(String theme) {
        devTools.call(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", theme))));
        return this;
    }

    /** Runs JavaScript, and waits if it returns a promise. Each %s stands for the JSON of an argument. */
    JsonElement evaluate(String script, Object... arguments) {
        String expression = arguments.length == 0
                ? script
                : script.formatted(
                        Stream.of(arguments).map(Chromium.GSON::toJson).toArray());
        return valueOf(expression);
    }

    JsonElement valueOf(String expression) {
        JsonObject answer = devTools.call(
                "Runtime.evaluate", Map.of("expression", expression, "awaitPromise", true, "returnByValue", true));
        if (answer.has("exceptionDetails")) {
            throw new IllegalStateException(answer.get("exceptionDetails").toString());
        }
        return Objects.requireNonNullElse(answer.getAsJsonObject("result").get("value"), JsonNull.INSTANCE);
    }

    /** The text of all elements that match, with one plain space for each run of white space. */
    String text(String selector) {
        return evaluate("probe.text(%s)", selector).getAsString();
    }

    Browser awaitText(String selector, String part) {
        return awaitTrue("probe.text(%s).includes(%s)", selector, part);
    }

    Browser awaitElement(String selector) {
        return awaitTrue("document.querySelector(%s)", selector);
    }

    Browser awaitGone(String selector) {
        return awaitTrue("!document.querySelector(%s)", selector);
    }

    Browser awaitTrue(String script, Object... arguments) {
        awaitValue("Boolean(" + script + ") || null", arguments);
        return this;
    }

    private JsonElement awaitValue(String script, Object... arguments) {
        try {
            return await().atMost(PATIENCE)
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(50))
                    .failFast(() -> !errors.isEmpty())
                    .ignoreException(IllegalStateException.class)
                    .until(() -> evaluate(script, arguments), value -> !value.isJsonNull());
        } catch (RuntimeException failure) {
            screenshot("failure");
            throw new AssertionError(
                    "waited for " + script + " with " + List.of(arguments) + ". Errors: " + errors + ". The page says: "
                            + text("body"),
                    failure);
        }
    }

    /** Clicks the control with this text or label, as soon as nothing covers it. */
    Browser click(String label) {
        return clickFirstOf("probe.controls(%s)", label);
    }

    Browser clickOn(String selector) {
        return clickFirstOf("document.querySelectorAll(%s)", selector);
    }

    /** Aims again if the page has moved under the mouse, as a person does. */
    private Browser clickFirstOf(String elements, String argument) {
        for (int aims = 0; aims < MOST_AIMS; aims++) {
            clickAt(awaitValue("probe.middleOf(" + elements + ")", argument).getAsJsonObject());
            if (!awaitValue("probe.hasMissed()").getAsBoolean()) {
                return this;
            }
        }
        throw new AssertionError(argument + " moves away from each click");
    }

    void clickAt(JsonObject point) {
        for (String type : List.of("mousePressed", "mouseReleased")) {
            devTools.call(
                    "Input.dispatchMouseEvent",
                    Map.of("type", type, "x", point.get("x"), "y", point.get("y"), "button", "left", "clickCount", 1));
        }
    }

    /** Replaces the text of a field. */
    Browser fill(String selector, String text) {
        clickOn(selector).evaluate("document.activeElement.select()");
        type(text);
        return this;
    }

    void type(String text) {
        devTools.call("Input.insertText", Map.of("text", text));
    }

    /** Pastes into a field of its own, and returns what the clipboard has given. */
    String paste() {
        evaluate("probe.offerField()");
        pressPaste();
        return evaluate("probe.takeField()").getAsString();
    }

    void pressPaste() {
        devTools.call("Input.dispatchKeyEvent", Map.of("type", "keyDown", "commands", List.of("paste")));
    }

    /** Presses keys one after the other. Each is a character or a name like ArrowDown. */
    Browser press(String... keys) {
        for (String key : keys) {
            String text = key.equals("Enter") ? "\r" : key.length() == 1 ? key : "";
            for (String type : List.of("keyDown", "keyUp")) {
                devTools.call(
                        "Input.dispatchKeyEvent",
                        Map.of(
                                "type",
                                type,
                                "key",
                                key,
                                "text",
                                text,
                                "windowsVirtualKeyCode",
                                KEY_CODES.getOrDefault(key, 0)));
            }
        }
        return this;
    }

    /** Drags files or folders from outside the browser over the page. */
    Browser drag(Path... files) {
        return dragEvent("dragEnter", files).dragEvent("dragOver", files).awaitElement(".drop");
    }

    Browser drop(Path... files) {
        return awaitElement(".browse")
                .drag(files)
                .dragEvent("dragOver", files)
                .dragEvent("drop", files)
                .awaitGone(".drop");
    }

    private Browser dragEvent(String type, Path... files) {
        List<String> paths = Stream.of(files).map(Path::toString).toList();
        Map<String, ?> dragged = Map.of("items", List.of(), "files", paths, "dragOperationsMask", 1);
        devTools.call("Input.dispatchDragEvent", Map.of("type", type, "x", 300, "y", 300, "data", dragged));
        return this;
    }

    /** Clicks a button that opens the browser's dialog for files, and answers that dialog. */
    Browser chooseFile(String button, Path file) {
        CompletableFuture<JsonObject> opened = new CompletableFuture<>();
        devTools.on("Page.fileChooserOpened", opened::complete);
        devTools.call("Page.setInterceptFileChooserDialog", Map.of("enabled", true));
        click(button);
        JsonElement input =
                opened.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join().get("backendNodeId");
        devTools.call("DOM.setFileInputFiles", Map.of("backendNodeId", input, "files", List.of(file.toString())));
        return this;
    }

    /** Clicks Download, and waits until the directory has these files. */
    void download(Path directory, List<String> names) {
        download(directory, names, () -> click("Download"));
    }

    void download(Path directory, List<String> names, Runnable click) {
        downloadTo(directory);
        click.run();
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(directory.toFile().list()).containsExactlyInAnyOrderElementsOf(names));
    }

    void downloadTo(Path directory) {
        devTools.call("Browser.setDownloadBehavior", Map.of("behavior", "allow", "downloadPath", directory.toString()));
    }

    /** Lets requests fail whose address matches a pattern. The next call replaces the patterns. */
    Browser block(String... patterns) {
        devTools.call("Network.setBlockedURLs", Map.of("urls", patterns));
        return this;
    }

    Browser signIn(String token) {
        return fill("#secret", token).click("Sign in").awaitGone(".sign-in");
    }

    /** Writes target/screenshots/name.png. */
    Path screenshot(String name) {
        evaluate("probe.drawn()");
        String png = capture().get("data").getAsString();
        try {
            return Files.write(
                    Files.createDirectories(SCREENSHOTS).resolve(name + ".png"),
                    Base64.getDecoder().decode(png));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    JsonObject capture() {
        return devTools.call("Page.captureScreenshot", Map.of());
    }

    /** Checks that axe finds nothing against WCAG 2.2 AA, and that nothing scrolls sideways. */
    Browser assertAccessible(String state) {
        if (!evaluate("'axe' in window").getAsBoolean()) {
            evaluate(resource("/axe.min.js"));
        }
        assertThat(evaluate("probe.barriers()").getAsJsonArray())
                .as("barriers in %s", state)
                .isEmpty();
        return this;
    }

    /** Checks the present state in light and dark at four widths, and takes pictures of it on a phone and a laptop. */
    Browser audit(String state) {
        for (int width : List.of(390, 820, 1920, 1440)) {
            viewport(width, 900);
            for (String theme : List.of("dark", "light")) {
                String name = state + "-" + width + "-" + theme;
                theme(theme);
                if (width == 390 || width == 1440) {
                    screenshot(name);
                }
                assertAccessible(name);
            }
        }
        return this;
    }

    /** The figures of the DevTools domain Performance, by name. Times are seconds. */
    Map<String, Double> metrics() {
        devTools.call("Performance.enable", Map.of());
        return devTools.call("Performance.getMetrics", Map.of()).getAsJsonArray("metrics").asList().stream()
                .map(JsonElement::getAsJsonObject)
                .collect(Collectors.toMap(
                        metric -> metric.get("name").getAsString(),
                        metric -> metric.get("value").getAsDouble()));
    }

    static String resource(String name) {
        try (InputStream in = Browser.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), UTF_8);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public void close() {
        devTools.close();
        members.forEach(member -> allow(member.url()));
        assertThat(errors).as("errors on the console").isEmpty();
        assertThat(calledOrigins).as("hosts that the page called").isSubsetOf(allowedOrigins);
    }
}
