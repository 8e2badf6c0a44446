// Package writers tests SafeWrites.java and DeltaRefusals.java with Spark, Delta Lake and an object store, but without
// a cluster. Its tests have the build tag recipes.
package writers
