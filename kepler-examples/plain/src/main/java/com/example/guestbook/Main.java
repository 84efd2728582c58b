package com.example.guestbook;

import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Scanner;

/** Runs one instance. It signs the guestbook with each line of its input, and prints the book. */
public final class Main {
    private Main() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (arguments.length < 2) {
            System.err.println("usage: NAME PORT [HOST:PORT of each instance...]");
            System.exit(2);
        }
        String name = arguments[0];
        // For instances on several machines, also set bindHost.
        KeplerOptions options = KeplerOptions.lan()
                .label(name)
                .dataDirectory(Path.of("data", name))
                .gossipPort(Integer.parseInt(arguments[1]))
                .seeds(List.of(arguments).subList(2, arguments.length))
                .clusterSecret(Files.readString(Path.of("cluster.secret")))
                .transferPort(0) // any free one, which the others learn by gossip
                .build();
        try (KeplerNode node = KeplerNode.start(options)) {
            // Closing tells the other instances that this one leaves. The hook does it on Ctrl-C and SIGTERM.
            Runtime.getRuntime().addShutdownHook(new Thread(node::close));
            while (!node.awaitReady(Duration.ofSeconds(5))) {
                System.out.println("Not ready yet: " + node.health().reason());
            }
            serve(name, new Guestbook(node.cluster().createBucket("guestbook")));
        }
    }

    private static void serve(String name, Guestbook book) throws IOException {
        System.out.println("Type a line to sign the book, or an empty line to read it.");
        for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
            String line = input.nextLine();
            try {
                if (!line.isBlank()) {
                    book.sign(name + ": " + line);
                }
                book.entries().forEach(System.out::println);
            } catch (KeplerException failure) {
                System.out.println(failure.getMessage());
            }
        }
    }
}
