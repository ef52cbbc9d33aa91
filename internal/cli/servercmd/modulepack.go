package servercmd

import (
	"bytes"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

const moduleArchiveMax = 100 << 20

var (
	// unpublishedFiles are the patterns of files that are left out of a published module. They are not module
	// code, and often hold secrets.
	unpublishedFiles = []string{".git", ".terraform", ".terragrunt-cache", ".assize", "terraform.tfstate.d", "*.tfstate", "*.tfstate.*", "*.tfvars", "*.tfvars.json",
		"*.env", ".env.*", ".envrc", ".envrc.*", ".direnv", "*.tfplan", "tfplan", "*.tfbackend", ".terraformrc", "terraform.rc", ".tofurc", "*.tfrc", "*.tfrc.json", "assize-secrets*.yaml"}
)

func matchesAnyName(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matched, _ := path.Match(pattern, name)
		return matched
	})
}

// packModule returns a tar.gz of a module's directory, and the number of files in it.
func packModule(dir string) (io.Reader, int, error) {
	files := os.DirFS(dir)
	names, err := listModuleFiles(files)
	if err != nil {
		return nil, 0, problem.New(api.Invalid, "cannot read the module in %s: %w", dir, err).WithHint("%s", problem.Hint(err))
	}
	if !slices.ContainsFunc(names, tfconfig.HasExtension) {
		return nil, 0, problem.New(api.Invalid, "%s has no .tf or .tofu files", dir).WithHint("name the module's directory after the version")
	}
	var packed moduleBuffer
	if err := archive.Pack(&packed, files, names); err != nil {
		return nil, 0, problem.New(api.Invalid, "cannot pack the module in %s: %w", dir, err)
	}
	return bytes.NewReader(packed.data), len(names), nil
}

func listModuleFiles(files fs.FS) ([]string, error) {
	var names []string
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		excluded := matchesAnyName(unpublishedFiles, strings.ToLower(entry.Name()))
		switch {
		case excluded && entry.IsDir():
			return fs.SkipDir
		case excluded || entry.IsDir():
			return nil
		case entry.Type() == fs.ModeSymlink:
			// The tools unpack a link in a module's archive as an empty file.
			target, _ := fs.ReadLink(files, name)
			return problem.New(api.Invalid, "%s is a symbolic link to %s", name, filepath.ToSlash(target)).WithHint("publish a copy made with cp -RL")
		}
		names = append(names, name)
		return nil
	})
	return names, err
}

// A moduleBuffer holds a module's archive, and refuses to grow beyond the server's size limit.
type moduleBuffer struct{ data []byte }

func (b *moduleBuffer) Write(p []byte) (int, error) {
	if len(b.data)+len(p) > moduleArchiveMax {
		return 0, problem.New(api.TooLarge, "the archive exceeds %d MiB", moduleArchiveMax>>20)
	}
	b.data = append(b.data, p...)
	return len(p), nil
}
