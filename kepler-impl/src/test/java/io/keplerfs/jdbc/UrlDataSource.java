package io.keplerfs.jdbc;

import java.lang.reflect.Proxy;
import java.sql.DriverManager;
import javax.sql.DataSource;

/** Opens a new connection to any database for each call. */
final class UrlDataSource {
    private UrlDataSource() {}

    static DataSource of(String url) {
        return (DataSource) Proxy.newProxyInstance(
                UrlDataSource.class.getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, getConnection, arguments) -> DriverManager.getConnection(url));
    }
}
