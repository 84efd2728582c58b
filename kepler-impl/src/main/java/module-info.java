/** The implementation: found through {@link java.util.ServiceLoader}. It exports only its integrations with other libraries. */
module io.keplerfs.impl {
    requires io.keplerfs;
    requires static com.dynatrace.hash4j;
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
    requires static java.desktop;
    requires java.sql;
    requires static jdk.jfr;
    requires jdk.management;
    requires jdk.unsupported;
    requires okhttp3;
    requires okio;
    requires org.slf4j;
    requires org.xerial.sqlitejdbc;
    requires static com.fasterxml.jackson.annotation;
    requires static jakarta.persistence;
    requires static jakarta.servlet;
    requires static micrometer.commons;
    requires static micrometer.core;
    requires static micrometer.observation;
    requires static org.hibernate.orm.core;
    requires static software.amazon.awssdk.auth;
    requires static software.amazon.awssdk.identity.spi;
    requires static software.amazon.awssdk.utils;
    requires static spring.beans;
    requires static spring.boot;
    requires static spring.boot.actuator;
    requires static spring.boot.autoconfigure;
    requires static spring.boot.health;
    requires static spring.context;
    requires static spring.core;
    requires static spring.jdbc;
    requires static spring.orm;
    requires static spring.test;
    requires static spring.tx;
    requires static spring.web;
    requires static spring.webmvc;

    exports io.keplerfs.micrometer;
    exports io.keplerfs.spring;

    opens io.keplerfs.spring;

    uses io.keplerfs.SeedProvider;

    provides io.keplerfs.KeplerProvider with
            io.keplerfs.node.NodeProvider;
    provides io.keplerfs.admin.SalvageProvider with
            io.keplerfs.node.salvage.DirectorySalvageProvider;
}
