package com.example.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.example.files.Caller.Answer;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.keplerfs.KeplerNode;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.spring.KeplerTemplate;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.WritableResource;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Goes through everything that could differ between versions of Spring Boot. */
@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {
            "kepler.cluster-secret=" + FilesApplicationTest.SECRET,
            "kepler.uploads.documents.path=files/documents/",
            "kepler.uploads.documents.after=1s",
            "spring.mvc.static-path-pattern=/public/**",
            "spring.web.resources.static-locations=kepler:files/public/",
            "management.endpoints.web.exposure.include=*",
            "management.endpoint.env.show-values=always",
            "management.endpoint.configprops.show-values=always",
            "management.endpoint.health.show-details=always",
            "management.endpoint.health.probes.enabled=true",
            "management.endpoint.health.group.liveness.include=ping"
        })
@Import({FilesApplicationTest.OwnController.class, FilesApplicationTest.OwnAdvice.class})
class FilesApplicationTest {
    static final String SECRET = "q7wm2xk4hd6vbn3zr5tyl2pf";

    private final Caller caller;
    private String etag;

    FilesApplicationTest(@LocalServerPort int port) {
        caller = new Caller(port);
    }

    record Order(@JsonProperty("order_id") int id, String note) {}

    @RestController
    static class OwnController {
        @GetMapping("/order")
        Order order() {
            return new Order(7, null);
        }

        @GetMapping("/conflict")
        void conflict() throws IOException {
            throw new PreconditionFailedException("changed");
        }

        @GetMapping("/gone")
        void gone() {
            throw new ResponseStatusException(HttpStatus.GONE, "sold", new NotFoundException("missing"));
        }
    }

    @ControllerAdvice
    static class OwnAdvice {
        @ExceptionHandler(PreconditionFailedException.class)
        ResponseEntity<Void> conflict() {
            return ResponseEntity.status(HttpStatus.CONFLICT).build();
        }
    }

    @BeforeEach
    void store() throws Exception {
        Answer stored = caller.call("PUT", "/files/a.json", "0123456789", "Content-Type", "application/json");
        assertThat(stored.status()).isEqualTo(200);
        etag = caller.get("/files/a.json").header("ETag");
    }

    private Answer upload(String name, String content) throws Exception {
        String form = "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"%s\"\r\n\r\n%s\r\n--b--\r\n";
        return caller.call(
                "POST", "/documents", form.formatted(name, content), "Content-Type", "multipart/form-data; boundary=b");
    }

    @Test
    void aPatternOfResourcesFailsInsteadOfFindingNothing(@Autowired ApplicationContext application) {
        assertThatThrownBy(() -> application.getResources("kepler:files/*.json"))
                .hasMessageContaining("Bucket.list");
    }

    @Test
    void aDocumentIsUploadedDownloadedAndDeleted(@Autowired UploadSweeper sweeper) throws Exception {
        String path = "/documents/" + upload("März.txt", "x".repeat(2_000_000)).body();

        Answer file = caller.get(path);
        assertThat(file.body()).hasSize(2_000_000);
        assertThat(file.header("Content-Type")).isEqualTo("text/plain");
        assertThat(file.header("Content-Disposition"))
                .isEqualTo("attachment; filename=\"M_rz.txt\"; filename*=UTF-8''M%C3%A4rz.txt");

        assertThat(caller.call("DELETE", path, "").status()).isEqualTo(200);
        assertThat(caller.get(path).status()).isEqualTo(404);
        await().until(() -> sweeper.confirm().trashed() == 1);
        assertThat(sweeper.sweep().files()).isZero();
    }

    @Test
    void theFileOfARowThatTheDatabaseRefusesGoesToTheTrash(
            @Autowired KeplerTemplate kepler, @Autowired UploadSweeper sweeper) throws Exception {
        assertThat(upload("x".repeat(256), "the name is too long for its column")
                        .status())
                .isEqualTo(500);
        await().until(() -> sweeper.dryRun().unused() == 1);
        assertThat(sweeper.confirm().trashed()).isEqualTo(1);
        assertThat(kepler.bucket("files").list("documents/")).isEmpty();
    }

    @Test
    void aStoredFileIsServedWithItsTypeAndInASandbox() throws Exception {
        Answer file = caller.get("/files/a.json");
        assertThat(file.body()).isEqualTo("0123456789");
        assertThat(file.header("Content-Type")).isEqualTo("application/json");
        assertThat(file.header("Content-Length")).isEqualTo("10");
        assertThat(file.header("Content-Security-Policy")).isEqualTo("sandbox");
        assertThat(caller.call("HEAD", "/files/a.json", "").header("Content-Length"))
                .isEqualTo("10");
    }

    @Test
    void aFormDoesNotEmptyTheFile() throws Exception {
        Answer form = caller.call("PUT", "/files/a.json", "a=b", "Content-Type", "application/x-www-form-urlencoded");

        assertThat(form.status()).isEqualTo(415);
        assertThat(caller.get("/files/a.json").body()).isEqualTo("0123456789");
    }

    @Test
    void aPrefixIsALocationOfStaticResources(@Autowired KeplerTemplate kepler) throws Exception {
        kepler.bucket("files").put("public/a b.txt", "open".getBytes(UTF_8));

        assertThat(caller.get("/public/a%20b.txt").body()).isEqualTo("open");
        assertThat(caller.get("/public/missing.txt").status()).isEqualTo(404);
        assertThat(caller.get("/public/%2e%2e/a.json").status()).isIn(400, 404);
    }

    @Test
    void rangesAreServed() throws Exception {
        Answer part = caller.get("/files/a.json", "Range", "bytes=2-4", "If-Range", etag);
        assertThat(part.status()).isEqualTo(206);
        assertThat(part.body()).isEqualTo("234");
        assertThat(part.header("Content-Range")).isEqualTo("bytes 2-4/10");
        assertThat(caller.get("/files/a.json", "Range", "bytes=0-1,-2").body()).contains("\n01\r", "\n89\r");
        assertThat(caller.get("/files/a.json", "Range", "bytes=10-").status()).isEqualTo(416);
    }

    @Test
    void aRangeOfAnotherVersionIsAnsweredWithTheWholeFile() throws Exception {
        Answer file = caller.get("/files/a.json", "Range", "bytes=2-4", "If-Range", "\"older\"");
        assertThat(file.status()).isEqualTo(200);
        assertThat(file.body()).isEqualTo("0123456789");
    }

    @Test
    void conditionsAreChecked() throws Exception {
        assertThat(caller.get("/files/a.json", "If-None-Match", etag).status()).isEqualTo(304);
        assertThat(caller.get("/files/a.json", "If-Match", "\"older\"").status())
                .isEqualTo(412);
    }

    @Test
    void aMatchingTagOverrulesAnOldDate() throws Exception {
        Answer file =
                caller.get("/files/a.json", "If-Match", etag, "If-Unmodified-Since", "Sat, 01 Jan 2000 00:00:00 GMT");
        assertThat(file.status()).isEqualTo(200);
    }

    @Test
    void aMissingFileIsAProblem() throws Exception {
        Answer problem = caller.get("/files/missing.png", "Accept", "image/png");
        assertThat(problem.status()).isEqualTo(404);
        assertThat(problem.header("Content-Type")).isEqualTo("application/problem+json");
        assertThat(problem.body()).contains("The file does not exist.");
    }

    @Test
    void theApplicationKeepsItsOwnHandlersAndItsJson() throws Exception {
        assertThat(caller.get("/conflict").status()).isEqualTo(409);
        assertThat(caller.get("/gone").status()).isEqualTo(410);
        assertThat(caller.get("/order").body()).contains("\"order_id\":7", "\"note\":null");
    }

    @Test
    void theProbesFollowTheNode(@Autowired KeplerNode node) throws Exception {
        await().atMost(Duration.ofSeconds(30))
                .until(() -> caller.get("/actuator/health").status() == 200);
        assertThat(caller.get("/actuator/health").body()).contains("\"kepler\"", "\"owners\":1");
        assertThat(caller.get("/actuator/health/liveness").body()).contains("\"ping\"", "\"keplerLiveness\"");
        assertThat(caller.get("/actuator/health/readiness").body()).isEqualTo("{\"status\":\"UP\"}");

        NodeAdmin.of(node).announceStop(); // It goes on serving the other tests.
        assertThat(caller.get("/actuator/health/readiness").status()).isEqualTo(503);
        assertThat(caller.get("/actuator/health/liveness").status()).isEqualTo(200);
    }

    @Test
    void theNodeHasMetrics() throws Exception {
        assertThat(caller.get("/actuator/metrics").body()).contains("kepler.replication.queue.copies", "kepler.calls");
    }

    @Test
    void theActuatorShowsNoSecret() throws Exception {
        assertThat(caller.get("/actuator/env").body())
                .contains("kepler.cluster-secret")
                .doesNotContain(SECRET);
        assertThat(caller.get("/actuator/configprops").body())
                .contains("contexts")
                .doesNotContain(SECRET);
    }

    @Test
    void aFileIsAResource(@Value("kepler:files/note.txt") WritableResource note) throws Exception {
        try (OutputStream out = note.getOutputStream()) {
            out.write("sunny".getBytes(UTF_8));
        }
        assertThat(note.getContentAsString(UTF_8)).isEqualTo("sunny");
        assertThat(caller.get("/files/note.txt").header("Content-Type")).isEqualTo("text/plain");
    }

    @Test
    void exposingAllEndpointsAllowsNoChangeOfTheCluster() throws Exception {
        assertThat(caller.get("/actuator/kepler").body())
                .contains("\"epoch\":1,")
                .doesNotContain(SECRET);
        assertThat(caller.call(
                                "POST",
                                "/actuator/kepler/upgrade",
                                "{\"action\": \"hold\"}",
                                "Content-Type",
                                "application/json")
                        .status())
                .isEqualTo(405);
    }
}
