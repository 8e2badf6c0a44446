package doctor

import (
	"fmt"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/fsm/startretry"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// failedStarts returns a warning for each driver that has been unable to start for long.
func failedStarts(drivers []*clusterpb.DriverView, now time.Time) (all []diagnose.Finding) {
	for _, v := range drivers {
		if v.GetStartRetry() == nil {
			continue
		}
		failing := now.Sub(time.UnixMilli(v.GetStartRetry().GetSinceMs()))
		if failing < startretry.Long {
			continue
		}
		driver := view.DriverOf(v)
		all = append(all, diagnose.Finding{Check: "drivers", Level: diagnose.Warning, Where: driver.ID,
			Text: fmt.Sprintf("%.60q of %s has been unable to start for %s: %s", driver.Name(), v.GetUser(),
				failing.Round(time.Second), driver.StartRetry.Text()),
			Advice: "repair the cause, or end the attempts with clusterctl driver kill " + driver.ID})
	}
	return all
}
