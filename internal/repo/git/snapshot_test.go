package git_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A localForge has repositories in a directory and LFS objects in memory. It implements [git.Remotes].
type localForge struct {
	t        *testing.T
	dir      string
	mirror   *git.Mirror
	refused  string            // a repository
	objects  map[string]string // by endpoint and ID
	requests int
}

// Shell functions: new starts a repository, link adds a submodule, and save commits.
const forgeFunctions = `umask 022; top=$PWD
	new() { git init -q -b main "$top/$1"; cd "$top/$1"; }
	link() {
		git config -f .gitmodules "submodule.$1.path" "$1"; git config -f .gitmodules "submodule.$1.url" "../$2"
		mkdir -p "$1"; git update-index --add --cacheinfo "160000,${3:-$(git -C "$top/$2" rev-parse HEAD)},$1"
	}
	save() { git add -A; git -c user.name=test -c user.email=test@example.test commit -qm change; }
`

func newLocalForge(t *testing.T) *localForge {
	t.Parallel()
	f := &localForge{t: t, dir: t.TempDir(), objects: map[string]string{}}
	var err error
	f.mirror, err = git.OpenMirror(t.Context(), t.TempDir())
	f.must(err)
	return f
}

func (f *localForge) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *localForge) run(script string) {
	f.t.Helper()
	cmd := exec.Command("sh", "-ec", forgeFunctions+script)
	cmd.Dir, cmd.Env = f.dir, []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1", "GIT_ALLOW_PROTOCOL=file"}
	if out, err := cmd.CombinedOutput(); err != nil {
		f.t.Fatalf("%v: %s", err, out)
	}
}

// uploadCommand returns a shell command that prints the object's pointer.
func (f *localForge) uploadCommand(repository, content string) string {
	id := fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	f.objects[repository+".git/info/lfs/"+id] = content
	return fmt.Sprintf(`printf 'version https://git-lfs.github.com/spec/v1\noid sha256:%s\nsize %d\n'`, id, len(content))
}

func (f *localForge) Resolve(_, reference string) (string, error) {
	if name := strings.TrimPrefix(reference, "../"); name != f.refused {
		return name, nil
	}
	return "", problem.New(api.Forbidden, "not allowed")
}

func (f *localForge) Fetch(_ context.Context, url string, fetch func(string) error) error {
	f.requests++
	return fetch("file://" + filepath.Join(f.dir, url))
}

func (f *localForge) Download(_ context.Context, endpoint string, sizes map[string]int64, save func(string, io.Reader) error) (err error) {
	f.requests++
	for id := range sizes {
		if content, ok := f.objects[endpoint+"/"+id]; ok {
			err = errors.Join(err, save(id, strings.NewReader(content)))
		} else {
			err = errors.Join(err, errors.New("no such object"))
		}
	}
	return err
}

func (f *localForge) takeSnapshot() *git.Snapshot {
	f.t.Helper()
	commits, err := f.mirror.Fetch(f.t.Context(), filepath.Join(f.dir, "infra"), "refs/heads/main")
	f.must(err)
	s, err := f.mirror.Snapshot(f.t.Context(), "infra", commits[0], f)
	f.must(err)
	return s
}

// archivedFiles returns the mode and content of each file and link.
func (f *localForge) archivedFiles(s *git.Snapshot) map[string]string {
	f.t.Helper()
	data, err := s.Archive(f.t.Context())
	f.must(err)
	plain, err := gzip.NewReader(bytes.NewReader(data))
	f.must(err)
	files := map[string]string{}
	for entries := tar.NewReader(plain); ; {
		h, err := entries.Next()
		if err == io.EOF {
			return files
		}
		f.must(err)
		content, err := io.ReadAll(entries)
		f.must(err)
		if h.Typeflag == tar.TypeSymlink {
			files[h.Name] = "link " + h.Linkname
		} else if h.Typeflag == tar.TypeReg {
			files[h.Name] = fmt.Sprintf("%o %s", h.Mode, content)
		}
	}
}

func (f *localForge) clonedFiles() map[string]string {
	f.run(`git clone -q --recurse-submodules "file://$top/infra" clone`)
	files, clone := map[string]string{}, os.DirFS(filepath.Join(f.dir, "clone"))
	f.must(fs.WalkDir(clone, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || slices.Contains(strings.Split(name, "/"), ".git") {
			return err
		}
		if target, err := fs.ReadLink(clone, name); err == nil {
			files[name] = "link " + target
			return nil
		}
		info, errInfo := e.Info()
		content, err := fs.ReadFile(clone, name)
		f.must(errors.Join(errInfo, err))
		files[name] = fmt.Sprintf("%o %s", info.Mode().Perm(), content)
		return nil
	}))
	return files
}

func TestArchiveEqualsClone(t *testing.T) {
	f := newLocalForge(t)
	f.run(`
		new inner; echo '* eol=crlf' >.gitattributes; echo old >inner.ps1; save; pinned=$(git rev-parse HEAD); echo new >inner.ps1; save
		new outer; echo outer >main.tf; ln -s ../../plain up; echo 'main.tf export-ignore' >.gitattributes; link 'deep/in ner' inner $pinned; save
		new infra; echo plain >plain; echo tool >tool; chmod +x tool; ln -s plain alias; ln -s /nowhere absolute
		echo ignored >ignored; echo '$Format:%H$' >subst; echo '$Id$' >ident; echo crlf >crlf; printf 'w\0\n\0' >wide
		printf '%s\n' 'ignored export-ignore' 'subst export-subst' 'ident ident' 'crlf text eol=crlf' 'wide working-tree-encoding=UTF-16LE' >.gitattributes
		echo plain >.terraformignore
		link modules/outer outer; link again inner; link unused absent $pinned; git config -f .gitmodules submodule.unused.update none; save`)
	s := f.takeSnapshot()
	want := f.clonedFiles()
	if want["modules/outer/deep/in ner/inner.ps1"] != "644 old\r\n" {
		t.Fatalf("the clone has %q", want)
	}
	if diff := cmp.Diff(want, f.archivedFiles(s)); diff != "" || !slices.Equal(s.Skipped, []string{"unused"}) {
		t.Errorf("skipped %q; -clone +archive:\n%s", s.Skipped, diff)
	}
}

func TestLFSFiles(t *testing.T) {
	f := newLocalForge(t)
	f.run(`
		new module; echo '*.zip filter=lfs' >.gitattributes; ` + f.uploadCommand("module", "module code") + ` >code.zip; save
		new infra; mkdir -p app/bin videos; echo '*.zip filter=lfs -text' >.gitattributes; echo 'bin/* filter=lfs' >app/.gitattributes
		` + f.uploadCommand("infra", "code") + ` | tee app/code.zip copy.zip >untracked.txt
		` + f.uploadCommand("infra", "program") + ` >app/bin/run; chmod +x app/bin/run
		` + f.uploadCommand("elsewhere", "video") + ` >videos/big.zip; git config -f .lfsconfig lfs.fetchexclude 'other, /videos'
		echo raw >raw.zip; : >empty.zip; link module module; save`)
	for range 2 { // the second time from the cache
		s := f.takeSnapshot()
		files := f.archivedFiles(s)
		c, err := f.mirror.Checkout(t.Context(), "head", s)
		f.must(err)
		for name, want := range map[string]string{"app/code.zip": "644 code", "copy.zip": "644 code", "app/bin/run": "755 program",
			"module/code.zip": "644 module code", "raw.zip": "644 raw\n", "empty.zip": "644 "} {
			if got, _ := os.ReadFile(filepath.Join(c.Dir(), name)); files[name] != want || string(got) != want[4:] {
				t.Errorf("%s: archived %q, checked out %q, want %q", name, files[name], got, want)
			}
		}
		if !strings.HasPrefix(files["untracked.txt"], "644 version ") || files["videos/big.zip"] != "" || !slices.Equal(s.Skipped, []string{"videos/big.zip"}) {
			t.Errorf("skipped %q of %q", s.Skipped, files)
		}
		head, err := c.Head(t.Context())
		f.must(err)
		if changes, err := c.Changes(t.Context(), git.Base{Commits: []string{head}}); err != nil || len(changes.Paths) > 0 || f.requests != 3 {
			t.Errorf("after %d requests, got the changes %q, %v", f.requests, changes.Paths, err)
		}
	}
}

func TestWorkTreeFollowsSubmodules(t *testing.T) {
	f := newLocalForge(t)
	f.run(`echo secret >secret; new module; echo one >old.tf; ln -s "$top/secret" leak; save
		new infra; link m module; git config -f .gitmodules submodule.m.ignore all; save`)
	checkout := func() (*git.Checkout, []string) {
		c, err := f.mirror.Checkout(t.Context(), "head", f.takeSnapshot())
		f.must(err)
		names, _ := fs.Glob(os.DirFS(c.Dir()), "m/*.tf")
		return c, names
	}
	c, _ := checkout()
	if text, err := os.ReadFile(filepath.Join(c.Dir(), "m/leak")); err == nil {
		t.Errorf("a link in a submodule leads to %q", text)
	}
	first, err := c.Head(t.Context())
	f.must(err)

	f.run(`cd module; git mv old.tf new.tf; save; cd ../infra; link m module; echo >note; save`)
	bump, err := f.mirror.Fetch(t.Context(), filepath.Join(f.dir, "infra"), "refs/heads/main")
	f.must(err)
	if missing, err := c.Missing(t.Context(), bump[0], git.Event{}); err != nil || !slices.Contains(missing.Paths, "m") {
		t.Errorf("behind by %q, %v", missing.Paths, err)
	}
	c, names := checkout()
	changes, err := c.Changes(t.Context(), git.Base{Commits: []string{first}})
	if err != nil || !slices.Equal(names, []string{"m/new.tf"}) || !slices.Equal(changes.Paths, []string{"m", "note"}) || len(changes.Empty) > 0 {
		t.Errorf("after a bump: files %q, changes %+v, %v", names, changes, err)
	}

	f.refused = "module"
	if s := f.takeSnapshot(); len(s.Missing) != 1 || problem.Code(s.Missing[0]) != api.Forbidden {
		t.Errorf("a cached submodule that is no longer allowed: %v", s.Missing)
	}
	f.run(`new other; echo >x; save; cd ../infra; link m other $(git -C ../module rev-parse HEAD); save`)
	if s := f.takeSnapshot(); len(s.Missing) != 1 || problem.Code(s.Missing[0]) != api.NotFound {
		t.Errorf("its commit under another URL: %v", s.Missing)
	}
	f.run(`cd infra; git rm -q --cached m; rm .gitmodules; echo >m/own.tf; save`)
	if _, names := checkout(); !slices.Equal(names, []string{"m/own.tf"}) {
		t.Errorf("after replacing the submodule: %q", names)
	}
}

func TestIncompleteSnapshots(t *testing.T) {
	const track = `new infra; echo '*.zip filter=lfs' >.gitattributes; `
	for want, script := range map[string]func(*localForge) string{
		`submodule "m": cannot fetch absent`: func(*localForge) string { return `new infra; link m absent ` + strings.Repeat("1", 40) },
		`submodule "m/n": not allowed`: func(*localForge) string {
			return `new secret; echo >x; save; new module; link n secret; save; new infra; link m module`
		},
		"nested 8 deep": func(*localForge) string {
			return `new loop; echo >x; save; for i in 1 2 3 4 5 6 7 8; do link m loop; save; done; new infra; link m loop`
		},
		`cannot parse ".gitmodules"`: func(*localForge) string {
			return `new module; echo >x; save; new infra; link m module; echo '[' >>.gitmodules`
		},
		`LFS file "a.zip": no such object`: func(f *localForge) string { return track + f.uploadCommand("other", "a") + ` >a.zip` },
		"does not match its pointer": func(f *localForge) string {
			script := track + f.uploadCommand("infra", "a") + ` >a.zip`
			for key := range f.objects {
				f.objects[key] = "b"
			}
			return script
		},
		"invalid pointer": func(f *localForge) string {
			return track + f.uploadCommand("infra", "a") + ` | sed s,sha256:..,sha256:../, >a.zip`
		},
		"1 GiB": func(f *localForge) string {
			return track + f.uploadCommand("infra", "a") + ` | sed 's/size 1/size 2000000000/' >a.zip`
		},
		`the LFS server in ".lfsconfig": not allowed`: func(f *localForge) string {
			return track + f.uploadCommand("secret", "a") + ` >a.zip; git config -f .lfsconfig lfs.url ../secret/info/lfs`
		},
	} {
		t.Run(want, func(t *testing.T) {
			f := newLocalForge(t)
			f.refused = "secret"
			f.run(script(f) + "; save")
			if _, err := f.takeSnapshot().Archive(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
		})
	}
}
