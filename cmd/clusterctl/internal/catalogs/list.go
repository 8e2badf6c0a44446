package catalogs

import (
	"maps"
	"slices"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Catalog describes a team catalog in JSON.
type Catalog struct {
	Name       string            `json:"name"`
	Group      string            `json:"group"`
	Default    bool              `json:"default"` // of its group
	Format     string            `json:"format"`
	Warehouse  string            `json:"warehouse"`
	Properties map[string]string `json:"properties"`
	Secrets    map[string]string `json:"secrets"` // the names of its group's secrets, by variable
	Updated    view.Time         `json:"updated"`
	UpdatedBy  string            `json:"updatedBy"`
}

// Of returns the JSON of a catalog.
func Of(c *clusterpb.TeamCatalog) *Catalog {
	p := c.GetProperties()
	out := &Catalog{Name: c.GetName(), Group: c.GetGroup(), Default: c.GetGroupDefault(), Format: teamcatalog.Format(p),
		Warehouse: teamcatalog.Warehouse(p), Properties: teamcatalog.OnWorker(p), Secrets: map[string]string{},
		Updated: view.Time(c.GetUpdatedMs()), UpdatedBy: c.GetUpdatedBy()}
	maps.Copy(out.Secrets, c.GetSecrets())
	return out
}

// Table implements output.Result.
func (c *Catalog) Table(t *output.Table) {
	t.Rows(listHeading, [][]string{c.row()})
	var settings, secrets [][]string
	for _, key := range slices.Sorted(maps.Keys(c.Properties)) {
		settings = append(settings, []string{key, c.Properties[key]})
	}
	for _, variable := range slices.Sorted(maps.Keys(c.Secrets)) {
		secrets = append(secrets, []string{variable, c.Group + "/" + c.Secrets[variable]})
	}
	t.Line("")
	t.Rows([]string{"SETTING", "VALUE"}, settings)
	if len(secrets) > 0 {
		t.Line("")
		t.Rows([]string{"VARIABLE", "SECRET"}, secrets)
	}
}

var listHeading = []string{"CATALOG", "GROUP", "GROUP DEFAULT", "FORMAT", "WAREHOUSE"}

func (c *Catalog) row() []string {
	isDefault := "no"
	if c.Default {
		isDefault = "yes"
	}
	return []string{c.Name, c.Group, isDefault, c.Format, c.Warehouse}
}

// List is a list of team catalogs in JSON.
type List struct {
	Catalogs []*Catalog `json:"catalogs"`
	// OwnDefault is the catalog that the caller gets without selecting one; empty for none.
	OwnDefault string `json:"ownDefault"`
	// DefaultNote says why the caller's default catalog does not apply to all of their work.
	DefaultNote string `json:"defaultNote"`
}

// ListOf returns the JSON of a list of catalogs.
func ListOf(reply *clusterpb.ListCatalogsReply) *List {
	list := &List{Catalogs: []*Catalog{}, OwnDefault: reply.GetOwnDefault(), DefaultNote: reply.GetDefaultNote()}
	for _, c := range reply.GetCatalogs() {
		list.Catalogs = append(list.Catalogs, Of(c))
	}
	return list
}

// Table implements output.Result.
func (l *List) Table(t *output.Table) {
	if len(l.Catalogs) == 0 {
		t.Line("No team catalogs that you can use. An administrator adds one with: clusterctl catalog create NAME")
		return
	}
	var rows [][]string
	for _, c := range l.Catalogs {
		rows = append(rows, c.row())
	}
	t.Rows(listHeading, rows)
	if l.OwnDefault != "" {
		t.Line("")
		t.Line("Your default catalog is %s.", l.OwnDefault)
	}
	if l.DefaultNote != "" {
		t.Line("")
		t.Line("%s", l.DefaultNote)
	}
}
