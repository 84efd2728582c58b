/** The implementation: exports nothing, found through {@link java.util.ServiceLoader}. */
module io.keplerfs.impl {
    requires io.keplerfs;
    requires static com.google.errorprone.annotations;
    requires static org.jspecify;
    requires com.google.common;
    requires com.google.gson;
    requires static io.netty.buffer;
    requires static io.netty.codec;
    requires static io.netty.codec.http;
    requires static io.netty.common;
    requires static io.netty.handler;
    requires static io.netty.transport;
    requires java.sql;
    requires jdk.management;
    requires jdk.unsupported;
    requires static okhttp3;
    requires static okio;
    requires org.slf4j;
    requires org.xerial.sqlitejdbc;

    provides io.keplerfs.KeplerProvider with
            io.keplerfs.node.NodeProvider;
    provides io.keplerfs.admin.SalvageProvider with
            io.keplerfs.node.DirectorySalvageProvider;
}
