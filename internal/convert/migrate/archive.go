package migrate

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

const unpackedMax = 2 << 30 // the limit on an archive's unpacked size, in bytes

// compareArchives compares a source archive with the archive at the absolute URL path stored on the destination server.
// It returns the difference "files" if their contents differ.
func (p *pass) compareArchives(ctx context.Context, open func() (io.ReadCloser, error), stored string) ([]string, error) {
	body, err := open()
	if err != nil {
		return nil, err
	}
	defer body.Close()
	want, err := hashFiles(body)
	if err != nil {
		return nil, err
	}
	copied, err := p.destination.openFile(ctx, stored)
	if err != nil {
		return nil, err
	}
	defer copied.Close()
	have, err := hashFiles(copied)
	if err != nil || maps.Equal(want, have) {
		return nil, err
	}
	return []string{"files"}, nil
}

// hashFiles returns the content and executable bit of each file in a tar.gz as a digest, because equal files can be packed differently.
func hashFiles(archive io.Reader) (map[string]string, error) {
	plain, err := gzip.NewReader(archive)
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot compare the archives: %w", err)
	}
	digests, files := map[string]string{}, tar.NewReader(io.LimitReader(plain, unpackedMax))
	for {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return digests, nil
		}
		digest := sha256.New()
		if err == nil {
			_, err = io.Copy(digest, files)
		}
		if err != nil {
			return nil, problem.New(api.Invalid, "cannot compare the archives: %w", err)
		}
		if header.Typeflag != tar.TypeDir && header.Typeflag != tar.TypeXGlobalHeader {
			digests[path.Clean(header.Name)] = fmt.Sprintf("%x %s %t", digest.Sum(nil), header.Linkname, header.Linkname == "" && header.Mode&0o100 != 0)
		}
	}
}
