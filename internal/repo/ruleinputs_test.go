package repo

import "testing"

func TestNamesDocument(t *testing.T) {
	for script, want := range map[string]bool{
		"tflint":                     false,
		"cat NOTES.md":               false,
		"sh ../README.md":            true,
		`markdownlint "**/*.md"`:     true,
		`sh "$NAME.md"`:              true,
		`sh "$(basename "$PWD")".md`: true,
	} {
		if namesDocument(script, "app/README.md") != want {
			t.Errorf("%s: want %t", script, want)
		}
	}
}
