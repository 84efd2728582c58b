package io.keplerfs.examples.web.kubernetes;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** Gives each pod a network namespace with a new address, on one bridge with this machine. Needs root. */
final class PodNetwork implements AutoCloseable {
    private static final String BRIDGE = "kp-bridge";

    /** RFC 2544 reserves it for tests. */
    private static final String SUBNET = "198.18.46.";

    record Namespace(String name, String address) {}

    /** No address is used twice in one JVM, so no client has an old connection to it. */
    private static int lastHost = 1;

    private final List<Namespace> open = new ArrayList<>();

    PodNetwork() {
        tryIp("link delete " + BRIDGE); // A killed run leaves it behind.
        ip("link add " + BRIDGE + " address 02:00:00:00:46:01 up type bridge");
        ip("address add " + SUBNET + "1/24 dev " + BRIDGE);
    }

    Namespace add() {
        lastHost++;
        Namespace added = new Namespace("kp" + lastHost, SUBNET + lastHost);
        String name = added.name();
        remove(added);
        open.add(added);
        ip("netns add " + name);
        ip("link add " + name + " type veth peer name eth0 netns " + name);
        ip("link set " + name + " master " + BRIDGE + " up");
        ip("-n " + name + " address add " + added.address() + "/24 dev eth0");
        ip("-n " + name + " link set eth0 up");
        ip("-n " + name + " link set lo up");
        return added;
    }

    /** Nothing answers at its address afterwards, not even with a refusal. */
    void remove(Namespace namespace) {
        tryIp("link delete " + namespace.name());
        tryIp("netns delete " + namespace.name());
        open.remove(namespace);
    }

    @Override
    public void close() {
        List.copyOf(open).forEach(this::remove);
        tryIp("link delete " + BRIDGE);
    }

    private static void ip(String arguments) {
        String failure = tryIp(arguments);
        if (!failure.isEmpty()) {
            throw new IllegalStateException(failure);
        }
    }

    /** Returns what went wrong. Empty if nothing. */
    private static String tryIp(String arguments) {
        try {
            Process ip = new ProcessBuilder(("ip " + arguments).split(" "))
                    .redirectErrorStream(true)
                    .start();
            String output = new String(ip.getInputStream().readAllBytes());
            return ip.onExit().join().exitValue() == 0 ? "" : "ip " + arguments + ": " + output;
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
