/** The ways in: HTTP and S3. They reach files through kepler-api, as an application does. */
package io.keplerfs.gateway;
