package io.keplerfs.cli.processes;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** A {@link Browser} that runs Firefox, through WebDriver BiDi. It has what the main jobs need: no drops, blocks or audits. */
final class Firefox extends Browser {
    private static final Pattern ADDRESS = Pattern.compile("ws://127\\.0\\.0\\.1:\\d+");
    private static final String CONTROL = "\uE009";
    private static final Map<String, String> KEYS = Map.of("Enter", "\uE007", "Escape", "\uE00C");

    private final String tab;

    /** @param downloads the directory of all downloads */
    Firefox(Path downloads) throws IOException {
        super(List.of(), launch(BrowserProcess.newProfile("firefox"), downloads));
        devTools.call(
                "session.new", Map.of("capabilities", Map.of("alwaysMatch", Map.of("acceptInsecureCerts", true))));
        tab = devTools.call("browsingContext.create", Map.of("type", "tab"))
                .get("context")
                .getAsString();
        devTools.on("log.entryAdded", entry -> noteError(entry.toString()));
        devTools.call("session.subscribe", Map.of("events", List.of("log.entryAdded"), "contexts", List.of(tab)));
        devTools.call(
                "script.addPreloadScript",
                Map.of("functionDeclaration", "() => {" + resource("/browser-probe.js") + "}"));
        inTab("browsingContext.setViewport", Map.of("viewport", Map.of("width", 1440, "height", 900)));
    }

    private static BrowserProcess launch(Path profile, Path downloads) throws IOException {
        String directory =
                BrowserProcess.GSON.toJson(Files.createDirectories(downloads).toString());
        Files.writeString(
                profile.resolve("user.js"),
                resource("/firefox.prefs") + "user_pref(\"browser.download.dir\", " + directory + ");\n");
        ProcessBuilder command = new ProcessBuilder(
                ToolCheck.program("firefox-esr"),
                "--headless",
                "--no-remote",
                "--remote-debugging-port=0",
                "--profile",
                profile.toString());
        command.environment()
                .putAll(Map.of(
                        "HOME", profile.toString(),
                        "MOZ_CRASHREPORTER_DISABLE", "1",
                        "MOZ_DISABLE_NONLOCAL_CONNECTIONS", "1"));
        return new BrowserProcess(command, profile, () -> addressIn(profile)) {};
    }

    private static String addressIn(Path profile) throws IOException {
        String log = Files.readString(profile.resolve(BrowserProcess.LOG));
        return ADDRESS.matcher(log).results().findFirst().orElseThrow().group() + "/session";
    }

    private JsonObject inTab(String method, Map<String, ?> parameters) {
        Map<String, Object> all = new HashMap<>(parameters);
        all.put("context", tab);
        return devTools.call(method, all);
    }

    private JsonObject remoteValue(String expression) {
        JsonObject answer = devTools.call(
                "script.evaluate",
                Map.of("expression", expression, "target", Map.of("context", tab), "awaitPromise", true));
        if (answer.has("exceptionDetails")) {
            throw new IllegalStateException(answer.get("exceptionDetails").toString());
        }
        return answer.getAsJsonObject("result");
    }

    @Override
    JsonElement valueOf(String expression) {
        String asJson = "Promise.resolve(" + expression + ").then(value => JSON.stringify(value) ?? 'null')";
        return JsonParser.parseString(remoteValue(asJson).get("value").getAsString());
    }

    @Override
    void navigate(String url) {
        inTab("browsingContext.navigate", Map.of("url", url));
    }

    @Override
    void beginReload() {
        inTab("browsingContext.reload", Map.of());
    }

    private void perform(String device, List<?> actions) {
        inTab(
                "input.performActions",
                Map.of("actions", List.of(Map.of("type", device, "id", device, "actions", actions))));
    }

    @Override
    void clickAt(JsonObject point) {
        perform(
                "pointer",
                List.of(
                        Map.of(
                                "type",
                                "pointerMove",
                                "x",
                                point.get("x").getAsInt(),
                                "y",
                                point.get("y").getAsInt()),
                        Map.of("type", "pointerDown", "button", 0),
                        Map.of("type", "pointerUp", "button", 0)));
    }

    private static Map<String, String> key(String type, String name) {
        return Map.of("type", type, "value", KEYS.getOrDefault(name, name));
    }

    @Override
    Browser press(String... keys) {
        List<Object> actions = new ArrayList<>();
        for (String name : keys) {
            actions.addAll(List.of(key("keyDown", name), key("keyUp", name)));
        }
        perform("key", actions);
        return this;
    }

    @Override
    void type(String text) {
        press(text.split(""));
    }

    @Override
    void pressPaste() {
        perform("key", List.of(key("keyDown", CONTROL), key("keyDown", "v"), key("keyUp", "v"), key("keyUp", CONTROL)));
    }

    /** Firefox would cancel its dialog for files, so that stays closed. */
    @Override
    Browser chooseFile(String button, Path file) {
        evaluate("HTMLInputElement.prototype.click = () => {}");
        click(button).awaitElement("[type=file]");
        JsonElement input = remoteValue("document.querySelector('[type=file]')").get("sharedId");
        inTab("input.setFiles", Map.of("element", Map.of("sharedId", input), "files", List.of(file.toString())));
        return this;
    }

    @Override
    void downloadTo(Path directory) {
        // The profile names the directory.
    }

    @Override
    JsonObject capture() {
        return inTab("browsingContext.captureScreenshot", Map.of());
    }
}
