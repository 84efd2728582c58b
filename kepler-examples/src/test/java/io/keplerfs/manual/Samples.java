package io.keplerfs.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.keplerfs.BucketSettings;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.junit.S3Access;
import io.keplerfs.manual.Manual.Block;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** Compiles and runs Java samples. A sample is a whole file, a class, methods, or statements. */
final class Samples {
    private static final Pattern TYPE = Pattern.compile("(?m)^(?:public |final )*(?:class|record|interface) (\\w+)");
    private static final Pattern METHOD = Pattern.compile("\\s*(@|static |public |private |void |boolean \\w+\\()");
    private static final Pattern VARIABLE = Pattern.compile("(?m)^[\\w.]+(?:<.*>|\\[])? (\\w+) = ");
    private static final Pattern URL_LITERAL = Pattern.compile("\"https?://[^\"]*\"");

    /** Samples mostly wait for the timers of their nodes. */
    private static final int THREADS = 6;

    private static final int TIMEOUT_MINUTES = 3;

    private static final String IMPORTS = """
            import static java.nio.charset.StandardCharsets.UTF_8;
            import static org.junit.jupiter.api.Assertions.*;
            import io.keplerfs.*; import io.keplerfs.BucketSettings.Versioning; import io.keplerfs.admin.*;
            import io.keplerfs.folder.*; import io.keplerfs.jdbc.*; import io.keplerfs.junit.*; import io.keplerfs.lock.*;
            import io.keplerfs.micrometer.*; import io.keplerfs.nio.*; import io.keplerfs.profile.*; import io.keplerfs.spring.*;
            import io.keplerfs.values.*; import java.io.*; import java.net.URI; import java.nio.channels.*; import java.nio.file.*;
            import java.nio.file.FileSystem; import java.sql.Connection; import java.time.*; import java.util.*;
            import java.util.concurrent.*; import java.util.function.*; import java.util.regex.*; import java.util.stream.*;
            import java.security.*; import java.nio.charset.StandardCharsets; import javax.crypto.*; import javax.crypto.spec.*;
            import javax.sql.DataSource; import org.junit.jupiter.api.Test; import org.junit.jupiter.api.BeforeAll;
            import org.springframework.boot.test.context.SpringBootTest; import org.springframework.context.annotation.*;
            import org.springframework.core.io.Resource; import org.springframework.http.ResponseEntity;
            import org.springframework.http.RequestEntity; import org.springframework.jdbc.core.simple.JdbcClient;
            import org.springframework.jdbc.datasource.*; import org.springframework.mock.web.MockMultipartFile;
            import org.springframework.test.annotation.DirtiesContext; import org.springframework.test.context.*;
            import org.springframework.transaction.annotation.*; import org.springframework.web.bind.annotation.*;
            import org.springframework.web.multipart.MultipartFile; import io.minio.MinioClient;
            import jakarta.persistence.ElementCollection; import jakarta.persistence.Entity; import jakarta.persistence.EntityManager;
            import jakarta.persistence.GeneratedValue; import jakarta.persistence.Id; import org.springframework.core.io.ByteArrayResource;
            import software.amazon.awssdk.auth.credentials.AwsBasicCredentials; import software.amazon.awssdk.core.sync.RequestBody;
            import software.amazon.awssdk.regions.Region; import software.amazon.awssdk.services.s3.S3Client;
            """.replace('\n', ' ');

    /** Quarkus is no dependency of this build. So its samples run as plain classes, with these stand-ins for its types. */
    private static final String QUARKUS = """
            io.quarkus.runtime @interface Startup {}
            jakarta.enterprise.context @interface ApplicationScoped {}
            jakarta.enterprise.inject @interface Produces {}
            jakarta.enterprise.inject @interface Disposes {}
            jakarta.inject @interface Inject {}
            jakarta.ws.rs @interface Path { String value(); }
            jakarta.ws.rs @interface PathParam { String value(); }
            jakarta.ws.rs @interface Produces { String value(); }
            jakarta.ws.rs @interface GET {}
            jakarta.ws.rs @interface PUT {}
            jakarta.ws.rs class NotFoundException extends RuntimeException { public NotFoundException(Throwable cause) {} }
            org.eclipse.microprofile.config.inject @interface ConfigProperty { String name(); String defaultValue(); }
            org.eclipse.microprofile.health @interface Readiness {}
            org.eclipse.microprofile.health @interface Liveness {}
            org.eclipse.microprofile.health interface HealthCheck { HealthCheckResponse call(); }
            org.eclipse.microprofile.health record HealthCheckResponse(boolean up) { \
            public static HealthCheckResponse named(String name) { return new HealthCheckResponse(false); } \
            public HealthCheckResponse status(boolean up) { return new HealthCheckResponse(up); } \
            public HealthCheckResponse build() { return this; } }
            """;

    enum Verdict {
        RAN,
        /** The sample declares classes or methods, and no script calls them. */
        ONLY_COMPILED,
        FAILED
    }

    /** @param text the result of a run, or the cause of a failure */
    record Outcome(Verdict verdict, String text) {}

    /** A source file whose lines have the numbers of its page. */
    private static final class Source extends SimpleJavaFileObject {
        private final Optional<Block> sample;
        private final String text;

        Source(Optional<Block> sample, String text) {
            super(URI.create("string:///Sample.java"), Kind.SOURCE);
            this.sample = sample;
            this.text = text;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }

        @Override
        public boolean isNameCompatible(String simpleName, Kind kind) {
            return !simpleName.endsWith("-info");
        }
    }

    private final List<Block> samples;
    private final Path folder;
    private final List<Script> scripts = Script.all();
    private final Map<Block, Outcome> outcomes = new LinkedHashMap<>();

    private Samples(List<Block> samples, Path folder) throws IOException {
        this.samples = samples;
        this.folder = folder;
    }

    /** @param options for the compiler, whose warnings count as failures */
    static Map<Block, Outcome> run(List<Block> samples, Path folder, String... options) throws Exception {
        // Spring Boot would otherwise replace the logging of the other tests in this JVM.
        System.setProperty("org.springframework.boot.logging.LoggingSystem", "none");
        System.setProperty("spring.main.banner-mode", "off");
        Samples all = new Samples(samples, folder);
        Path classes = Files.createDirectory(folder.resolve("classes"));
        while (!all.compile(classes, options)) {
            // The compiler writes no class beside an error, so the remaining samples need another round.
        }
        all.play(classes);
        return all.outcomes;
    }

    private List<Block> remaining() {
        return samples.stream().filter(sample -> !outcomes.containsKey(sample)).toList();
    }

    private String packageOf(Block sample) {
        return "sample" + samples.indexOf(sample);
    }

    /** The statements that run a sample of classes or methods. */
    private String callsOf(Block sample) {
        String then = Script.of(sample.code(), scripts).then();
        Matcher type = TYPE.matcher(sample.code());
        return then.isEmpty() && type.find() && type.group(1).endsWith("Test")
                ? "junit(" + type.group(1) + ".class);"
                : then;
    }

    private static boolean isStatements(String code) {
        return !TYPE.matcher(code).find() && !METHOD.matcher(code).lookingAt();
    }

    private Stream<String> sourcesOf(Block sample) {
        Script script = Script.of(sample.code(), scripts);
        String code = "\n".repeat(sample.line() - 1) + sample.code().replace("{ ... }", "{}");
        String header = "package " + packageOf(sample) + "; ";
        String page = header + IMPORTS + "public class Page extends io.keplerfs.manual.Stage {"
                + "public Page(Path home, S3Access s3) throws Exception { super(home, s3); }" + script.given();
        String method = "protected void sample() throws Exception {" + script.before();
        if (isStatements(code)) {
            String shown = VARIABLE.matcher(code)
                    .results()
                    .map(variable -> "show(\"%1$s\", %1$s);".formatted(variable.group(1)))
                    .collect(joining());
            return Stream.of(page + method + onStage(code) + shown + script.then() + "}}");
        } else if (!TYPE.matcher(code).find()) {
            return Stream.of(page + onStage(code) + method + callsOf(sample) + "}}");
        }
        String imports = code.strip().startsWith("import ") ? "" : IMPORTS;
        return Stream.of(header + imports + code, page + method + callsOf(sample) + "}}");
    }

    /** Replaces the addresses, files, variables and output of the reader's machine with those of the stage. */
    private static String onStage(String code) {
        return URL_LITERAL
                .matcher(code)
                .replaceAll(code.contains("KeplerCluster.connect(") ? "urls" : "s3.endpoint().toString()")
                .replace("KeplerNode.start(", "start(")
                .replace("Path.of(", "local(")
                .replace("System.getenv(", "variable(")
                .replaceAll("System\\.(out|err)", "printed");
    }

    /** Returns false if it has found further samples that do not compile. */
    private boolean compile(Path classes, String... extra) throws IOException {
        List<Source> sources = new ArrayList<>();
        QUARKUS.lines()
                .map(line -> new Source(Optional.empty(), "package " + line.replaceFirst(" ", "; public ")))
                .forEach(sources::add);
        remaining()
                .forEach(sample ->
                        sourcesOf(sample).forEach(text -> sources.add(new Source(Optional.of(sample), text))));
        List<String> options = new ArrayList<>(List.of(extra));
        options.addAll(List.of(
                "-proc:none", "-parameters", "-d", classes.toString(), "-cp", System.getProperty("java.class.path")));

        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        DiagnosticCollector<JavaFileObject> found = new DiagnosticCollector<>();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(found, Locale.ROOT, UTF_8)) {
            compiler.getTask(null, files, found, options, null, sources).call();
        }
        int known = outcomes.size();
        for (Diagnostic<? extends JavaFileObject> problem : found.getDiagnostics()) {
            if (problem.getKind() != Diagnostic.Kind.NOTE && problem.getSource() instanceof Source source) {
                String message = "line " + problem.getLineNumber() + ": " + problem.getMessage(Locale.ROOT);
                Block sample = source.sample.orElseThrow(() -> new AssertionError("a stand-in is wrong: " + message));
                outcomes.putIfAbsent(sample, new Outcome(Verdict.FAILED, "it does not compile, " + message));
            }
        }
        return outcomes.size() == known;
    }

    private void play(Path classes) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try (KeplerTestCluster server = KeplerTestCluster.startWithS3(1);
                URLClassLoader loader =
                        new URLClassLoader(new URL[] {classes.toUri().toURL()}, Stage.class.getClassLoader())) {
            server.cluster().createBucket("photos").put("imported.jpg", "a picture".getBytes(UTF_8));
            Map<Block, Future<String>> runs = new LinkedHashMap<>();
            for (Block sample : remaining()) {
                if (isStatements(sample.code()) || !callsOf(sample).isEmpty()) {
                    server.cluster()
                            .createBucket(
                                    packageOf(sample),
                                    BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
                    runs.put(sample, threads.submit(() -> play(sample, loader, server.s3())));
                } else {
                    outcomes.put(sample, new Outcome(Verdict.ONLY_COMPILED, ""));
                }
            }
            for (Map.Entry<Block, Future<String>> run : runs.entrySet()) {
                outcomes.put(run.getKey(), outcomeOf(run.getValue()));
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private String play(Block sample, ClassLoader loader, S3Access s3) throws Exception {
        Thread.currentThread().setContextClassLoader(loader);
        return loader.loadClass(packageOf(sample) + ".Page")
                .asSubclass(Stage.class)
                .getConstructor(Path.class, S3Access.class)
                .newInstance(Files.createDirectory(folder.resolve(packageOf(sample))), s3)
                .play();
    }

    private static Outcome outcomeOf(Future<String> run) throws InterruptedException {
        try {
            return new Outcome(Verdict.RAN, run.get(TIMEOUT_MINUTES, TimeUnit.MINUTES));
        } catch (TimeoutException late) {
            return new Outcome(Verdict.FAILED, "it has not ended within " + TIMEOUT_MINUTES + " minutes");
        } catch (ExecutionException failure) {
            StringWriter trace = new StringWriter();
            failure.getCause().printStackTrace(new PrintWriter(trace));
            return new Outcome(Verdict.FAILED, "it throws " + trace);
        }
    }
}
