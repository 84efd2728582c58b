package io.keplerfs.cli.processes;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Runs a headless Chromium, and speaks the DevTools protocol with its only tab. */
final class Chromium extends BrowserProcess {
    Chromium() throws IOException {
        this(newProfile("chromium"));
    }

    private Chromium(Path profile) throws IOException {
        super(command(profile), profile, () -> addressOfTab(profile));
    }

    private static ProcessBuilder command(Path profile) {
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
        return new ProcessBuilder(command);
    }

    private static String addressOfTab(Path profile) throws IOException {
        String port = Files.readAllLines(profile.resolve("DevToolsActivePort")).get(0);
        try (InputStream list =
                URI.create("http://127.0.0.1:" + port + "/json").toURL().openStream()) {
            return Stream.of(GSON.fromJson(new String(list.readAllBytes(), StandardCharsets.UTF_8), JsonObject[].class))
                    .filter(target -> target.get("type").getAsString().equals("page"))
                    .map(target -> target.get("webSocketDebuggerUrl").getAsString())
                    .findFirst()
                    .orElseThrow();
        }
    }
}
