package tidy

import (
	"os"
	"regexp"
	"testing"

	"github.com/bmatcuk/doublestar/v4"
)

// TestManualIndex requires an entry for each page, because the site builds its navigation from them.
func TestManualIndex(t *testing.T) {
	index, err := os.ReadFile("../../docs/README.md")
	if err != nil {
		t.Fatal(err)
	}
	entries := map[string]int{"README.md": 1}
	for _, m := range regexp.MustCompile(`(?m)^- \[.+?\]\(([\w/-]+\.md)\)`).FindAllStringSubmatch(string(index), -1) {
		entries[m[1]]++
	}
	pages, err := doublestar.Glob(os.DirFS("../../docs"), "**/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range pages {
		if entries[page] != 1 {
			t.Errorf("docs/README.md has %d list entries for %s, want 1", entries[page], page)
		}
	}
}
