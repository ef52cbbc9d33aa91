package archive

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/klauspost/compress/zstd"
)

func writeHeaders(w io.WriteCloser, headers []tar.Header) {
	out := tar.NewWriter(w)
	for _, h := range headers {
		out.WriteHeader(&h)
	}
	w.Close()
}

func TestUnsafeEntries(t *testing.T) {
	link := func(to string) tar.Header { return tar.Header{Name: "link", Typeflag: tar.TypeSymlink, Linkname: to} }
	dir := t.TempDir()
	for name, headers := range map[string][]tar.Header{
		"parent":       {{Name: "../a"}},
		"absolute":     {{Name: filepath.Join(dir, "a")}},
		"outward link": {link(".."), {Name: "link/a"}},
		"inward link":  {link("."), {Name: "link/a"}},
		"replaced":     {{Name: "link/"}, link(".")},
		"hard link":    {{Name: "a"}, {Name: "b", Typeflag: tar.TypeLink, Linkname: "a"}},
		"pipe":         {{Name: "a", Typeflag: tar.TypeFifo}},
		"huge":         {{Name: "a", Size: 1 << 40}},
	} {
		var gz, zst bytes.Buffer
		encoder, _ := zstd.NewWriter(&zst, zstd.WithWindowSize(window))
		writeHeaders(encoder, headers)
		writeHeaders(gzip.NewWriter(&gz), headers)
		target := filepath.Join(dir, "target")
		if err := UnpackProvider(&zst, "", target); err == nil || strings.Contains(err.Error(), "checksum") {
			t.Errorf("%s in a provider: %v", name, err)
		}
		os.Mkdir(target, 0o700)
		root, _ := os.OpenRoot(target)
		if err := Unpack(&gz, root, nil); err == nil || strings.Contains(err.Error(), "EOF") {
			t.Errorf("%s: %v", name, err)
		}
		root.Close()
		os.RemoveAll(target)
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Fatalf("%s left %v", name, left)
		}
	}
}

func TestProviderIsVerified(t *testing.T) {
	source, target := t.TempDir(), filepath.Join(t.TempDir(), "provider")
	var packed bytes.Buffer
	err := os.CopyFS(source, fstest.MapFS{"a/b": {Data: []byte("1")}, "a.txt": {Data: []byte("2")}})
	if err == nil {
		err = os.Symlink("a.txt", filepath.Join(source, "link"))
	}
	if err == nil {
		err = PackProvider(&packed, source)
	}
	digest, hashErr := HashProvider(source)
	if err != nil || hashErr != nil {
		t.Fatal(err, hashErr)
	}
	err = UnpackProvider(bytes.NewReader(packed.Bytes()), strings.Repeat("0", 64), target)
	if _, absent := os.Stat(target); err == nil || absent == nil {
		t.Fatal("a package with another digest was unpacked")
	}
	for range 2 {
		err := UnpackProvider(bytes.NewReader(packed.Bytes()), digest, target)
		if got, _ := HashProvider(target); err != nil || got != digest {
			t.Errorf("got %s, %v; want %s", got, err, digest)
		}
	}
}

func TestSameProvider(t *testing.T) {
	long := strings.Repeat("a", 300<<10)
	write := func(files map[string]string) string {
		dir := t.TempDir()
		for name, content := range files {
			file := filepath.Join(dir, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(content), 0o644)); err != nil {
				t.Fatal(err)
			}
		}
		return dir
	}
	original := write(map[string]string{"a": long, "b/c": ""})
	for name, tc := range map[string]struct {
		files map[string]string
		same  bool
	}{
		"a copy":            {map[string]string{"a": long, "b/c": ""}, true},
		"another last byte": {map[string]string{"a": long[1:] + "b", "b/c": ""}, false},
		"a longer file":     {map[string]string{"a": long + "a", "b/c": ""}, false},
		"a shorter file":    {map[string]string{"a": long[:128<<10], "b/c": ""}, false},
		"another name":      {map[string]string{"a": long, "b/d": ""}, false},
		"a further file":    {map[string]string{"a": long, "b/c": "", "d": ""}, false},
	} {
		if got := SameProvider(original, write(tc.files)); got != tc.same {
			t.Errorf("%s: got %t, want %t", name, got, tc.same)
		}
	}
}
