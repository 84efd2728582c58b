package io.keplerfs.examples.web.kubernetes;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Runs one probe of a container, with the defaults of Kubernetes. A probe that the manifest lacks passes. */
final class Probe {
    private final Manifest probe;
    private final Manifest container;
    private final String address;
    private long dueNanos = System.nanoTime();
    private int failures;
    private volatile boolean passes;

    Probe(Manifest container, String kind, String address) {
        this.probe = container.at(kind);
        this.container = container;
        this.address = address;
    }

    /** Returns the number of a port that is given by its name or its number. */
    static int port(Manifest container, Manifest port) {
        Manifest named = container.at("ports").item("name", port.text());
        return (named.exists() ? named.at("containerPort") : port).number(0);
    }

    void runIfDue() throws InterruptedException {
        if (System.nanoTime() - dueNanos >= 0) {
            dueNanos = System.nanoTime()
                    + TimeUnit.SECONDS.toNanos(probe.at("periodSeconds").number(10));
            failures = !probe.exists() || succeeds() ? 0 : failures + 1;
            passes = failures == 0 || (passes && !hasFailed());
        }
    }

    private boolean succeeds() throws InterruptedException {
        Duration timeout = Duration.ofSeconds(probe.at("timeoutSeconds").number(1));
        Manifest get = probe.at("httpGet");
        String scheme = get.at("scheme").is("HTTPS") ? "https" : "http";
        URI uri = URI.create(scheme + "://" + address + ":" + port(container, get.at("port"))
                + get.at("path").text());
        HttpRequest request = HttpRequest.newBuilder(uri).timeout(timeout).build();
        try {
            return PodHttp.CLIENT.send(request, BodyHandlers.discarding()).statusCode() < 400;
        } catch (IOException silent) {
            return false;
        }
    }

    boolean passes() {
        return passes;
    }

    boolean hasFailed() {
        return failures >= probe.at("failureThreshold").number(3);
    }
}
