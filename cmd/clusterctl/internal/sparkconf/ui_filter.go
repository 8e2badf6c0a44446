package sparkconf

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/internal/jvm/jars"
)

// installUIFilter stores the classes of the UI filter in dir, or removes them. spark-env.sh enables the
// filter if it finds them.
func installUIFilter(dir string, enabled bool) error {
	if !enabled {
		return errors.Join(os.RemoveAll(filepath.Join(dir, "firesteel", "javax")),
			os.RemoveAll(filepath.Join(dir, "firesteel", "jakarta")))
	}
	return installClasses(dir, jars.UIFilter)
}
