package admin

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

var (
	// javaZones are the names that Java has besides the time zone database: ZoneId.SHORT_IDS, and those of System V.
	javaZones = strings.Fields(`Z UT
		ACT AET AGT ART AST BET BST CAT CNT CST CTT EAT ECT EST HST IET IST JST MIT MST NET NST PLT PNT PRT PST SST VST
		SystemV/AST4 SystemV/AST4ADT SystemV/CST6 SystemV/CST6CDT SystemV/EST5 SystemV/EST5EDT SystemV/HST10
		SystemV/MST7 SystemV/MST7MDT SystemV/PST8 SystemV/PST8PDT SystemV/YST9 SystemV/YST9YDT`)
	// goZones are the names that only Go accepts.
	goZones = []string{"Local", "Factory", "ROC"}
	// zoneRegion leaves out the other files of a host's database, such as localtime and posix/Europe/Berlin.
	zoneRegion = regexp.MustCompile(`^[A-Z][\w+-]*(/[\w+-]+)*$`)
	// zoneOffset has the forms of ZoneOffset.of, and the single digits around a colon that Spark pads.
	zoneOffset = regexp.MustCompile(
		`^(?:UTC|UT|GMT)?[+-](?:(\d\d?)(:\d|(?::[0-5]\d){0,2})|(\d\d)((?:[0-5]\d){1,2}))$`)
)

// checkTimeZone returns an error for a value that Spark's DateTimeUtils.getZoneId rejects, such as Europe/Berln or EDT.
func checkTimeZone(zone string) error {
	if !isTimeZone(zone) && !strings.Contains(zone, "${") {
		return fmt.Errorf("unknown time zone %.80q in %s: use a region such as America/New_York, or an offset such "+
			"as -05:00", zone, appconf.SQLSessionTimeZoneKey)
	}
	return nil
}

func isTimeZone(zone string) bool {
	if parts := zoneOffset.FindStringSubmatch(zone); parts != nil {
		const maxHours = 18
		hours, _ := strconv.Atoi(parts[1] + parts[3]) // it has one or two digits
		return hours < maxHours || hours == maxHours && strings.Trim(parts[2]+parts[4], ":0") == ""
	}
	if slices.Contains(javaZones, zone) {
		return true
	}
	_, err := time.LoadLocation(zone)
	return err == nil && zoneRegion.MatchString(zone) && !slices.Contains(goZones, zone)
}
