package io.keplerfs.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles the Java samples of the guides, which are s3.md and the pages outside reference/ and internals/. A sample is a whole file, a
 * class, methods, or statements. It may use the names in {@link #GIVEN}, and those that its page declares in a comment
 * such as {@code <!-- given: InputStream content; -->}.
 */
class GuideSamplesTest {
    private static final Path DOCS = Path.of("..", "docs");
    private static final Pattern BLOCK =
            Pattern.compile("^ *```java\\R(.*?)^ *```", Pattern.MULTILINE | Pattern.DOTALL);
    private static final Pattern DECLARED = Pattern.compile("<!-- given: (.*?) -->");
    private static final Pattern TYPE = Pattern.compile("(?m)^(public |final )*(class|record|interface) ");
    private static final Pattern METHOD = Pattern.compile("\\s*(@|static |public |private |void |boolean \\w+\\()");

    private static final String IMPORTS = """
            import static java.nio.charset.StandardCharsets.UTF_8;
            import static org.junit.jupiter.api.Assertions.*;
            import io.keplerfs.*; import io.keplerfs.BucketSettings.Versioning; import io.keplerfs.admin.*;
            import io.keplerfs.folder.*; import io.keplerfs.jdbc.*; import io.keplerfs.junit.*; import io.keplerfs.lock.*;
            import io.keplerfs.nio.*; import io.keplerfs.profile.*; import io.keplerfs.spring.*; import io.keplerfs.values.*;
            import java.io.*; import java.net.URI; import java.nio.channels.*; import java.nio.file.*; import java.sql.Connection; import java.time.*;
            import java.util.*; import java.util.concurrent.*; import java.util.regex.*; import java.util.stream.*;
            import java.security.*; import java.nio.charset.StandardCharsets; import javax.crypto.*; import javax.crypto.spec.*;
            import javax.sql.DataSource; import org.junit.jupiter.api.Test; import org.springframework.context.annotation.Bean;
            import org.junit.jupiter.api.BeforeAll; import org.springframework.boot.test.context.SpringBootTest;
            import org.springframework.test.annotation.DirtiesContext; import org.springframework.test.context.*;
            """;

    /** What the text around a sample takes for granted. */
    private static final String GIVEN = """
            KeplerNode node; KeplerCluster cluster; Bucket bucket, reports, invoices; KeplerOutbox outbox; DataSource database;
            byte[] content, first, second; InputStream stream; String urls, hash; Instant time; Optional<String> storedCursor;
            ScheduledExecutorService renewals; Job job; interface Job { byte[] run(); void stop(); }
            abstract void index(String key, boolean deleted); abstract void storeCursor(String cursor);
            abstract void insertInvoice(Connection connection, int number); abstract String hashOfWhatWasRead();
            """;

    @TempDir
    private Path classes;

    /** One block of a page, completed to a source file whose lines have the numbers of the page. */
    private static final class Sample extends SimpleJavaFileObject {
        private final Path page;
        private final String source;

        Sample(Path page, String source) {
            super(page.toUri(), Kind.SOURCE);
            this.page = page;
            this.source = source;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return source;
        }

        @Override
        public boolean isNameCompatible(String simpleName, Kind kind) {
            return !simpleName.endsWith("-info");
        }

        @Override
        public String toString() {
            return page.toString();
        }
    }

    @Test
    void everyJavaSampleCompilesWithoutDeprecatedCalls() throws IOException {
        List<Sample> samples = new ArrayList<>();
        try (Stream<Path> files = Files.walk(DOCS)) {
            for (Path page : files.filter(GuideSamplesTest::isGuide).toList()) {
                addSamples(page, Files.readString(page), samples);
            }
        }

        assertThat(samples).hasSizeGreaterThan(25);
        assertThat(problems(samples))
                .as("a page declares what its samples take for granted with <!-- given: Type name; -->")
                .isEmpty();
    }

    @Test
    void aWrongSampleIsReportedWithItsLine() throws IOException {
        List<Sample> samples = new ArrayList<>();
        addSamples(Path.of("page.md"), "# Title\n```java\nbucket.name();\nbucket.shred();\n```\n", samples);

        assertThat(problems(samples)).singleElement().asString().contains("page.md:4", "shred");
    }

    private static boolean isGuide(Path file) {
        return file.toString().endsWith(".md")
                && (!file.startsWith(DOCS.resolve("reference")) || file.endsWith("s3.md"))
                && !file.startsWith(DOCS.resolve("internals"));
    }

    private static void addSamples(Path page, String text, List<Sample> samples) {
        String declared =
                DECLARED.matcher(text).results().map(found -> found.group(1)).collect(Collectors.joining(" "));
        for (Matcher block = BLOCK.matcher(text); block.find(); ) {
            if (block.group(1).contains("S3Client.builder()") && page.endsWith("junit.md")) {
                continue; // SdkOnTestClusterTest runs it, in the module that has the AWS SDK
            }
            if (block.group(1).contains("MinioClient.builder()")) {
                continue; // this module has no S3 client
            }
            if (block.group(1).contains("import jakarta.") && page.endsWith("embedding.md")) {
                continue; // Quarkus is no dependency of this build
            }
            String code =
                    "\n".repeat((int) text.substring(0, block.start(1)).lines().count())
                            + block.group(1).replace("{ ... }", "{}");
            samples.add(new Sample(page, "package sample" + samples.size() + "; " + complete(code, declared)));
        }
    }

    private static String complete(String code, String declared) {
        if (code.strip().startsWith("import ")) {
            return code;
        }
        String imports = IMPORTS.replace('\n', ' ');
        if (TYPE.matcher(code).find()) {
            return imports + code;
        }
        String members = METHOD.matcher(code).lookingAt() ? code : "void sample() throws Exception {" + code + "}";
        return imports + "abstract class Given {" + GIVEN.replace('\n', ' ') + "} abstract class Page extends Given {"
                + declared + members + "}";
    }

    private List<String> problems(List<Sample> samples) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        DiagnosticCollector<JavaFileObject> found = new DiagnosticCollector<>();
        List<String> options = List.of(
                "-proc:none",
                "-Xlint:deprecation",
                "-d",
                classes.toString(),
                "-cp",
                System.getProperty("java.class.path"));
        try (StandardJavaFileManager files = compiler.getStandardFileManager(found, Locale.ROOT, UTF_8)) {
            compiler.getTask(null, files, found, options, null, samples).call();
        }
        return found.getDiagnostics().stream()
                .filter(problem -> problem.getKind() != Diagnostic.Kind.NOTE)
                .map(problem ->
                        problem.getSource() + ":" + problem.getLineNumber() + " " + problem.getMessage(Locale.ROOT))
                .toList();
    }
}
