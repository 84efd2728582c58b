package io.keplerfs.paths;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.NIOFSDirectory;

/** Uses Lucene with its default lock. */
final class SearchIndex {
    static final String WRITTEN = "index is written";
    static final int DOCUMENTS = 200;

    private SearchIndex() {}

    static IndexWriter openWriter(Path directory) throws IOException {
        return new IndexWriter(new NIOFSDirectory(directory), new IndexWriterConfig());
    }

    static void add(IndexWriter writer, String word) throws IOException {
        for (int number = 0; number < DOCUMENTS; number++) {
            Document document = new Document();
            document.add(new TextField("text", word + " number " + number, Field.Store.YES));
            writer.addDocument(document);
        }
    }

    /** Commits twice, and flushes a third segment that no commit names. The writer keeps its lock. */
    static void writeAndKeepOpen(Path directory) throws IOException {
        IndexWriter writer = openWriter(directory);
        for (int commit = 0; commit < 2; commit++) {
            add(writer, "committed");
            writer.commit();
        }
        add(writer, "uncommitted");
        writer.flush();
        System.out.println(WRITTEN);
    }

    static int count(Path directory, String word) throws IOException {
        try (Directory index = new NIOFSDirectory(directory);
                DirectoryReader reader = DirectoryReader.open(index)) {
            return new IndexSearcher(reader).count(new TermQuery(new Term("text", word)));
        }
    }
}
