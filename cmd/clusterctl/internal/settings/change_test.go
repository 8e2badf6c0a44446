package settings

import (
	"encoding/binary"
	"maps"
	"strings"
	"testing"
	"unicode/utf16"
)

func TestImportOfFilesAsUsersSaveThem(t *testing.T) {
	const clean = "spark.sql.session.timeZone Asia/Tokyo\n# a comment\n\nspark.local.dir /scratch\n" +
		"spark.my.password hunter2\nspark.master.ui.title Zürich\n"
	windows := "\uFEFF" + strings.ReplaceAll(clean, "\n", "\r\n")
	wide, err := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(windows)))
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"spark.sql.session.timeZone": "Asia/Tokyo", "spark.master.ui.title": "Zürich"}
	for name, text := range map[string]string{
		"clean": clean, "BOM and CRLF": windows, "UTF-16": string(wide), "no last newline": strings.TrimSpace(clean),
		"Latin-1": strings.ReplaceAll(clean, "ü", "\xfc"), "equals signs": strings.ReplaceAll(clean, " ", " = "),
		"tabs and trailing blanks": strings.NewReplacer(" ", "\t", "\n", " \n  ").Replace(clean),
		"continued line":           strings.ReplaceAll(clean, "Asia/", "Asia/\\\n  "),
	} {
		got, skipped, err := ParseFile([]byte(text))
		if err != nil || !maps.Equal(got, want) || len(skipped) != 2 {
			t.Errorf("%s: stored %v and skipped %q, %v; want %v and two skipped", name, got, skipped, err, want)
		}
	}
}
