package workers

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
)

// nameAfterDriver has a driver's application take the driver's ID for its name, as Spark's Master
// does with spark.master.useDriverIdAsAppName.enabled (Master.maybeUpdateAppName).
func nameAfterDriver(d *messages.DriverDescription, id string) {
	driverspec.CommandOf(&d.Command).Set(appconf.AppNameKey, id)
}

// namedAfterDriver returns the record of a driver whose description names its application so. One
// that cannot be read is returned as it is: its worker reports what is wrong with it.
func namedAfterDriver(d *fsm.Driver) *fsm.Driver {
	description, err := messages.DecodeDriverDescription(d.Description, javaser.DefaultLimits())
	if err != nil {
		return d
	}
	nameAfterDriver(description, d.ID)
	description.Tree = nil // encoded from the fields
	tables := releases.Tables()
	encoded, err := messages.EncodeDriverDescription(description, messages.Env{Classes: tables[len(tables)-1]})
	if err != nil {
		return d
	}
	named := *d
	named.Description, named.AppName = encoded, d.ID
	return &named
}
