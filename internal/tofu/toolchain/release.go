package toolchain

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/support/textfile"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

const (
	maxIndex        = 32 << 20
	maxChecksums    = 1 << 20
	indexLifetime   = 10 * time.Minute
	downloadTimeout = 10 * time.Minute
	platform        = runtime.GOOS + "_" + runtime.GOARCH
)

var (
	errNotFound  = errors.New("no such release for " + platform)
	errForbidden = errors.New("status 403")
)

func (s *Store) baseURL(name string) string {
	return strings.TrimRight(cmp.Or(s.opts.Mirror, "https://releases.hashicorp.com"), "/") + "/" + name
}

func (s *Store) indexURL(name string) string {
	if name == "tofu" && s.opts.Mirror == "" {
		return "https://get.opentofu.org/tofu/api.json"
	}
	return s.baseURL(name) + "/index.json"
}

func (s *Store) releaseURL(name, release, suffix string) string {
	file := release + "/" + name + "_" + release + "_" + suffix
	if name == "tofu" && s.opts.Mirror == "" {
		return "https://github.com/opentofu/opentofu/releases/download/v" + file
	}
	return s.baseURL(name) + "/" + file
}

// fetchFile downloads a file and returns its digest. Errors omit the URL, which may hold
// the mirror's credentials.
func fetchFile(ctx context.Context, dst io.Writer, address string, limit int64) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, downloadTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil || req.URL.Scheme != "http" && req.URL.Scheme != "https" {
		return "", errors.New("invalid tool mirror: must be an http or https URL")
	}
	file := path.Base(req.URL.Path) + " from " + req.URL.Host
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", fmt.Errorf("%w: %s: %w", ErrUnavailable, file, errors.Unwrap(err))
	}
	defer resp.Body.Close()
	switch code := resp.StatusCode; {
	case code == http.StatusNotFound:
		return "", fmt.Errorf("%w (%s: status 404)", errNotFound, file)
	case code == http.StatusForbidden:
		return "", fmt.Errorf("download %s: %w", file, errForbidden)
	case code >= 500, code == http.StatusTooManyRequests:
		return "", fmt.Errorf("%w: %s: status %d", ErrUnavailable, file, code)
	case code != http.StatusOK:
		return "", fmt.Errorf("download %s: status %d", file, code)
	}
	digest, err := copyDigest(dst, resp.Body, limit)
	if err != nil {
		return "", fmt.Errorf("%w: %s: %w", ErrUnavailable, file, err)
	}
	return digest, nil
}

func fetchText(ctx context.Context, address string, limit int64) ([]byte, error) {
	var body bytes.Buffer
	if _, err := fetchFile(ctx, &body, address, limit); err != nil {
		return nil, err
	}
	return textfile.ToUTF8(body.Bytes())
}

type index struct {
	versions []string
	fetched  time.Time
}

// listVersions returns a tool's released versions, from an index in OpenTofu's or HashiCorp's format. If the
// index is unavailable, it returns the versions that it read last.
func (s *Store) listVersions(ctx context.Context, name string) ([]string, error) {
	value, _ := s.indexes.Load(name)
	last, cached := value.(index)
	if cached && time.Since(last.fetched) < indexLifetime {
		return last.versions, nil
	}
	body, err := fetchText(ctx, s.indexURL(name), maxIndex)
	if cached && errors.Is(err, ErrUnavailable) {
		return last.versions, nil
	} else if err != nil {
		return nil, err
	}
	var keyed struct{ Versions map[string]struct{} }
	var listed struct{ Versions []struct{ ID string } }
	if json.Unmarshal(body, &keyed) != nil && json.Unmarshal(body, &listed) != nil {
		return nil, fmt.Errorf(`invalid release index for %s: must be a JSON object with "versions"`, name)
	}
	versions := slices.Collect(maps.Keys(keyed.Versions))
	for _, v := range listed.Versions {
		versions = append(versions, v.ID)
	}
	s.indexes.Store(name, index{versions, time.Now()})
	return versions, nil
}

// fromRelease installs the exact version that the candidate requires, or else the newest release that it allows, and
// returns the binary's [Pin].
func (s *Store) fromRelease(ctx context.Context, candidate selection.Candidate) (Pin, error) {
	release := candidate.Exact()
	if release == "" {
		versions, err := s.listVersions(ctx, candidate.Tool)
		if release = candidate.Newest(versions); release == "" {
			return Pin{}, cmp.Or(err, errNotFound)
		}
	}
	return s.installRelease(ctx, candidate.Tool, release)
}

func (s *Store) installRelease(ctx context.Context, name, release string) (Pin, error) {
	lock, err := s.lockRelease(ctx, name, release)
	if err != nil {
		return Pin{}, err
	}
	defer lock.Close()
	if pin, ok := s.readRecord(name, release); ok && s.isInstalled(pin) {
		return pin, nil
	}
	if s.opts.Downloading != nil {
		s.opts.Downloading(selection.Product(name) + " " + release)
	}
	var raw bytes.Buffer // Keep the exact bytes of SHA256SUMS, because its signature covers them before any conversion.
	if _, err := fetchFile(ctx, &raw, s.releaseURL(name, release, "SHA256SUMS"), maxChecksums); err != nil {
		return Pin{}, err
	}
	signed, err := s.verifyChecksums(ctx, name, release, raw.Bytes())
	if err != nil {
		return Pin{}, err
	}
	sums, err := textfile.ToUTF8(raw.Bytes())
	if err != nil {
		return Pin{}, err
	}
	pin, err := s.downloadRelease(ctx, name, release, sums)
	if err != nil {
		return Pin{}, err
	}
	return pin, s.writeRecord(record{pin, signed})
}

// downloadRelease installs a release's binary if its archive has the listed checksum.
func (s *Store) downloadRelease(ctx context.Context, name, release string, sums []byte) (Pin, error) {
	address := s.releaseURL(name, release, platform+".zip")
	file := path.Base(address)
	want := findChecksum(string(sums), file)
	if want == "" {
		return Pin{}, fmt.Errorf("SHA256SUMS does not list %s", file)
	}
	tmp, err := s.createTemp()
	if err != nil {
		return Pin{}, err
	}
	defer os.Remove(tmp.Name())
	got, err := fetchFile(ctx, tmp, address, maxBinary)
	if err = cmp.Or(err, tmp.Close()); err != nil {
		return Pin{}, err
	}
	if got != want {
		return Pin{}, fmt.Errorf("checksum mismatch: %s has %s, but SHA256SUMS lists %s", file, got, want)
	}
	pin, err := s.extractBinary(name, tmp.Name())
	if err != nil {
		return Pin{}, fmt.Errorf("extract %s: %w", file, err)
	}
	pin.Version, pin.Archive = release, got
	return pin, nil
}

func findChecksum(sums, file string) string {
	for line := range strings.Lines(sums) {
		if f := strings.Fields(line); len(f) == 2 && path.Clean(strings.TrimPrefix(f[1], "*")) == file {
			return "sha256:" + strings.ToLower(f[0])
		}
	}
	return ""
}

func (s *Store) extractBinary(name, zipPath string) (Pin, error) {
	archive, err := zip.OpenReader(zipPath)
	if err != nil {
		return Pin{}, err
	}
	defer archive.Close()
	binary, err := archive.Open(programName(name))
	if err != nil {
		return Pin{}, err
	}
	defer binary.Close()
	return s.addBinary(name, binary)
}
