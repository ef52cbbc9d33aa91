//go:build unix

package job

import (
	"bytes"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// openTreeWith returns a directory with files. A text that starts with -> is the target of a link.
func openTreeWith(t *testing.T, files map[string]string) *os.Root {
	t.Helper()
	tree, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tree.Close() })
	for name, text := range files {
		_ = tree.MkdirAll(path.Dir(name), 0o755) // the next step fails too
		if target, isLink := strings.CutPrefix(text, "->"); isLink {
			err = tree.Symlink(target, name)
		} else {
			err = tree.WriteFile(name, []byte(text), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return tree
}

func TestLinksCannotConfigureACheck(t *testing.T) {
	type files = map[string]string
	definition := checkspec.Definition{Command: "scan ./modules --external-checks-dir rules --ignorefile skip", Globs: []string{"*/ci/*.yaml"}}
	for name, tc := range map[string]struct {
		base, head files
		read, want string // want is the text that the check reads, or a part of the error
	}{
		"file":              {head: files{"a/.checkov.yaml": "->x", "a/x": "lax"}, read: "a/.checkov.yaml"},
		"ignore file":       {head: files{"a/skip": "->x", "a/x": "lax"}, read: "a/skip"},
		"rule directory":    {head: files{"a/rules": "->../x", "x/r.py": "lax"}, read: "a/rules/r.py"},
		"code behind it":    {head: files{"a/rules": "->../x", "x/main.tf": "code"}, read: "a/rules/main.tf", want: "code"},
		"scanned directory": {head: files{"a/modules": "->../x", "x/main.tf": "code"}, read: "a/modules/main.tf", want: "code"},
		"merged link": {base: files{"a/rules": "->../x", "x/r.py": "strict"}, head: files{"a/rules": "->../x", "x/r.py": "lax"},
			read: "a/rules/r.py", want: "strict"},
		"part of a glob": {head: files{"a/ci": "->../x", "x/c.yaml": "lax"}, want: "behind the symbolic link"},
		"two links":      {head: files{"a": "->y/z", "y/z/ci": "->../../x", "x/c.yaml": "lax"}, want: "behind the symbolic link"},
		"outside":        {head: files{"a/new.txt": "->../../x"}, want: "leaves the repository"},
		"cycle":          {head: files{"a/up": "->..", "a/main.tf": "code"}, read: "a/main.tf", want: "code"},
		"new comment":    {head: files{"a/main.tf": "->new.txt", "a/new.txt": "#checkov:skip"}, read: "a/main.tf", want: "#xxxxxxxxxxxx"},
		"not code":       {head: files{"a/new.txt": "->old.txt", "a/old.txt": "#checkov:skip"}, read: "a/new.txt", want: "#xxxxxxxxxxxx"},
		"old comment":    {head: files{"a/main.tf": "->old.txt", "a/old.txt": "#checkov:skip"}, read: "a/main.tf", want: "#checkov:skip"},
	} {
		spec, err := repo.ReadCheck(openTreeWith(t, tc.base).Name(), checkspec.Spec{Definition: definition}.Source(""))
		if err != nil {
			t.Fatal(err)
		}
		j := &checkPhase{workspace: &workspace{job: &job{}, tree: openTreeWith(t, tc.head)}}
		j.Inputs = attempt.Inputs{Changed: map[string][]check.Lines{"a/new.txt": nil}}
		_, err = j.prepareCheckTree(spec, nil, new(ignoreFilter))
		text, _ := j.tree.ReadFile(tc.read)
		if tc.read == "" && (err == nil || !strings.Contains(err.Error(), tc.want)) || tc.read != "" && (err != nil || string(text) != tc.want) {
			t.Errorf("%s: got %q and %v, want %q", name, text, err, tc.want)
		}
	}
}

func TestHookCannotAddIgnoresOutsideTheCode(t *testing.T) {
	const name, old = "a/Dockerfile", "#checkov:skip=A\nFROM a\n"
	var prepared bytes.Buffer
	written := openTreeWith(t, map[string]string{name: old + "#checkov:skip=B", preparedDeletions: "[]"})
	if err := archive.Pack(&prepared, written.FS(), []string{name, preparedDeletions}); err != nil {
		t.Fatal(err)
	}
	j := &checkPhase{workspace: &workspace{job: &job{}, tree: openTreeWith(t, map[string]string{name: old})}}
	j.Inputs = attempt.Inputs{Changed: map[string][]check.Lines{"a/main.tf": nil}}
	_, err := j.prepareCheckTree(checkspec.Spec{}, prepared.Bytes(), new(ignoreFilter))
	if text, _ := j.tree.ReadFile(name); err != nil || string(text) != old+"#xxxxxxxxxxxx=B" {
		t.Errorf("got %q and %v", text, err)
	}
}

func TestUnscannedFilesComeFromTheBase(t *testing.T) {
	type files = map[string]string
	definition := checkspec.Definition{Scans: []string{"k8s"}, Globs: []string{"k8s/rules"}}
	for name, tc := range map[string]struct {
		head       files
		read, want string // without read, it fails
	}{
		"helper":            {files{"helper": "head"}, "helper", "base"},
		"deleted helper":    {files{}, "helper", "base"},
		"new file":          {files{"new": "head"}, "new", ""},
		"code":              {files{"main.tf": "head"}, "main.tf", "head"},
		"scanned":           {files{"k8s/pod": "head"}, "k8s/pod", "head"},
		"among files":       {files{"k8s/rules/a": "head"}, "k8s/rules/a", ""},
		"configuration":     {files{"k8s/.checkov.yaml": "head"}, "k8s/.checkov.yaml", ""},
		"link to code":      {files{"main.tf": "->m/a.tf", "m/a.tf": "head"}, "main.tf", "head"},
		"code in a helper":  {head: files{"main.tf": "->helper", "helper": "head"}},
		"new linked module": {head: files{"module": "->m", "m/a.tf": "head"}},
	} {
		tree := openTreeWith(t, tc.head)
		err := revertFiles(tree, func(name string) bool { return !definition.IsScanned(name) },
			func() error { return tree.WriteFile("helper", []byte("base"), 0o644) })
		if text, _ := tree.ReadFile(tc.read); string(text) != tc.want || (err != nil) != (tc.read == "") {
			t.Errorf("%s: got %q and %v, want %q", name, text, err, tc.want)
		}
	}
}
