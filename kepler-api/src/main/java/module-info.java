/** The API of KeplerFS for applications, and three SPIs whose implementations an application can replace. */
@SuppressWarnings("module") // the modules that get the settings are compiled after this one
module io.keplerfs {
    requires static java.sql;
    requires java.xml;
    requires static org.jspecify;
    requires static org.junit.jupiter.api;

    exports io.keplerfs;
    exports io.keplerfs.admin;
    exports io.keplerfs.folder;
    exports io.keplerfs.junit;
    exports io.keplerfs.jdbc;
    exports io.keplerfs.lock;
    exports io.keplerfs.nio;
    exports io.keplerfs.profile;
    exports io.keplerfs.settings to
            io.keplerfs.cli,
            io.keplerfs.impl;
    exports io.keplerfs.spi;
    exports io.keplerfs.text to
            io.keplerfs.cli,
            io.keplerfs.impl;
    exports io.keplerfs.values;
    exports io.keplerfs.work to
            io.keplerfs.impl;

    opens io.keplerfs.junit to
            org.junit.platform.commons;

    uses io.keplerfs.KeplerProvider;
    uses io.keplerfs.admin.SalvageProvider;

    provides java.net.spi.URLStreamHandlerProvider with
            io.keplerfs.nio.KeplerUrlHandlerProvider;
    provides java.nio.file.spi.FileSystemProvider with
            io.keplerfs.nio.KeplerFileSystemProvider;
}
