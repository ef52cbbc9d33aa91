package scan_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/testkit"
)

// cacheHome creates and returns a cache directory.
func cacheHome(t *testing.T) string {
	t.Helper()
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("XDG_CACHE_HOME", filepath.Join(home, "cache"))
	return home
}

// cacheFiles returns the files of caches below a home.
func cacheFiles(t *testing.T, home string) (names []string) {
	t.Helper()
	testkit.Must(t, filepath.WalkDir(home, func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			names = append(names, name)
		}
		return err
	}))
	return names
}

// TestCacheCases scans every case three times: with an empty cache, a full one, and after a save that
// added nothing.
func TestCacheCases(t *testing.T) {
	cacheHome(t)
	cases, err := filepath.Glob("testdata/*.txtar")
	testkit.Must(t, err)
	for _, name := range cases {
		c := readTree(t, name)
		for range 3 {
			c.options.Cache = scan.OpenCache("/" + name)
			if got := formatResult(t, c.inMemory(), c.options); got != c.want {
				t.Errorf("%s: (-want +got)\n%s", name, cmp.Diff(c.want, got))
			}
			testkit.Must(t, c.options.Cache.Save())
		}
	}
}

// equivalentFiles are similar configuration files that facts must tell apart, or that cannot be cached
// as facts.
var equivalentFiles = []string{
	"", "# nothing\n", "terraform {\n", "locals {\n  a = \"x\"\n  w = terraform.workspace\n}\n",
	"terraform {\n  backend \"s3\" {\n    bucket = \"b\"\n    key = \"k\"\n  }\n}\n",
	"terraform {\n  backend \"s3\" {\n    bucket = \"b\"\n    key = \"j\"\n  }\n}\n",
	"\nterraform {\n  backend \"s3\" {\n    bucket = local.a\n    key = \"${local.w}/k\"\n  }\n}\n",
	"terraform {\n  backend \"local\" {\n    path = \"${path.module}/s\"\n  }\n}\n",
	"terraform {\n  backend \"pg\" {\n    conn_str = \"postgres://u:p@h/d\"\n  }\n}\n",
	"terraform {\n  cloud {\n    organization = \"o\"\n    workspaces {\n      tags = [\"t\"]\n    }\n  }\n}\n",
	"module \"m\" {\n  source = \"../b\"\n}\n", "module \"m\" {\n  source = \"./c\"\n}\nmodule \"n\" {\n  source = var.x\n}\n",
	"module \"m\" {\n  source = \"git::https://u:p@h/r.git?ref=v1\"\n}\n",
	"data \"terraform_remote_state\" \"r\" {\n  backend = \"s3\"\n  config = {\n    bucket = \"b\"\n    key = \"j\"\n    region = var.r\n  }\n}\n",
	"data \"terraform_remote_state\" \"r\" {\n  for_each = toset([\"k\", \"j\"])\n  backend = \"s3\"\n  config = {\n    bucket = local.a\n    key = each.value\n  }\n}\n",
	"data \"terraform_remote_state\" \"r\" {\n  backend = \"s3\"\n  workspace = terraform.workspace\n  config = merge({ bucket = \"b\" }, { key = var.k })\n}\n",
	"data \"terraform_remote_state\" \"r\" {\n  backend = \"remote\"\n  config = {\n    organization = \"o\"\n    workspaces = { name = \"w-${terraform.workspace}\" }\n  }\n}\n",
	"variable \"e\" {\n  default = \"k\"\n}\ndata \"terraform_remote_state\" \"r\" {\n  backend = \"s3\"\n  config = {\n    bucket = \"b\"\n    key = var.e\n  }\n}\n",
	"resource \"a\" \"b\" {\n}\n", "variable \"e\" {\n  type = number\n}\n", "e = \"j\"\n", "e = 1\n",
	"data \"terraform_remote_state\" \"r\" {\n  backend = \"local\"\n  config = {\n    path = \"${path.module}/../b/terraform.tfstate\"\n  }\n}\n",
}

// TestCacheProperty edits a tree at random, and requires the same result with and without a cache.
// Edits keep sizes and times where possible, to expose a cache that trusts them.
func TestCacheProperty(t *testing.T) {
	cacheHome(t)
	rapid.Check(t, func(r *rapid.T) {
		root := t.TempDir()
		cacheRoot := filepath.Join(t.TempDir(), "root") // a new cache each time
		files, err := scan.Checkout(root)
		testkit.Must(t, err)
		dirs := []string{"a", "b", "a/c", "d"}
		names := []string{"main.tf", "main.tofu", "override.tf", "x.tf", ".terraform.lock.hcl", "assize.yaml", "x.cue", "terraform.tfvars", "x.auto.tfvars"}
		when := time.Now().Add(-time.Hour).Truncate(time.Second)
		in, err := os.OpenRoot(root) // the links lead out of it, and edits must not
		testkit.Must(t, err)
		defer in.Close()
		for range rapid.IntRange(1, 12).Draw(r, "edits") {
			dir := rapid.SampledFrom(dirs).Draw(r, "dir")
			name := dir + "/" + rapid.SampledFrom(names).Draw(r, "name")
			_ = in.MkdirAll(dir, 0o755) // the path may be a file
			switch rapid.IntRange(0, 9).Draw(r, "edit") {
			case 0:
				_ = in.Remove(name)
			case 1:
				_ = in.Rename(dir, rapid.SampledFrom(dirs).Draw(r, "to"))
			case 2:
				_ = in.RemoveAll(dir)
				_ = in.Symlink(rapid.SampledFrom([]string{"b", "../b", "../..", "gone"}).Draw(r, "target"), dir)
			case 3:
				_ = in.Remove(name)
				_ = in.Symlink(rapid.SampledFrom([]string{"../b/main.tf", "x.tf", "../../../x.tf"}).Draw(r, "target"), name)
			default:
				_ = in.WriteFile(name, []byte(rapid.SampledFrom(equivalentFiles).Draw(r, "text")), 0o644)
				_ = in.Chtimes(name, when, when)
			}
			tool := rapid.SampledFrom([]string{"tofu", "terraform"}).Draw(r, "tool")
			cache := scan.OpenCache(cacheRoot)
			want := formatResult(t, files, scan.Options{Tool: tool}) + treeHashes(t, files, scan.Options{Tool: tool})
			got := formatResult(t, files, scan.Options{Tool: tool, Cache: cache}) + treeHashes(t, files, scan.Options{Tool: tool, Cache: cache})
			if got != want {
				r.Fatalf("(-cold +with a cache)\n%s", cmp.Diff(want, got))
			}
			testkit.Must(t, cache.Save())
		}
	})
}

func treeHashes(t *testing.T, files fs.FS, o scan.Options) (text string) {
	r, err := scan.Scan(files, o)
	if err != nil {
		return err.Error()
	}
	for _, s := range r.Stacks {
		text += s.TreeHash + "\n"
	}
	return text + fmt.Sprint(r.Called, r.Stateless, r.Foreign)
}

// TestCacheHoldsNoSecret checks that the cache holds no text that could be a secret, and is private to
// its owner.
func TestCacheHoldsNoSecret(t *testing.T) {
	home := cacheHome(t)
	const secret = "canary-4f1e"
	tree := &tree{files: map[string]string{
		"a/main.tf":          strings.ReplaceAll("terraform {\n  backend \"pg\" {\n    conn_str = \"postgres://u:X@h/d\"\n  }\n}\n", "X", secret),
		"b/main.tf":          strings.ReplaceAll("terraform {\n  backend \"s3\" {\n    bucket = \"b\"\n    key = \"k\"\n    secret_key = \"X\"\n  }\n}\nlocals {\n  p = \"X\"\n}\nresource \"a\" \"b\" {\n  p = \"X\"\n}\n", "X", secret),
		"c/main.tf":          strings.ReplaceAll("terraform {\n  backend \"local\" {}\n}\nmodule \"m\" {\n  source = \"git::https://u:X@h/r.git\"\n}\n", "X", secret),
		"d/main.tf":          strings.ReplaceAll("terraform {\n  backend \"local\" {}\n}\ndata \"terraform_remote_state\" \"r\" {\n  backend = \"http\"\n  config = {\n    address = \"https://u:X@h/${terraform.workspace}\"\n  }\n}\n", "X", secret),
		"e/main.tf":          strings.ReplaceAll("terraform {\n  backend \"local\" {}\n}\ndata \"terraform_remote_state\" \"r\" {\n  backend = \"s3\"\n  config = merge({ secret_key = \"X\", bucket = \"b\" }, { key = terraform.workspace })\n}\n", "X", secret),
		"g/main.tf":          "terraform {\n  backend \"local\" {}\n}\nvariable \"e\" {\n  default = \"dev\"\n}\nvariable \"p\" {\n  default = \"" + secret + "\"\n}\ndata \"terraform_remote_state\" \"r\" {\n  backend = \"s3\"\n  config = {\n    bucket = \"b\"\n    key = var.e\n    secret_key = var.p\n  }\n}\n",
		"g/x.auto.tfvars":    "e = \"" + secret + "\"\n",
		"f/main.tf":          "terraform {\n  backend \"local\" {}\n}\n",
		"f/terraform.tfvars": "p = \"" + secret + "\"\n",
	}}
	cache := scan.OpenCache("/root")
	if r, err := scan.Scan(tree.inMemory(), scan.Options{Cache: cache}); err != nil || len(r.Stacks) != 7 || len(r.Problems) > 0 {
		t.Fatal(err, len(r.Stacks), r.Problems)
	}
	testkit.Must(t, cache.Save())
	names := cacheFiles(t, home)
	if len(names) != 1 {
		t.Fatalf("the cache has %q, want one file", names)
	}
	text, err := os.ReadFile(names[0])
	testkit.Must(t, err)
	if strings.Contains(string(text), secret) {
		t.Errorf("the secret is cached:\n%s", text)
	}
	if n := strings.Count(string(text), "\n"); n != 4 { // a header, then b, f and g
		t.Errorf("%d lines, want 4:\n%s", n, text)
	}
	info, err := os.Stat(names[0])
	testkit.Must(t, err)
	if info.Mode().Perm() != 0o600 {
		t.Errorf("its mode is %v", info.Mode())
	}
}

// TestCacheDamaged checks that a cache is ignored if it is truncated, of another version or writable
// by others.
func TestCacheDamaged(t *testing.T) {
	home := cacheHome(t)
	files := oneFile("a/main.tf", equivalentFiles[4])
	want := formatResult(t, files, scan.Options{})
	fill := func() string {
		cache := scan.OpenCache("/root")
		formatResult(t, files, scan.Options{Cache: cache})
		testkit.Must(t, cache.Save())
		return cacheFiles(t, home)[0]
	}
	name := fill()
	whole, err := os.ReadFile(name)
	testkit.Must(t, err)
	lie := strings.Replace(string(whole), `"t":"k"`, `"t":"x"`, 1)
	if lie == string(whole) {
		t.Fatalf("the test did not alter the cache entry:\n%s", whole)
	}
	for what, text := range map[string]string{
		"a bit": lie, "half": string(whole[:len(whole)/2]), "nothing": "", "no line": "x", "another version": "x" + string(whole),
	} {
		testkit.Must(t, os.WriteFile(name, []byte(text), 0o600))
		if got := formatResult(t, files, scan.Options{Cache: scan.OpenCache("/root")}); got != want {
			t.Errorf("%s: (-want +got)\n%s", what, cmp.Diff(want, got))
		}
	}
	testkit.Must(t, os.Remove(name))
	testkit.Must(t, os.Symlink("/dev/zero", name))
	if got := formatResult(t, files, scan.Options{Cache: scan.OpenCache("/root")}); got != want {
		t.Errorf("a link: (-want +got)\n%s", cmp.Diff(want, got))
	}
	testkit.Must(t, os.Remove(name))
	fill()
	testkit.Must(t, os.Chmod(name, 0o666))
	if got := formatResult(t, files, scan.Options{Cache: scan.OpenCache("/root")}); got != want {
		t.Errorf("world-writable cache: (-want +got)\n%s", cmp.Diff(want, got))
	}
}

// TestCacheBounds checks that nothing is written into the checkout or without a home directory, and
// that the number of roots is limited.
func TestCacheBounds(t *testing.T) {
	home := cacheHome(t)
	if scan.OpenCache(home) != nil || scan.OpenCache(filepath.Join(home, "cache")) != nil {
		t.Error("a cache inside the checkout was opened")
	}
	files := oneFile("a/main.tf", equivalentFiles[4])
	var group sync.WaitGroup
	for i := range 100 {
		group.Go(func() {
			cache := scan.OpenCache(fmt.Sprintf("/root%d", i%40))
			if _, err := scan.Scan(files, scan.Options{Cache: cache}); err != nil {
				t.Error(err)
			}
			if err := cache.Save(); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	if n := len(cacheFiles(t, home)); n == 0 || n > 40 {
		t.Errorf("the cache has %d files, want 1 to 40", n)
	}
	t.Setenv("XDG_CACHE_HOME", filepath.Join(home, "no", "home"))
	cache := scan.OpenCache("/root")
	if _, err := scan.Scan(files, scan.Options{Cache: cache}); err != nil {
		t.Fatal(err)
	}
	if cache.Save() == nil {
		t.Error("Save created the home directory")
	}
}

// TestCacheIsPerTool exists because the tools read the same files differently.
func TestCacheIsPerTool(t *testing.T) {
	cacheHome(t)
	files := oneFile("a/main.tf", equivalentFiles[4])
	files["a/main.tofu"] = oneFile("", equivalentFiles[5])[""]
	for range 2 {
		for tool, want := range map[string]string{"tofu": "b/j", "terraform": "b/k"} {
			cache := scan.OpenCache("/root")
			r, err := scan.Scan(files, scan.Options{Tool: tool, Cache: cache})
			if err != nil || len(r.Stacks) != 1 || r.Stacks[0].State != (stack.State{Type: "s3", ID: want}) {
				t.Errorf("%s: %v %v", tool, err, r.Stacks)
			}
			testkit.Must(t, cache.Save())
		}
	}
}
