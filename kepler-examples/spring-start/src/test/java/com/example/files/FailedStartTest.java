package com.example.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Checks what Spring Boot prints when it cannot start. This project has no Netty. */
@ExtendWith(OutputCaptureExtension.class)
class FailedStartTest {
    @ParameterizedTest
    @CsvSource({
        "--kepler.http-port=0, Add the dependency io.netty:netty-codec-http",
        "--kepler.mode=client, Set kepler.urls"
    })
    void whatIsMissingIsNamed(String argument, String advice, CapturedOutput output) {
        assertThatRuntimeException()
                .isThrownBy(() -> SpringApplication.run(
                        FilesApplication.class, argument, "--spring.main.web-application-type=none"));
        assertThat(output).contains("APPLICATION FAILED TO START", advice);
    }
}
