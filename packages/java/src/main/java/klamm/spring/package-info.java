/**
 * Adds the cluster of {@link klamm.KlammTest} to the application context of Spring tests. Spring
 * discovers it automatically.
 */
package klamm.spring;
