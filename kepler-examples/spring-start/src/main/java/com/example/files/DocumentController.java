package com.example.files;

import io.keplerfs.Bucket;
import io.keplerfs.spring.KeplerTemplate;
import java.io.IOException;
import java.util.UUID;
import org.springframework.core.io.Resource;
import org.springframework.http.HttpStatus;
import org.springframework.http.RequestEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.multipart.MultipartFile;
import org.springframework.web.server.ResponseStatusException;

@RestController
class DocumentController {
    record Document(String fileKey, String name) {}

    private final KeplerTemplate kepler;
    private final Bucket files;
    private final JdbcClient database;

    DocumentController(KeplerTemplate kepler, JdbcClient database) {
        this.kepler = kepler;
        this.files = kepler.bucket("files");
        this.database = database;
    }

    @PostMapping("/documents")
    @Transactional
    String upload(@RequestParam MultipartFile file) {
        String key = kepler.store(files, "documents/", file).key(); // after a rollback, a sweep removes the file
        String id = UUID.randomUUID().toString();
        database.sql("INSERT INTO document VALUES (?, ?, ?)")
                .params(id, key, file.getOriginalFilename())
                .update();
        return id;
    }

    @GetMapping("/documents/{id}")
    ResponseEntity<Resource> download(@PathVariable String id, RequestEntity<Void> request) throws IOException {
        Document document = find(id);
        return kepler.respond(files, document.fileKey(), request, document.name());
    }

    @DeleteMapping("/documents/{id}")
    void delete(@PathVariable String id) {
        database.sql("DELETE FROM document WHERE id = ?").param(id).update(); // a sweep removes the file
    }

    private Document find(String id) {
        return database.sql("SELECT file_key, name FROM document WHERE id = ?")
                .param(id)
                .query(Document.class)
                .optional()
                .orElseThrow(() -> new ResponseStatusException(HttpStatus.NOT_FOUND));
    }
}
