package httpapi

import (
	"encoding/json"

	"github.com/danielgtaylor/huma/v2"
	"github.com/firesteel/firesteel/lib/textfile"
)

// formats returns huma's JSON format, which also reads bodies as editors on Windows save them.
func formats() map[string]huma.Format {
	format := huma.DefaultJSONFormat
	format.Unmarshal = func(body []byte, into any) error {
		text, err := textfile.Decode(body)
		if err != nil {
			return err
		}
		return json.Unmarshal(text, into)
	}
	return map[string]huma.Format{"application/json": format, "json": format}
}
