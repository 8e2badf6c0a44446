package launch

import (
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// droppedEnvNotice returns the paragraph of a driver's log that names the submitter's variables that the
// master dropped, or "" if there are none.
func (s DriverSpec) droppedEnvNotice() string {
	names := driverspec.CommandOf(&s.Command).Get(appconf.DroppedEnvKey)
	if names == "" {
		return ""
	}
	return fmt.Sprintf("Environment variables not inherited from the submitting host: %s.\n"+
		"The worker's values apply. To set one for the driver, submit with --conf %sNAME=VALUE.\n\n",
		strings.ReplaceAll(names, ",", ", "), driverspec.DriverEnvPrefix)
}
