package io.keplerfs.examples.web;

import io.keplerfs.KeplerNode;
import jakarta.servlet.Filter;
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

    /** Names the instance in every response, so that the page can show who answered. */
    @Bean
    Filter instanceHeader(KeplerNode node) {
        return (request, response, chain) -> {
            ((HttpServletResponse) response).setHeader("Album-Instance", node.label());
            chain.doFilter(request, response);
        };
    }
}
