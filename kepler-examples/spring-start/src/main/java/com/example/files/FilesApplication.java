package com.example.files;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** The class that every new Spring Boot project has. KeplerFS needs nothing here. */
@SpringBootApplication
public class FilesApplication {
    public static void main(String[] arguments) {
        SpringApplication.run(FilesApplication.class, arguments);
    }
}
