package com.example.files;

import org.springframework.test.context.TestPropertySource;

/** The same downloads with WebFlux. */
@TestPropertySource(properties = "spring.main.web-application-type=reactive")
class BrokenWebFluxDownloadTest extends BrokenDownloadTest {}
