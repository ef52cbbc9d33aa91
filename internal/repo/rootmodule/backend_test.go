package rootmodule

import (
	"testing"
	"testing/fstest"
)

func TestHasEmptyLocalBackend(t *testing.T) {
	t.Parallel()
	block := func(text string) string { return "terraform {\n" + text + "\n}\n" }
	local := block(`backend "local" {}`)
	for name, tc := range map[string]struct {
		files map[string]string
		want  bool
	}{
		"empty":      {map[string]string{"main.tf": local}, true},
		"JSON":       {map[string]string{"main.tf.json": `{"terraform": {"backend": {"local": {}}}}`}, true},
		"no block":   {map[string]string{"main.tf": block("")}, false},
		"path":       {map[string]string{"main.tf": block(`backend "local" { path = "a" }`)}, false},
		"s3":         {map[string]string{"main.tf": block(`backend "s3" {}`)}, false},
		"overridden": {map[string]string{"main.tf": local, "override.tf": block("cloud {}")}, false},
		"shadowed":   {map[string]string{"main.tf": local, "main.tofu": block(`backend "s3" {}`)}, false},
		"invalid":    {map[string]string{"main.tf": local, "override.tf": "terraform {"}, false},
	} {
		dir := fstest.MapFS{}
		for file, text := range tc.files {
			dir[file] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := HasEmptyLocalBackend(dir, "tofu"); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}
