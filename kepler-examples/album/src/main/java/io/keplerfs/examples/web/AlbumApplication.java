package io.keplerfs.examples.web;

import io.keplerfs.KeplerNode;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** Starts one instance of the album. It has no login, so everyone who reaches it can add and delete pictures. */
@SpringBootApplication
public class AlbumApplication {
    public static void main(String[] args) {
        SpringApplication.run(AlbumApplication.class, args);
    }

    /** A form on any web page can send a POST. Browsers tell where it comes from, and other programs send no such header. */
    @Bean
    Filter refuseOtherSites() {
        return (request, response, chain) -> {
            HttpServletRequest http = (HttpServletRequest) request;
            String site = http.getHeader("Sec-Fetch-Site");
            if (http.getMethod().equals("POST") && site != null && !site.equals("same-origin")) {
                ((HttpServletResponse) response).sendError(HttpServletResponse.SC_FORBIDDEN);
            } else {
                chain.doFilter(request, response);
            }
        };
    }

    /** The page may call the album, and the gateway if there is one. */
    @Bean
    Filter contentSecurityPolicy(KeplerNode node) {
        return (request, response, chain) -> {
            if (!((HttpServletRequest) request).getServletPath().startsWith("/pictures/")) { // These have a sandbox.
                String gateway = node.httpUri().map(address -> " " + address).orElse("");
                ((HttpServletResponse) response)
                        .setHeader(
                                "Content-Security-Policy",
                                "default-src 'self'; img-src 'self' data:; connect-src 'self'" + gateway);
            }
            chain.doFilter(request, response);
        };
    }

    /** Names the instance in every response, so that the page can show who answered. */
    @Bean
    Filter instanceHeader(KeplerNode node) {
        return (request, response, chain) -> {
            ((HttpServletResponse) response).setHeader("Album-Instance", node.label());
            chain.doFilter(request, response);
        };
    }
}
