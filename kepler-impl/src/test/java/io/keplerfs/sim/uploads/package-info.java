/**
 * Tests sweeps against a model of an application and its database.
 *
 * <p>{@link io.keplerfs.sim.uploads.UploadsWorkload} draws what happens, {@link io.keplerfs.sim.uploads.ShopDatabase} has the rows and the
 * query, {@link io.keplerfs.sim.uploads.SweepingInstance} runs the real sweep and disturbs it, and {@link
 * io.keplerfs.sim.uploads.UploadLaws} says which files must exist.
 */
package io.keplerfs.sim.uploads;
