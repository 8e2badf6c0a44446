package serverjar

import (
	"path/filepath"
	"strings"
)

// LossFile is the name of the file in the directory of a Spark executor that has one word for what its loss would cost.
// LossReporter.java pads the word to lossSize bytes and overwrites it in place, which works on a full disk too.
const LossFile = ".firesteel-loss"

const lossSize = 16

// ReadLoss returns the word in the LossFile of a directory; "" if there is none.
func ReadLoss(dir string) string {
	return strings.TrimSpace(read(filepath.Join(dir, LossFile), lossSize))
}
