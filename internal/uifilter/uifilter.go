// Package uifilter describes the servlet filter that closes the web UI of a cluster-mode driver to everybody
// but the masters' proxy. Spark 3 ships no filter that checks a secret, so workers add this one to the
// driver's class path and to spark.ui.filters.
package uifilter

import "encoding/hex"

// Variable is the environment variable from which the filter reads the driver's token.
const Variable = "FIRESTEEL_DRIVER_UI_TOKEN"

// Token returns the bearer token for a secret; "" if there is none.
func Token(secret []byte) string { return hex.EncodeToString(secret) }
