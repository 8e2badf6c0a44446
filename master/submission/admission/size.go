package admission

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
)

// referenceBytes is what Java serialization stores for a repeated string.
const referenceBytes = 5

// checkSize returns an error if a submission, or one of its values, is too large. The error names the value
// without showing it, since it may be a secret.
func checkSize(limits config.SubmissionLimits, c fsm.Submission) error {
	var total int
	var largest value
	mayExceed := func(description []byte) bool {
		size := int64(len(description))
		// At worst, half of it is one string, and the other half has references to that.
		expanded := (size / 2) * (size / 2 / referenceBytes)
		mayExceedValue := limits.ValueBytes > 0 && size > limits.ValueBytes
		mayExceedTotal := limits.Bytes > 0 && expanded > limits.Bytes
		return mayExceedValue || mayExceedTotal
	}
	switch c := c.(type) {
	case *fsm.SubmitDriver:
		total = len(c.Driver.Description)
		if c.Driver.Workload() == fsm.WorkloadDetachedJob { // it has no description
			total = len(c.Driver.AppName) + len(c.Driver.User)
			largest.add("the name", len(c.Driver.AppName))
		}
		if mayExceed(c.Driver.Description) {
			if d, err := messages.DecodeDriverDescription(c.Driver.Description, javaser.DefaultLimits()); err == nil {
				largest.add("the application's URL", len(d.JarURL))
				largest.addCommand(d.Command)
			}
		}
	case *fsm.RegisterApplication:
		total = len(c.App.Description) + len(c.App.DriverRef)
		if mayExceed(c.App.Description) {
			if d, err := messages.DecodeApplicationDescription(c.App.Description, javaser.DefaultLimits()); err == nil {
				largest.add("the name", len(d.Name))
				largest.addCommand(d.Command)
			}
		}
	case *fsm.RegisterTaskApp:
		total = len(c.App.Description) + len(c.App.Name) + len(c.App.User)
		largest.add("the name", len(c.App.Name))
	}
	total = max(total, largest.sum)
	const advice = "pass large data in a file, or ask an administrator to raise"
	switch {
	case limits.ValueBytes > 0 && int64(largest.size) > limits.ValueBytes:
		return fmt.Errorf("submission too large: %s has %s bytes, and the limit for one value is %s; %s %s",
			largest.name, units.Count(largest.size), units.Bytes(limits.ValueBytes), advice, config.KeyMaxValueSize)
	case limits.Bytes > 0 && int64(total) > limits.Bytes:
		return fmt.Errorf("submission too large: its arguments, properties and environment have %s bytes, "+
			"and the limit is %s; %s %s", units.Count(total), units.Bytes(limits.Bytes), advice,
			config.KeyMaxSubmissionSize)
	}
	return nil
}

// value is the largest value that was added to it.
type value struct {
	name string
	size int
	sum  int // of the arguments, JVM options and environment variables
}

func (v *value) add(name string, size int) {
	if size > v.size {
		v.name = name
		v.size = size
	}
}

// addCommand adds the strings that the process of a command is started with.
func (v *value) addCommand(c messages.Command) {
	driverspec.CommandOf(&c).DeleteFunc(func(key, text string) bool {
		v.add(fmt.Sprintf("property %.80q", key), len(driverspec.Option(key, text)))
		return true
	})
	for _, option := range c.JavaOpts {
		v.add("a JVM option", len(option))
		v.sum += len(option)
	}
	for name, text := range c.Environment {
		v.add(fmt.Sprintf("environment variable %.80q", name), len(name)+len("=")+len(text))
		v.sum += len(name) + len(text)
	}
	for _, argument := range c.Arguments {
		v.add("an argument", len(argument))
		v.sum += len(argument)
	}
}
