package view

import (
	"cmp"
	"strconv"
)

// Attribute is a labelled value in the details of an application or a driver.
type Attribute struct{ Label, Value string }

// admissionAttributes returns the attributes that applications and drivers share. It omits those that
// have their default value.
func admissionAttributes(owner, user, queue string, priority int32) []Attribute {
	out := []Attribute{{"User", cmp.Or(owner, user)}}
	if owner != "" && user != "" && user != owner {
		out = append(out, Attribute{"Spark user", user})
	}
	if queue != "" {
		out = append(out, Attribute{"Queue", queue})
	}
	if priority != 0 {
		out = append(out, Attribute{"Priority", strconv.Itoa(int(priority))})
	}
	return out
}
