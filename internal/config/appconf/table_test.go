package appconf

import (
	"slices"
	"testing"
)

func TestTableHasOnlyKnownHeadings(t *testing.T) {
	for name, r := range rows {
		if !slices.Contains([]Scope{Session, Python, Application, JVM, Tuning, Client, Cluster}, r.scope) {
			t.Errorf("%s has the unknown scope %q", name, r.scope)
		}
		if !slices.Contains([]string{"", locationTrait, catalogTrait, tablesTrait, processTrait}, r.trait) {
			t.Errorf("%s has the unknown trait %q", name, r.trait)
		}
	}
}

func TestLongestNameDecides(t *testing.T) {
	for key, want := range map[string]Scope{
		"": Session, "..": Session, "fs.s3a.endpoint": Session, "hive.exec.dynamic.partition": Session,
		"hive.other": JVM, "spark.sql.session.timeZone": Session, "spark.sql.extensions": JVM,
		"spark.shop.mode": Application, "spark.jarsOfShop": Application, "spark.driver.memory": Tuning,
		"spark.driver.port": Client, "spark.driver.extraClassPath": JVM, "spark.firesteel.service.hold": Cluster,
		"spark.firesteel.python.requirements.secret.A": Python,
	} {
		if got := ScopeOf(key); got != want {
			t.Errorf("scope of %q = %s, want %s", key, got, want)
		}
	}
}
