package com.example.files;

import io.keplerfs.Bucket;
import io.keplerfs.spring.Attachment;
import io.keplerfs.spring.KeplerTemplate;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import org.springframework.core.io.Resource;
import org.springframework.http.HttpStatus;
import org.springframework.http.RequestEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.multipart.MultipartFile;
import org.springframework.web.server.ResponseStatusException;

@Entity
class Document {
    @Id
    @GeneratedValue
    UUID id;

    @Attachment("files/documents/") // a bucket and a folder, whose files stay while a row names them
    String fileKey;

    String name;
}

@RestController
class DocumentController {
    private final KeplerTemplate kepler;
    private final Bucket files;
    private final EntityManager entities;

    DocumentController(KeplerTemplate kepler, EntityManager entities) {
        this.kepler = kepler;
        this.files = kepler.bucket("files");
        this.entities = entities;
    }

    @PostMapping("/documents")
    @Transactional
    String upload(@RequestParam MultipartFile file) {
        Document document = new Document();
        document.fileKey = kepler.store(files, "documents/", file).key(); // after a rollback, a sweep removes the file
        document.name = file.getOriginalFilename();
        entities.persist(document);
        return document.id.toString();
    }

    @GetMapping("/documents/{id}")
    ResponseEntity<Resource> download(@PathVariable UUID id, RequestEntity<Void> request) throws IOException {
        Document document = find(id);
        return kepler.respond(files, document.fileKey, request, document.name);
    }

    @DeleteMapping("/documents/{id}")
    @Transactional
    void delete(@PathVariable UUID id) {
        entities.remove(find(id)); // a sweep removes the file
    }

    private Document find(UUID id) {
        return Optional.ofNullable(entities.find(Document.class, id))
                .orElseThrow(() -> new ResponseStatusException(HttpStatus.NOT_FOUND));
    }
}
