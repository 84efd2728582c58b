package com.example.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.files.Caller.Answer;
import io.keplerfs.Bucket;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.spring.KeplerTemplate;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.Socket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.Resource;
import org.springframework.http.RequestEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** A read fails during a download, in an application that answers every exception with its message. */
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
@Import({BrokenDownloadTest.BrokenFiles.class, BrokenDownloadTest.CatchAll.class})
class BrokenDownloadTest {
    private static final String CONTENT = "7".repeat(200_000);

    @LocalServerPort
    private int port;

    @RestController
    record BrokenFiles(KeplerTemplate kepler, KeplerCluster cluster) {
        @GetMapping("/broken")
        ResponseEntity<Resource> get(@RequestParam("after") int after, @RequestParam("type") String type)
                throws IOException {
            Bucket files = cluster.bucket("files");
            files.put("broken", CONTENT.getBytes(UTF_8), PutOptions.defaults().withContentType(type));
            FileSnapshot whole = files.snapshot("broken", GetOptions.defaults());
            Object broken = Proxy.newProxyInstance(
                    FileSnapshot.class.getClassLoader(),
                    new Class<?>[] {FileSnapshot.class},
                    (proxy, method, arguments) ->
                            method.getName().equals("stream") ? failingAfter(after) : method.invoke(whole, arguments));
            return kepler.respond(
                    (FileSnapshot) broken, RequestEntity.get("/broken").build());
        }

        private static InputStream failingAfter(int bytes) {
            return new SequenceInputStream(
                    new ByteArrayInputStream(CONTENT.getBytes(UTF_8), 0, bytes), new InputStream() {
                        @Override
                        public int read() throws IOException {
                            throw new UnavailableException("no holder answers");
                        }
                    });
        }
    }

    @ControllerAdvice
    static class CatchAll {
        @ExceptionHandler(Exception.class)
        ResponseEntity<String> answer(Exception failure) {
            return ResponseEntity.internalServerError().body(failure.getMessage());
        }
    }

    /** The error page of the server is JSON, so that type could get it too. */
    @ParameterizedTest
    @ValueSource(strings = {"application/pdf", "application/json"})
    void theClientGetsOnlyBytesOfTheFileAndThenLosesItsConnection(String type) throws IOException {
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
            client.setSoTimeout(20_000);
            String request = "GET /broken?after=100000&type=" + type + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
            client.getOutputStream().write(request.getBytes(UTF_8));

            String[] answer = new String(client.getInputStream().readAllBytes(), UTF_8).split("\r\n\r\n", 2);

            assertThat(answer[0]).startsWith("HTTP/1.1 200");
            assertThat(answer[1].replace("7", "")).isEmpty();
        }
    }

    @Test
    void theApplicationAnswersAFailedFirstRead() throws Exception {
        Answer answer = new Caller(port).get("/broken?after=0&type=application/pdf");

        assertThat(answer.status()).isEqualTo(500);
        assertThat(answer.body()).isEqualTo("Files are not available now. Try again later.");
    }
}
