package com.example.files;

import io.keplerfs.Bucket;
import io.keplerfs.PutOptions;
import io.keplerfs.spring.KeplerTemplate;
import java.io.IOException;
import java.io.InputStream;
import org.springframework.core.io.Resource;
import org.springframework.http.RequestEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;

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
        files.put(name, body, PutOptions.defaults().withContentType(type));
    }

    @GetMapping("/files/{name}")
    ResponseEntity<Resource> serve(@PathVariable String name, RequestEntity<Void> request) throws IOException {
        return kepler.respond(files, name, request);
    }
}
