// Package turns tests how drivers take turns at a private catalog or a group's catalog
// (CatalogTurns.java), with real JVMs but without a cluster. Most of its tests need only Derby's
// jars. They have the tag realspark.
package turns
