package master

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
)

func TestAPIUploadsAndSubmits(t *testing.T) {
	t.Parallel()
	g := openGuarded(t, func(c *Config) { c.Spark.Files.UploadQuota = 10 << 20 })
	as := func(user string, role fsm.Role) apiCaller { return apiCaller{t, g.WebURL(), g.token(user, role)} }
	ana, bob := as("ana", fsm.RoleSubmitter), as("bob", fsm.RoleAdministrator)
	script := strings.Repeat("#\n", 9<<19) // larger than any other request
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(script)))

	as("eve", fsm.RoleViewer).expect("PUT /v1/uploads/a.py", "x", 403, "submitter")
	ana.expect("PUT /v1/uploads/a%0A.py", "x", 400, "invalid upload name")
	ana.expect("PUT /v1/uploads/a.py?sha256="+digest, "x", 400, "checksum mismatch")
	ana.expect("PUT /v1/uploads/__init__.py", "", 201, `"size":0`)
	url := apiResult[struct{ URL string }](ana, "PUT /v1/uploads/my%20etl.py", script).URL
	if url != "upload://"+digest+"/my%20etl.py" {
		t.Fatal(url)
	}
	ana.expect("PUT /v1/uploads/b.py", "x", 201, "")
	ana.expect("PUT /v1/uploads/c.py", "y", 201, "")
	ana.expect("PUT /v1/uploads/d.py", "z", 201, "")
	ana.expect("PUT /v1/uploads/e.py", "!", 409, "upload quota exceeded")

	submission := `{"appResource": "` + url + `"}`
	bob.expect("POST /v1/drivers", submission, 400, "upload the file again")
	bob.expect("POST /v1/drivers", `{"appResource": "local:/a.py", "properties": {"spark.files": "`+url+`"}}`, 400,
		"upload the file again")
	ana.expect("POST /v1/drivers", `{"appResource": "upload://a.py"}`, 400, "upload://SHA256/NAME")
	id := apiResult[view.Submitted](ana, "POST /v1/drivers", submission).Driver
	d, _ := g.fsm.State().Driver(id)
	if fmt.Sprint(d.Uploads) != "&{ana ["+digest+"]}" || d.Program != "my etl.py" {
		t.Errorf("%s has the uploads %v", d.Program, d.Uploads)
	}
	if stock := (&fsm.Worker{Kind: fsm.WorkerJVM}); stock.HasLabels(d.Shape().Labels) {
		t.Error("a stock Spark worker, which cannot download it, may get the driver")
	}
}
