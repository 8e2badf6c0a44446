package shell

import "testing"

func TestQuotePowerShell(t *testing.T) {
	for text, want := range map[string]string{
		`C:\Users\O'Neil\$x "y"`: `'C:\Users\O''Neil\$x "y"'`,
		"O\u2019Neil":            `'O' + [char]0x2019 + 'Neil'`,
		"\n":                     `'' + [char]0xA + ''`,
		"\U0001F525":             `'' + [char]0xD83D + '' + [char]0xDD25 + ''`,
	} {
		if got := QuotePowerShell(text); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
