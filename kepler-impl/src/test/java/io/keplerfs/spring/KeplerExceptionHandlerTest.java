package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.spring.serving.BrokenDownloads;
import io.keplerfs.values.VersionId;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.web.server.ResponseStatusException;

/** Checks which failures become problem details, and what these tell. */
class KeplerExceptionHandlerTest {
    private static final String INTERNAL = "node-c at 10.0.0.3";

    private final KeplerExceptionHandler handler = new KeplerExceptionHandler();
    private final MockHttpServletResponse response = new MockHttpServletResponse();

    @Test
    void eachOutcomeHasItsStatusAndTellsNothingOfTheCluster() throws Exception {
        Map<Exception, Integer> statuses = Map.of(
                new InvalidRequestException(INTERNAL),
                400,
                new NotFoundException(INTERNAL),
                404,
                new CompletionException(new UncheckedIOException(new NotFoundException(INTERNAL))),
                404,
                new PreconditionFailedException(INTERNAL),
                412,
                new CorruptFileException(INTERNAL),
                500,
                new ForbiddenException(INTERNAL),
                500,
                new UnavailableException(INTERNAL),
                503,
                new IndeterminateException(INTERNAL, VersionId.NONE),
                504,
                ForbiddenException.quotaExceeded(INTERNAL, null),
                507,
                UnavailableException.noSpace(INTERNAL, null),
                507);
        for (Map.Entry<Exception, Integer> expected : statuses.entrySet()) {
            ResponseEntity<ProblemDetail> problem = handler.handle(expected.getKey());
            assertThat(problem.getStatusCode().value()).isEqualTo(expected.getValue());
            assertThat(problem.toString()).doesNotContain(INTERNAL);
        }
    }

    @Test
    void retryAfterIsRoundedUp() throws Exception {
        Exception busy = new UnavailableException(INTERNAL, Duration.ofMillis(1200), null);
        assertThat(handler.handle(busy).getHeaders().getFirst("Retry-After")).isEqualTo("2");
    }

    @Test
    void anExceptionOfTheApplicationKeepsItsMeaning() {
        Exception own = new ResponseStatusException(HttpStatus.GONE, "sold", new NotFoundException(INTERNAL));
        assertThatThrownBy(() -> handler.handle(own)).isSameAs(own);
    }

    @Test
    void anErrorKeepsTheHeadersOfFiltersButNotThoseOfItsFile() {
        response.setContentLength(5);
        response.setHeader("ETag", "\"1\"");
        response.setHeader("Cache-Control", "max-age=60");
        response.setHeader("Access-Control-Allow-Origin", "*");

        new BrokenDownloads()
                .resolveException(new MockHttpServletRequest(), response, null, new UnavailableException(INTERNAL));

        assertThat(response.getHeaderNames()).containsExactly("Access-Control-Allow-Origin");
    }
}
