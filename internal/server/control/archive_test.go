package control

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// packHeaders returns a tar.gz in which each file is zeros of its header's size.
func packHeaders(t testing.TB, headers ...*tar.Header) []byte {
	t.Helper()
	var out bytes.Buffer
	zipped := gzip.NewWriter(&out)
	files := tar.NewWriter(zipped)
	for _, h := range headers {
		if err := files.WriteHeader(h); err != nil {
			t.Fatal(err)
		}
		for left := h.Size; left > 0; left -= min(left, 1<<20) {
			if _, err := files.Write(make([]byte, min(left, 1<<20))); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := files.Close(); err != nil {
		t.Fatal(err)
	}
	if err := zipped.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// TestArchive checks that the clients' archives are accepted, and that escaping paths, special files
// and unbounded content are rejected (docs/reference/protocol.md#archives).
func TestArchive(t *testing.T) {
	t.Parallel()
	file := func(name string) *tar.Header {
		return &tar.Header{Name: name, Typeflag: tar.TypeReg, Size: 3, Mode: 0o644}
	}
	link := func(name, to string) *tar.Header {
		return &tar.Header{Name: name, Linkname: to, Typeflag: tar.TypeSymlink}
	}
	whole := packHeaders(t, file("main.tf"))
	flipped := bytes.Clone(whole)
	flipped[len(flipped)-6] ^= 1 // its checksum
	many := make([]*tar.Header, entriesMax+1)
	for i := range many {
		many[i] = &tar.Header{Name: "d/", Typeflag: tar.TypeDir}
	}
	for name, c := range map[string]struct {
		data []byte
		good bool
	}{
		"files":               {packHeaders(t, &tar.Header{Name: "sub/", Typeflag: tar.TypeDir}, file("sub/main.tf"), file("./main.tf")), true},
		"a link inside":       {packHeaders(t, file("a/main.tf"), link("b/main.tf", "../a/main.tf")), true},
		"a comment":           {packHeaders(t, &tar.Header{Typeflag: tar.TypeXGlobalHeader, PAXRecords: map[string]string{"comment": "a commit"}}, file("main.tf")), true},
		"nothing in it":       {packHeaders(t), true},
		"no bytes":            {nil, false},
		"no archive":          {[]byte("package policy"), false},
		"cut short":           {whole[:len(whole)-12], false},
		"a checksum":          {flipped, false},
		"something behind":    {append(bytes.Clone(whole), "more"...), false},
		"another directory":   {packHeaders(t, file("../main.tf")), false},
		"the root":            {packHeaders(t, file("/etc/passwd")), false},
		"a link to the root":  {packHeaders(t, link("a", "/etc/passwd")), false},
		"a link out of it":    {packHeaders(t, link("a/b", "../../etc")), false},
		"a hard link":         {packHeaders(t, &tar.Header{Name: "a", Linkname: "b", Typeflag: tar.TypeLink}), false},
		"a device":            {packHeaders(t, &tar.Header{Name: "a", Typeflag: tar.TypeChar}), false},
		"a pipe":              {packHeaders(t, &tar.Header{Name: "a", Typeflag: tar.TypeFifo}), false},
		"too many":            {packHeaders(t, many...), false},
		"too large, unpacked": {packHeaders(t, &tar.Header{Name: "a", Typeflag: tar.TypeReg, Size: unpackedMax + 1}), false},
	} {
		err := readArchive(bytes.NewReader(c.data))
		if c.good != (err == nil) || err != nil && problem.Code(err) != api.Invalid {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzArchive(f *testing.F) {
	f.Add(packHeaders(f, &tar.Header{Name: "main.tf", Typeflag: tar.TypeReg, Size: 3}))
	f.Add(packHeaders(f, &tar.Header{Name: "a/b", Linkname: "../../etc", Typeflag: tar.TypeSymlink}))
	f.Fuzz(func(t *testing.T, data []byte) {
		if err := readArchive(bytes.NewReader(data)); err != nil && problem.Code(err) != api.Invalid {
			t.Errorf("%v is not the sender's fault", err)
		}
	})
}
