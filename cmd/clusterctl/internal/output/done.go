package output

// Done is the result of a command that returns nothing but success.
type Done struct {
	ID   string `json:"id"`
	Done string `json:"done"` // what was done
	Note string `json:"note"`
}

func (d *Done) Table(t *Table) {
	if t.Line("%s: %s", d.ID, d.Done); d.Note != "" {
		t.Line("%s", d.Note)
	}
}

// Results are the results of a command with several ids.
type Results struct {
	Results []*Done `json:"results"`
}

func (r *Results) Table(t *Table) {
	for _, d := range r.Results {
		d.Table(t)
	}
}
