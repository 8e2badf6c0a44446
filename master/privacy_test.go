package master

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/cluster"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// getAs returns the status and the body of a page.
func getAs(t *testing.T, token, url string) (int, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+token)
	response, err := restHTTP.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(body)
}

// Everybody sees a driver, unless spark.acls.enable hides it. Only its readers get its logs and settings.
func TestWhoReadsADriver(t *testing.T) {
	t.Parallel()
	for name, acls := range map[string]bool{"default": false, "spark.acls.enable": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := openGuarded(t, func(c *Config) { c.Spark.ACLs.Enabled = acls })
			ana := g.managedToken("ana")
			shared := cluster.Admission{ViewUsers: []string{"eve"}, ViewGroups: []string{"audit"}}
			driver, err := submitDriverWith(t.Context(), g.conn(ana), "", shared)
			if err != nil {
				t.Fatal(err)
			}
			job, err := submitJobWith(t.Context(), g.conn(ana), "", shared)
			if err != nil {
				t.Fatal(err)
			}
			for user, token := range map[string]string{"the owner": ana, "a named user": g.managedToken("eve"),
				"a member": g.managedToken("joe", "audit"), "an operator": g.token("op", fsm.RoleOperator)} {
				t.Run(user, func(t *testing.T) { checkReads(t, g, token, driver, job, true, true) })
			}
			t.Run("another user", func(t *testing.T) {
				checkReads(t, g, g.managedToken("bob", "analytics"), driver, job, !acls, false)
			})
			for _, role := range []fsm.Role{fsm.RoleViewer, fsm.RoleSubmitter} {
				t.Run("the token of a "+role.String(), func(t *testing.T) {
					checkReads(t, g, g.token("prometheus", role), driver, job, !acls, false)
				})
			}
		})
	}
}

func checkReads(t *testing.T, g *guarded, token, driver, job string, sees, reads bool) {
	conn := g.conn(token)
	admin := clusterpb.NewAdminClient(conn)
	shown, err := admin.ShowDriver(t.Context(), &clusterpb.ShowDriverRequest{Id: driver})
	if (err == nil) != sees || !reads && strings.Contains(shown.String(), "private-") {
		t.Errorf("ShowDriver: %v, %v", shown, err)
	}
	list, err := admin.ListDrivers(t.Context(), &clusterpb.ListDriversRequest{})
	if err != nil || strings.Contains(list.String(), driver) != sees {
		t.Errorf("ListDrivers: %v, %v", list, err)
	}
	_, err = admin.ReadLog(t.Context(), &clusterpb.ReadLogRequest{DriverId: driver, LogType: "stdout"})
	if (status.Code(err) != codes.PermissionDenied) != reads {
		t.Errorf("ReadLog: %v", err)
	}
	if _, err = clusterpb.NewJobsClient(conn).ShowJob(t.Context(), &clusterpb.JobRef{Id: job}); (err == nil) != reads {
		t.Errorf("ShowJob: %v", err)
	}
	for _, url := range []string{g.WebURL() + "/driver/?driverId=", g.WebURL() + "/v1/drivers/",
		"http://" + local(g.restPort) + "/v1/submissions/status/"} {
		code, body := getAs(t, token, url+driver)
		// Like Spark's, the page and the REST protocol report an unknown driver with status 200.
		unknown := strings.Contains(body, `"success" : false`) || strings.Contains(body, "not found</title>")
		if (code == http.StatusOK && !unknown) != sees {
			t.Errorf("%s: %d %.300q", url, code, body)
		}
		if private := strings.Contains(body, "private-"); private != reads && (private || strings.HasSuffix(url, "=")) {
			t.Errorf("%s has its arguments or settings: %v", url, private)
		}
	}
	for _, path := range []string{"/log/?logType=stdout&driverId=", "/logPage/?logType=stdout&driverId="} {
		if code, body := getAs(t, token, g.WebURL()+path+driver); (code != http.StatusForbidden) != reads {
			t.Errorf("%s: %d %.300q", path, code, body)
		}
	}
}
