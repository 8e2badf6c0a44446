// Package config reads Apache Spark's own settings for the two standalone
// daemons, so that an operator's spark-defaults.conf, SPARK_*_OPTS and
// environment keep their meaning when Firesteel takes the place of Spark's
// Master and Worker.
//
// It loads the properties file and the -D options with Spark's precedence,
// converts values by Spark's rules (JavaUtils, ConfigBuilder), and returns two
// typed results: [Master] and [Worker].
//
// Firesteel's own command line is not read here: cmd/clusterd does so and passes
// its values as MasterFlags and WorkerFlags. Nor are the settings of
// applications, which are part of an application's description.
//
// # Stored settings
//
// The replicated state stores the site's settings as one map, so that a replaced master or a
// restored cluster has them too. A host's own files take precedence, so masters gossip a digest of
// their effective settings to detect differences. [ScopeOf] excludes the settings that belong to a
// host, such as accounts and programs, so that no API call can gain root there.
//
// Masters read the properties of applications from the state at each submission, after a read
// barrier. A daemon reads its own settings only at its start, from a copy in its data directory, so
// starting never needs a quorum. A worker that lacks the cluster's storage or libraries reports a
// broken installation, so that it gets no work that would fail there.
package config
