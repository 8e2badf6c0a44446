package doctor

import (
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/overview"
	"github.com/firesteel/firesteel/lib/units"
)

const filesCheck = "files"

// storedFiles returns the work whose files too few masters have, and the masters that cannot copy
// them.
func (d *doctor) storedFiles() []diagnose.Finding {
	files := d.status.StoredFiles
	if files == nil {
		return nil
	}
	var out []diagnose.Finding
	for _, shortage := range files.Shortages {
		out = append(out, shortageFinding(shortage, files.WantedCopies))
	}
	for _, m := range files.Masters {
		if m.Problem != "" {
			out = append(out, diagnose.Finding{Check: filesCheck, Level: diagnose.Warning, Where: "master " + m.ID,
				Text: m.Problem, Advice: "see the master's log; it retries by itself"})
		}
	}
	if len(out) == 0 {
		out = append(out, diagnose.Finding{Check: filesCheck, Text: fmt.Sprintf("%s in use, each on at least %s",
			units.Plural(files.Needed, "stored file"), units.Plural(files.WantedCopies, "master"))})
	}
	return out
}

func shortageFinding(s overview.FileShortage, wanted int32) diagnose.Finding {
	f := diagnose.Finding{Check: filesCheck, Level: diagnose.Problem, Where: s.Work}
	switch unchecked := strings.Join(s.Unchecked, " or "); {
	case len(s.Masters) > 0:
		f.Level = diagnose.Warning
		f.Text = fmt.Sprintf("%s on fewer than %d masters: only on %s", units.Plural(s.Files, "stored file"), wanted,
			strings.Join(s.Masters, ", "))
		f.Advice = "do not remove or replace a master until the others have copied the files"
	case unchecked != "":
		f.Text = "stored file unavailable: no reachable master has a complete copy, so it cannot start"
		f.Advice = "start " + unchecked + ", which may have the file"
	default:
		f.Text = "stored file lost: no master has a complete copy, so it cannot start"
		f.Advice = "submit it again with its files, or restore them with clusterctl snapshot restore --keep"
	}
	return f
}
