package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures how soon a new JVM has made its first S3 call in a JUnit test, with {@code @KeplerTest(s3 = true)} and with S3Mock, which
 * Maven fetches. The runs alternate. All have the same test, AWS SDK and JUnit, and the default options of the JVM.
 */
class FirstS3CallFigures {
    private static final int ROUNDS = Integer.getInteger("rounds", 3);
    private static final String S3_MOCK = System.getProperty("s3mock", "4.11.0");

    /** What an application with KeplerFS and its S3 endpoint has of this class path. */
    private static final Pattern OF_KEPLER =
            Pattern.compile(".*(kepler-(api|impl)(.target.classes|-[0-9.]+(-SNAPSHOT)?\\.jar)"
                    + "|[/\\\\](guava|failureaccess|gson|sqlite-jdbc|netty)-[^/\\\\]*)");

    private static final String POM = """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <groupId>example</groupId><artifactId>first-call</artifactId><version>1</version>
              <dependencyManagement><dependencies>
                <dependency><groupId>software.amazon.awssdk</groupId><artifactId>bom</artifactId><version>%s</version><type>pom</type><scope>import</scope></dependency>
                <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>%s</version><type>pom</type><scope>import</scope></dependency>
              </dependencies></dependencyManagement>
              <dependencies>
                <dependency><groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId>
                  <exclusions><exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion></exclusions>
                </dependency>
                <dependency><groupId>software.amazon.awssdk</groupId><artifactId>url-connection-client</artifactId></dependency>
                <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId></dependency>
                <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId></dependency>
                <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>2.0.17</version></dependency>
                %s
              </dependencies>
            </project>""";

    private static final String TEST = """
            import org.junit.platform.engine.discovery.DiscoverySelectors;
            import org.junit.platform.launcher.core.*;
            import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
            import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
            import software.amazon.awssdk.core.sync.RequestBody;
            import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
            import software.amazon.awssdk.regions.Region;
            import software.amazon.awssdk.services.s3.S3Client;

            %s

                static void call(java.net.URI endpoint, String keyId, String secret) {
                    try (S3Client client = S3Client.builder().endpointOverride(endpoint).region(Region.US_EAST_1)
                            .httpClientBuilder(UrlConnectionHttpClient.builder())
                            .credentialsProvider(() -> AwsBasicCredentials.create(keyId, secret)).build()) {
                        client.createBucket(create -> create.bucket("reports"));
                        long first = System.currentTimeMillis();
                        client.putObject(put -> put.bucket("reports").key("a"), RequestBody.fromString("hello"));
                        String read = client.getObjectAsBytes(get -> get.bucket("reports").key("a")).asUtf8String();
                        System.out.println("times " + first + " " + System.currentTimeMillis() + " " + read);
                    }
                }

                public static void main(String[] arguments) {
                    SummaryGeneratingListener results = new SummaryGeneratingListener();
                    LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request()
                            .selectors(DiscoverySelectors.selectClass(FirstCall.class)).build(), results);
                    results.getSummary().printFailuresTo(new java.io.PrintWriter(System.out, true));
                    System.exit(0);
                }
            }""";

    private static final String WITH_KEPLER = """
            @io.keplerfs.junit.KeplerTest(nodes = %d, s3 = true)
            public class FirstCall {
                @org.junit.jupiter.api.Test
                void test(io.keplerfs.junit.S3Access s3) {
                    call(s3.endpoint(), s3.keyId(), s3.secret());
                }""";

    private static final String WITH_S3_MOCK = """
            import com.adobe.testing.s3mock.junit5.S3MockExtension;

            public class FirstCall {
                @org.junit.jupiter.api.extension.RegisterExtension
                static final S3MockExtension MOCK = S3MockExtension.builder().silent().withSecureConnection(false)
                        .withProperty("server.address", "127.0.0.1").build();

                @org.junit.jupiter.api.Test
                void test() {
                    call(java.net.URI.create("http://127.0.0.1:" + MOCK.getHttpPort()), "id", "secret");
                }""";

    @TempDir
    private Path home;

    private record Rival(String name, String classPath, List<Long> firstMillis, List<Long> readMillis) {}

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void firstCallAgainstS3Mock() throws Exception {
        String kepler = fetch("")
                + File.pathSeparator
                + Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                        .filter(OF_KEPLER.asMatchPredicate())
                        .collect(Collectors.joining(File.pathSeparator));
        String s3Mock =
                fetch("<dependency><groupId>com.adobe.testing</groupId><artifactId>s3mock-junit5</artifactId><version>"
                        + S3_MOCK + "</version></dependency>");
        List<Rival> rivals = List.of(
                compile("KeplerFS, 1 node", WITH_KEPLER.formatted(1), kepler),
                compile("KeplerFS, 3 nodes", WITH_KEPLER.formatted(3), kepler),
                compile("S3Mock " + S3_MOCK, WITH_S3_MOCK, s3Mock));

        for (int round = 0; round < ROUNDS; round++) {
            for (int turn = 0; turn < rivals.size(); turn++) {
                run(rivals.get((round + turn) % rivals.size()));
            }
        }

        for (Rival rival : rivals) {
            System.out.printf(
                    "%-18s ms from the start of the JVM to CreateBucket %s, median %d. With a put and a get: median %d%n",
                    rival.name(), rival.firstMillis(), median(rival.firstMillis()), median(rival.readMillis()));
        }
    }

    /** Returns the class path of SDK, JUnit and this dependency. */
    private String fetch(String dependency) throws Exception {
        String versions = Files.readString(Path.of("..", "pom.xml"));
        Path project = Files.createTempDirectory(home, "project");
        Files.writeString(
                project.resolve("pom.xml"),
                POM.formatted(version("awssdk", versions), version("junit", versions), dependency));
        Path log = project.resolve("maven.log");
        int exitCode = new ProcessBuilder(
                        ToolCheck.program("mvn"),
                        "-B",
                        "-q",
                        "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath",
                        "-Dmdep.outputFile=path")
                .directory(project.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start()
                .waitFor();
        assertThat(exitCode).as(Files.readString(log)).isZero();
        return Files.readString(project.resolve("path"));
    }

    private static String version(String library, String pom) {
        return Pattern.compile("<" + library + "\\.version>(.*?)<")
                .matcher(pom)
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private Rival compile(String name, String start, String classPath) throws IOException {
        Path classes = Files.createTempDirectory(home, "classes");
        Path source = Files.writeString(classes.resolve("FirstCall.java"), TEST.formatted(start));
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-nowarn", "-cp", classPath, source.toString()))
                .isZero();
        return new Rival(name, classes + File.pathSeparator + classPath, new ArrayList<>(), new ArrayList<>());
    }

    private void run(Rival rival) throws Exception {
        Path log = Files.createTempFile(home, "test", ".log");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        ProcessBuilder test = Daemon.builder(
                List.of(java, "-Djava.io.tmpdir=" + home, "-cp", rival.classPath(), "FirstCall"),
                Map.of("AWS_EC2_METADATA_DISABLED", "true"),
                log);

        long begunMillis = System.currentTimeMillis();
        test.start().waitFor();

        Matcher times = Pattern.compile("times (\\d+) (\\d+) hello").matcher(Files.readString(log));
        assertThat(times.find()).as(Files.readString(log)).isTrue();
        rival.firstMillis().add(Long.parseLong(times.group(1)) - begunMillis);
        rival.readMillis().add(Long.parseLong(times.group(2)) - begunMillis);
    }

    private static long median(List<Long> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }
}
