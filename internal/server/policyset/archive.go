package policyset

import (
	"archive/tar"
	"compress/gzip"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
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
	plain, err := gzip.NewReader(r)
	if err != nil {
		return invalidArchive("it is not compressed with gzip")
	}
	entries, seen, total := tar.NewReader(io.LimitReader(plain, unpackedMax)), map[string]bool{}, int64(0)
	for range entriesMax + 1 {
		h, err := entries.Next()
		if err == io.EOF {
			return nil
		} else if err != nil {
			return invalidArchive("it is damaged or too large")
		}
		name := path.Clean(h.Name)
		switch {
		case h.Typeflag == tar.TypeDir, h.Typeflag == tar.TypeXGlobalHeader,
			strings.HasPrefix(path.Base(name), "._"), slices.Contains(strings.Split(name, "/"), ".git"):
			continue
		case !fs.ValidPath(name) || len(name) > 1024 || strings.ContainsFunc(name, unicode.IsControl) || seen[name]:
			return invalidArchive("the name %.100q is invalid or repeated", name)
		case h.Typeflag != tar.TypeReg:
			return invalidArchive("%.100q is not a regular file", name)
		case h.Size > unpackedMax-total: // a sparse file is larger than its entry
			return invalidArchive("it is too large")
		}
		seen[name], total = true, total+h.Size
		if err := visit(name, h.Size, entries); err != nil {
			return err
		}
	}
	return invalidArchive("it has too many entries")
}

func tooMuchPolicy() error {
	return problem.New(api.TooLarge, "the policies and their data exceed %d MiB", policyMax>>20).WithHint("split the policy set")
}
