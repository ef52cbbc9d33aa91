package providerhost

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
	"time"
)

func TestTypeSources(t *testing.T) {
	dir := t.TempDir()
	var plan bytes.Buffer
	archive := zip.NewWriter(&plan)
	if err := archive.AddFS(fstest.MapFS{
		"tfconfig/modules.json": {}, "tfconfig/m-child/main.tf": {Data: []byte(`resource "in_plan" "x" {}`)},
		"tfstate-prev": {Data: []byte(`{"type":"in_previous_state"}`)},
	}); err != nil || archive.Close() != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(dir, fstest.MapFS{
		"a.tf": {Data: []byte(`resource unquoted_type x {} data "with-dash" "\U00000061_b" {}`)}, "b.tofu": {Data: []byte("moved{from=old_type.x}")},
		"c.tf.json": {Data: []byte(`{"resource":{"json\u005ftype":{}}}`)}, "notes.md": {Data: []byte("only_in_notes")},
		"plan": {Data: plan.Bytes()}, "encrypted": {Data: []byte(`{"encrypted_data":""}`)},
	}); err != nil {
		t.Fatal(err)
	}
	words := (&TypeSources{Modules: []string{dir}, Names: []string{"in_state"}, Plan: filepath.Join(dir, "plan")}).readWords()
	for _, name := range []string{"unquoted_type", "with-dash", "a_b", "old_type", "json_type", "in_state", "in_plan", "in_previous_state"} {
		if !words[name] {
			t.Errorf("%s is not found", name)
		}
	}
	if words["only_in_notes"] {
		t.Error("a file that is not configuration was read")
	}
	for _, unreadable := range []*TypeSources{nil, {Plan: filepath.Join(dir, "encrypted")}, {Modules: []string{filepath.Join(dir, "absent")}}} {
		if unreadable.readWords() != nil {
			t.Errorf("%+v does not get complete schemas", unreadable)
		}
	}
}

func TestSchemaKey(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"AWS_SESSION_TOKEN=a", "AWS_SESSION_TOKEN=b", true},
		{"GITHUB_RUN_ID=100", "GITHUB_RUN_ID=101", true},
		{"KUBE_CONFIG_PATH=a", "KUBE_CONFIG_PATH=b", true},
		{"ASSIZE_STACK=a", "TF_VAR_b=b", true},
		{"AWS_PROFILE=dev", "AWS_PROFILE=prod", true},
		{"GOOGLE_PROJECT=dev", "GOOGLE_PROJECT=prod", true},
		{"PATH=/a", "ITERM_PROFILE=b", true},
		{"NEW_TERMINAL_PID=100", "NEW_TERMINAL_PID=101", true},
		{"GOOGLE_PROJECT=dev", "GOOGLE_PROJECT=", false},
		{"AWS_PROFILE=dev", "TF_VAR_b=b", false},
		{"ARM_USE_OIDC=true", "ARM_USE_OIDC=false", false},
		{"AWS_SESSION_TOKEN=a", "AWS_SESSION_TOKEN=", false},
		{"GITHUB_OWNER=a", "TF_VAR_b=b", false},
		{"USE_TOKEN=true", "USE_TOKEN=false", false},
		{"FEATURES=a", "FEATURES=b", false},
	} {
		if same := schemaKey(Package{}, []string{c.a}) == schemaKey(Package{}, []string{c.b}); same != c.same {
			t.Errorf("%s and %s: same key is %v", c.a, c.b, same)
		}
	}
	aws := Package{Address: "registry.opentofu.org/hashicorp/aws"}
	if schemaKey(aws, []string{"AWS_PROFILE=dev"}) != schemaKey(aws, []string{"AWS_VAULT=prod", "AWS_ACCESS_KEY_ID=a", "AWS_REGION=b"}) {
		t.Error("another kind of login misses the schema of aws")
	}
	if schemaKey(Package{Hash: "h1:a"}, nil) == schemaKey(Package{Hash: "h1:b"}, nil) {
		t.Error("two packages share a schema")
	}
}

func TestParseLocks(t *testing.T) {
	locks := ParseLocks([]byte("provider \"r.test/a/b\" {\n version = \"1.2.3\"\n hashes = [\n # \"h1:old\",\n \"h1:new\",\n ]\n}\n"))
	if len(locks) != 1 || len(locks[0].Hashes) != 1 || locks[0].Hashes[0] != "h1:new" || locks[0].Type() != "b" {
		t.Errorf("got %+v", locks)
	}
	for _, invalid := range []string{"<<<<<<<", `provider "r.test/a/b" {}`, `provider "../../.." { version = "1" }`, `provider "r.test/a/b" { version = "../1" }`,
		"provider \"r.test/a/b\" {\n version = \"1.2.3\"\n hashes = [var.hash]\n}\n"} {
		if locks := ParseLocks([]byte(invalid)); locks != nil {
			t.Errorf("%s: got %+v", invalid, locks)
		}
	}
}

func TestSatisfies(t *testing.T) {
	const line = "├── provider[r.test/a/b]"
	for requirements, want := range map[string]bool{
		line:                                     true,
		line + " ~> 1.2, != 1.2.0\n" + line:      true,
		line + " 1.2.3":                          true,
		line + " ~> 1.1.0":                       false,
		line + " >= 1.0.0\n" + line + " < 1.2.3": false,
		line + " >= 1.0.0-beta":                  false,
		line + " something new":                  false,
		"└── provider[r.test/a/bc] >= 1.0.0":     false,
	} {
		if got := (Lock{Address: "r.test/a/b", Version: "1.2.3"}).Satisfies(requirements); got != want {
			t.Errorf("%q: got %v", requirements, got)
		}
	}
}

func TestPrune(t *testing.T) {
	cache := Cache(t.TempDir())
	for name, age := range map[string]time.Duration{"recent": time.Hour, "earlier": 2 * time.Hour, "earliest": 3 * time.Hour, "expired": CacheAge + time.Hour} {
		size := int64(cacheSize / 2) // sparse
		if name == "expired" {
			size = 0
		}
		file := cache.entryPath(name)
		if os.WriteFile(file, nil, 0o600) != nil || os.Truncate(file, size) != nil || os.Chtimes(file, time.Time{}, time.Now().Add(-age)) != nil {
			t.Fatal("cannot write", file)
		}
	}
	if got, err := cache.Prune(CacheAge); err != nil || got != (Pruned{2, cacheSize / 2, 2, cacheSize}) {
		t.Errorf("got %+v, %v", got, err)
	}
	cache.writeEntry("new", []byte("content"))
	if left, _ := os.ReadDir(string(cache)); len(left) != 2 || left[1].Name() != "recent" || string(cache.readEntry("new")) != "content" {
		t.Errorf("a write leaves %v", left)
	}
	if got, err := cache.Prune(0); err != nil || got.Removed != 2 || got.Kept != 0 {
		t.Errorf("got %+v, %v", got, err)
	}
}
