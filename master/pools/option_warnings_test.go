package pools

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

func TestWarningsOfOptions(t *testing.T) {
	for _, c := range [][4]string{
		{"kubernetes", "patch", `{"tolerations": []}`, "neither spec nor metadata"},
		{"kubernetes", "patch", `{"spec": {"containers": [{"name": "spark"}]}}`, "is named worker"},
		{"kubernetes", "patch", `{"spec": {"containers": [{"name": "worker"}, {"name": "a", "image": "b"}]}}`},
		{"kubernetes", "owner", "spark", "KIND/NAME"}, {"kubernetes", "owner", "serviceaccount/spark"},
		{"ec2", "securityGroups", "web,db", "group IDs"}, {"ec2", "securityGroups", "sg-1a, sg-2b"},
		{"ec2", "subnet", "subnet-1,subnet-2", "one subnet"}, {"ec2", "region", "us-east-1a", "a region"},
		{"ec2", "launchTemplate", "lt-0abc1234def567890", "an ID"}, {"ec2", "launchTemplate", "lt-spark"},
		{"ec2", "image", "ami-1", "instanceType"},
	} {
		got := OptionWarnings(&fsm.PoolSpec{Provider: c[0], Options: map[string]string{c[1]: c[2]}})[c[1]]
		if !strings.Contains(got, c[3]) || c[3] == "" && got != "" {
			t.Errorf("%q: got %q", c, got)
		}
	}
}
