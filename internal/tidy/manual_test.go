package tidy

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/support/manual"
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

// TestReleasedAddresses keeps the pages and anchors that released programs print.
func TestReleasedAddresses(t *testing.T) {
	list, err := os.ReadFile("testdata/released-pages.txt")
	if err != nil {
		t.Fatal(err)
	}
	for address := range strings.FieldsSeq(string(list)) {
		if _, err := manual.Read(os.DirFS("../../docs"), manual.ParseAddress(address)); err != nil {
			t.Errorf("a released program prints %s: %v", address, err)
		}
	}
}

// TestMovedPages requires each row of the table to lead from a missing page to an existing page.
func TestMovedPages(t *testing.T) {
	table, err := os.ReadFile("../../docs/moved.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(table)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		row := strings.Fields(line)
		if len(row) != 2 {
			t.Fatalf("docs/moved.txt: %q is not two addresses", line)
		}
		if found, err := manual.Locate(os.DirFS("../../docs"), manual.Address{Page: row[0]}); err != nil || found.Page != row[1] {
			t.Errorf("docs/moved.txt: %s leads to %s, want %s: %v", row[0], found.Page, row[1], err)
		}
		checkTarget(t, "docs/moved.txt", "../../docs/"+row[1])
	}
}
