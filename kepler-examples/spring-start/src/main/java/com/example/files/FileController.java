package com.example.files;

import io.keplerfs.Bucket;
import io.keplerfs.PutOptions;
import io.keplerfs.spring.KeplerTemplate;
import java.io.IOException;
import java.io.InputStream;
import org.springframework.core.io.Resource;
import org.springframework.http.HttpStatus;
import org.springframework.http.RequestEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

@RestController
class FileController {
    private final KeplerTemplate kepler;
    private final Bucket files;

    FileController(KeplerTemplate kepler) {
        this.kepler = kepler;
        this.files = kepler.bucket("files");
    }

    @PutMapping("/files/{name}")
    void store(@PathVariable String name, @RequestHeader("Content-Type") String type, InputStream body)
            throws IOException {
        if (type.matches("(?i)(multipart/|application/x-www-form-urlencoded).*")) { // Spring has used up such a body
            throw new ResponseStatusException(HttpStatus.UNSUPPORTED_MEDIA_TYPE, "Send the file itself, not a form.");
        }
        files.put(name, body, PutOptions.defaults().withContentType(type));
    }

    @GetMapping("/files/{name}")
    ResponseEntity<Resource> serve(@PathVariable String name, RequestEntity<Void> request) throws IOException {
        return kepler.respond(files, name, request);
    }
}
