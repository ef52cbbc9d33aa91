package policyset

import (
	"archive/tar"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/tarwalk"
)

const (
	entriesMax  = 20_000
	unpackedMax = 512 << 20
	policyMax   = 64 << 20 // bytes of policy and data in one version
)

func invalidArchive(format string, args ...any) error {
	return problem.New(api.Invalid, "invalid policy archive: "+format, args...).
		WithHint("send a .tar.gz without links, of at most %d entries and %d MiB unpacked", entriesMax, unpackedMax>>20)
}

// walkArchive calls visit for each file of a .tar.gz, with a clean relative name.
// It skips Git's directory and the metadata files that tar adds on macOS.
func walkArchive(r io.Reader, visit func(name string, size int64, content io.Reader) error) error {
	seen := map[string]bool{}
	err := tarwalk.Limits{Entries: entriesMax, Bytes: unpackedMax}.WalkGzip(r, func(h *tar.Header, content io.Reader) error {
		name := path.Clean(h.Name)
		switch {
		case h.Typeflag == tar.TypeDir, strings.HasPrefix(path.Base(name), "._"), slices.Contains(strings.Split(name, "/"), ".git"):
			return nil
		case !fs.ValidPath(name) || len(name) > 1024 || strings.ContainsFunc(name, unicode.IsControl) || seen[name]:
			return invalidArchive("the name %.100q is invalid or repeated", name)
		case h.Typeflag != tar.TypeReg:
			return invalidArchive("%.100q is not a regular file", name)
		}
		seen[name] = true
		return visit(name, h.Size, content)
	})
	if _, ok := errors.AsType[tarwalk.Error](err); ok {
		return invalidArchive("%v", err)
	}
	return err
}

func tooMuchPolicy() error {
	return problem.New(api.TooLarge, "the policies and their data exceed %d MiB", policyMax>>20).WithHint("split the policy set")
}
