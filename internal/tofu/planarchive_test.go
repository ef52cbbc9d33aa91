package tofu

import (
	"path/filepath"
	"reflect"
	"testing"
)

func TestUnstageEditsOnlyKnownFormats(t *testing.T) {
	for _, tt := range []struct {
		name, entry, content string
		accepted             bool
	}{
		{name: "schemas", entry: schemasEntry, content: "{}", accepted: true},
		{name: "unknown entry", entry: "tfsignature", content: "x"},
		{name: "version 4", entry: planEntry, content: "\x08\x04"},
	} {
		s := NewSession(Config{Dir: t.TempDir()})
		file := filepath.Join(s.dir, "plan")
		written := map[string][]byte{planEntry: []byte("\x08\x03"), stateEntry: []byte("planned")}
		written[tt.entry] = []byte(tt.content)
		if err := writeArchive(file, written); err != nil {
			t.Fatal(err)
		}

		err := s.Unstage(file, []byte("note"), func([]byte) ([]byte, error) { return []byte("edited"), nil })
		want := written
		if tt.accepted {
			want = map[string][]byte{planEntry: written[planEntry], stateEntry: []byte("edited"), plannedStateEntry: []byte("planned"), noteEntry: []byte("note")}
		}
		if got, _ := readArchive(file); (err == nil) != tt.accepted || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %q, %v", tt.name, got, err)
		}
	}
}
