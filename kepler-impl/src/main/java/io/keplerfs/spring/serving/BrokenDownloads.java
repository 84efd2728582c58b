package io.keplerfs.spring.serving;

import com.google.common.base.Throwables;
import io.keplerfs.KeplerException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.http.HttpHeaders;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;

/**
 * Keeps the answer to a failed read apart from its file. It runs before all exception handlers of Spring MVC, which would append their
 * text to the bytes that were sent. A client that resumes its download would then end with a wrong file of the right length.
 */
public final class BrokenDownloads implements HandlerExceptionResolver, Ordered {
    private static final Pattern HEADER_OF_FILE = Pattern.compile(
            "(?i)Content-(Type|Length|Range|Disposition|Encoding|Language)|ETag|Last-Modified|Accept-Ranges|Cache-Control|Expires");

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public @Nullable ModelAndView resolveException(
            HttpServletRequest request, HttpServletResponse response, @Nullable Object handler, Exception thrown) {
        if (Throwables.getCausalChain(thrown).stream().noneMatch(KeplerException.class::isInstance)) {
            return null;
        } else if (response.isCommitted()) {
            throw abort(response, thrown);
        } else if (response.containsHeader(HttpHeaders.CONTENT_LENGTH) || response.containsHeader(HttpHeaders.ETAG)) {
            dropFile(response);
        }
        return null;
    }

    /**
     * The server breaks the connection for this exception, but Tomcat first appends its error page. Closing the body prevents that. A body
     * without a length must stay open, or it would look complete.
     */
    private static UncheckedIOException abort(HttpServletResponse response, Exception cause) {
        IOException failure = new IOException("a response ends early, because a file could not be read", cause);
        if (response.containsHeader(HttpHeaders.CONTENT_LENGTH)) {
            try {
                response.getOutputStream().close();
            } catch (IOException | IllegalStateException unclosed) {
                failure.addSuppressed(unclosed);
            }
        }
        return new UncheckedIOException(failure);
    }

    /** Only a reset removes headers on every server. Those of filters, such as for CORS, must stay. */
    private static void dropFile(HttpServletResponse response) {
        Map<String, List<String>> others = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        response.getHeaderNames().stream()
                .filter(HEADER_OF_FILE.asMatchPredicate().negate())
                .forEach(name -> others.put(name, List.copyOf(response.getHeaders(name))));
        response.reset();
        others.forEach((name, values) -> values.forEach(value -> response.addHeader(name, value)));
    }
}
