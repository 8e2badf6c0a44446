// Package view is the read model. It turns the replicated state into the views that every interface
// renders: Admin gRPC, clusterctl, the HTTP API, the web UI and the metrics. Derived facts that several
// interfaces show, such as the owner of an application or the reason why it is pending, belong here.
//
// A [Reader] returns views as the messages of the Admin service. Functions such as [AppOf] convert them to
// the JSON types of clusterctl and the HTTP API. clusterctl calls these functions on replies from masters
// of the previous release too, so they must not depend on fields that those do not send.
//
// Removing or renaming a documented JSON key is a break, see "Compatibility" in CONTRIBUTING.md. Lists are
// never null, unknown values are "" or null, and memory is in MiB.
package view
