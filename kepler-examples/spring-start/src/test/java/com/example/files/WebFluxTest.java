package com.example.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.spring.KeplerTemplate;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.Resource;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.http.RequestEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Runs a second application in the same JVM: with WebFlux, with lazy beans, and without probes. */
@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {
            "spring.main.web-application-type=reactive",
            "spring.main.lazy-initialization=true",
            "management.endpoint.health.probes.enabled=false"
        })
@Import(WebFluxTest.ReactiveController.class)
class WebFluxTest {
    /** WebFlux runs on Tomcat here, which sometimes drops a response that is written from {@code Schedulers.boundedElastic()}. */
    private static final Scheduler BLOCKING = Schedulers.fromExecutor(new SimpleAsyncTaskExecutor());

    @RestController
    record ReactiveController(KeplerTemplate kepler) {
        @GetMapping("/reactive/{name}")
        Mono<ResponseEntity<Resource>> serve(@PathVariable String name, ServerHttpRequest request) {
            RequestEntity<Void> entity =
                    new RequestEntity<>(request.getHeaders(), request.getMethod(), request.getURI());
            return Mono.fromCallable(() -> kepler.respond(kepler.bucket("files"), name, entity))
                    .subscribeOn(BLOCKING);
        }
    }

    @Test
    void filesProblemsAndHealthAreServed(@LocalServerPort int port, @Autowired KeplerTemplate kepler) throws Exception {
        Caller caller = new Caller(port);
        kepler.bucket("files").put("a", "0123456789".getBytes(UTF_8));

        assertThat(caller.get("/reactive/a").body()).isEqualTo("0123456789");
        assertThat(caller.get("/reactive/a", "Range", "bytes=2-4").body()).isEqualTo("234");
        assertThat(caller.call("HEAD", "/reactive/a", "").header("Content-Length"))
                .isEqualTo("10");
        assertThat(caller.get("/reactive/missing").body()).contains("The file does not exist.");
        await().atMost(Duration.ofSeconds(30))
                .until(() -> caller.get("/actuator/health").status() == 200);
        assertThat(caller.get("/actuator/health/readiness").status()).isEqualTo(404);
    }
}
