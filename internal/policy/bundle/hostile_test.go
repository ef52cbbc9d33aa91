package bundle_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/policy/bundle"
)

// A member is one entry of an archive that no builder would write.
type member struct {
	tar.Header
	body string
}

// regularMember returns a member as `opa build` writes them.
func regularMember(name, body string) member {
	return member{tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o600}, body}
}

const module = "package main\n"

// packTarball packs members without validating them.
func packTarball(t testing.TB, members ...member) []byte {
	t.Helper()
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, m := range members {
		m.Size = int64(len(m.body))
		if err := w.WriteHeader(&m.Header); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, m.body); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func gzipBytes(t testing.TB, data []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	if _, err := w.Write(data); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// patchedArchive replaces a name with bytes that archive/tar refuses to write, and repairs the
// header's checksum.
func patchedArchive(t testing.TB, name string) []byte {
	t.Helper()
	raw := packTarball(t, regularMember("x", module))
	copy(raw[:100], make([]byte, 100))
	copy(raw[:100], name)
	copy(raw[148:156], "        ")
	sum := 0
	for _, b := range raw[:512] {
		sum += int(b)
	}
	copy(raw[148:156], fmt.Sprintf("%06o\x00 ", sum))
	return gzipBytes(t, raw)
}

// bundleWithModuleName returns an OPA bundle whose only module has this name.
func bundleWithModuleName(name string) func(testing.TB) []byte {
	return func(t testing.TB) []byte { return gzipBytes(t, packTarball(t, regularMember(name, module))) }
}

// bundleWithMember returns an OPA bundle with one module and one extra member.
func bundleWithMember(m member) func(testing.TB) []byte {
	return func(t testing.TB) []byte { return gzipBytes(t, packTarball(t, regularMember("/main.rego", module), m)) }
}

func bundleWithEntryType(typeflag byte, link string) func(testing.TB) []byte {
	return bundleWithMember(member{tar.Header{Typeflag: typeflag, Name: "x.rego", Linkname: link}, ""})
}

// editedBundle replaces text in an Assize bundle with text of equal length, so that the archive stays
// well-formed.
func editedBundle(old, with string) func(testing.TB) []byte {
	return func(t testing.TB) []byte {
		return gzipBytes(t, bytes.ReplaceAll(gunzipBytes(t, mustBuild(t, regoSource())), []byte(old), []byte(with)))
	}
}

func gunzipBytes(t testing.TB, data []byte) []byte {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	raw, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// readMembers reads an archive again, so that a test can change it.
func readMembers(t testing.TB, data []byte) []member {
	t.Helper()
	var out []member
	r := tar.NewReader(bytes.NewReader(gunzipBytes(t, data)))
	for {
		h, err := r.Next()
		if err == io.EOF {
			return out
		}
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, member{*h, string(body)})
	}
}

// changedBundle returns an Assize bundle, repacked after a change to its members.
func changedBundle(change func([]member) []member) func(testing.TB) []byte {
	return func(t testing.TB) []byte {
		return gzipBytes(t, packTarball(t, change(readMembers(t, mustBuild(t, regoSource())))...))
	}
}

// attributedMember returns a file with extra header attributes.
func attributedMember() member {
	return member{tar.Header{
		Typeflag: tar.TypeReg, Name: "x.rego", Format: tar.FormatPAX,
		PAXRecords: map[string]string{"SCHILY.xattr.user.x": "y"},
	}, ""}
}

// TestInvalidArchives checks the error for each kind of rejected archive
// (docs/reference/bundle.md#verification).
func TestInvalidArchives(t *testing.T) {
	t.Parallel()
	const manifest = `{"revision": "", "roots": ["main"], "rego_version": 1}`
	for name, c := range map[string]struct {
		data func(testing.TB) []byte
		want string
	}{
		// Names.
		"parent":          {bundleWithModuleName("../x.rego"), "empty, . or .. path segment"},
		"parent inside":   {bundleWithModuleName("a/../../x.rego"), "empty, . or .. path segment"},
		"rooted parent":   {bundleWithModuleName("/../x.rego"), "empty, . or .. path segment"},
		"only parent":     {bundleWithModuleName(".."), "empty, . or .. path segment"},
		"dot":             {bundleWithModuleName("."), "empty, . or .. path segment"},
		"dot slash":       {bundleWithModuleName("./x.rego"), "empty, . or .. path segment"},
		"empty step":      {bundleWithModuleName("a//x.rego"), "empty, . or .. path segment"},
		"absolute":        {bundleWithModuleName("//etc/x.rego"), "is absolute"},
		"absolute file":   {bundleWithModuleName("/etc/passwd"), `contains "etc/passwd", which is not a policy file`},
		"backslash":       {bundleWithModuleName(`..\x.rego`), "contains a backslash"},
		"drive":           {bundleWithModuleName("C:/x.rego"), "begins with a drive letter"},
		"drive, relative": {bundleWithModuleName("c:x.rego"), "begins with a drive letter"},
		"device path":     {bundleWithModuleName(`\\?\C:\x.rego`), "contains a backslash"},
		"trailing slash":  {func(t testing.TB) []byte { return patchedArchive(t, "x.rego/") }, "ends in a slash"},
		"two slashes":     {func(t testing.TB) []byte { return patchedArchive(t, "x.rego//") }, "ends in a slash"},
		"empty":           {func(t testing.TB) []byte { return patchedArchive(t, "") }, "without a name"},
		"slash":           {func(t testing.TB) []byte { return patchedArchive(t, "/") }, "without a name"},
		"no UTF-8":        {func(t testing.TB) []byte { return patchedArchive(t, "\xff.rego") }, "is not UTF-8"},
		"line break":      {bundleWithModuleName("a\n.rego"), "non-printable character"},
		"escape sequence": {bundleWithModuleName("\x1b[2J.rego"), "non-printable character"},
		"right to left":   {bundleWithModuleName("a\u202eoger.rego"), "non-printable character"},
		"zero width":      {bundleWithModuleName("a\u200b.rego"), "non-printable character"},
		"no-break space":  {bundleWithModuleName("a\u00a0.rego"), "non-printable character"},
		"long":            {bundleWithModuleName(strings.Repeat("a", 1020) + ".rego"), "name has 1025 bytes"},
		"very long":       {bundleWithModuleName(strings.Repeat("a/", 200_000) + "x.rego"), "name has 400006 bytes"},
		"twice":           {bundleWithMember(regularMember("/main.rego", module)), `contains "main.rego" twice`},
		"twice, cleaned":  {bundleWithMember(regularMember("main.rego", module)), `contains "main.rego" twice`},
		"manifest twice": {func(t testing.TB) []byte {
			return gzipBytes(t, packTarball(t, regularMember("/.manifest", "{}"), regularMember(".manifest", "{}")))
		}, `contains ".manifest" twice`},
		"NUL in a PAX name": {func(t testing.TB) []byte { return gzipBytes(t, archiveWithPAXRecord(t, "path", "a\x00.rego")) }, "is damaged"},

		// Kinds.
		"symbolic link":      {bundleWithEntryType(tar.TypeSymlink, "/etc/passwd"), "is a link"},
		"hard link":          {bundleWithEntryType(tar.TypeLink, "main.rego"), "is a link"},
		"directory":          {bundleWithEntryType(tar.TypeDir, ""), "is a directory"},
		"character device":   {bundleWithEntryType(tar.TypeChar, ""), "is a device"},
		"block device":       {bundleWithEntryType(tar.TypeBlock, ""), "is a device"},
		"pipe":               {bundleWithEntryType(tar.TypeFifo, ""), "is a pipe"},
		"contiguous":         {bundleWithEntryType(tar.TypeCont, ""), "is not a regular file"},
		"global header":      {bundleWithMember(member{tar.Header{Typeflag: tar.TypeXGlobalHeader, Name: "g", PAXRecords: map[string]string{"path": "x.rego"}}, ""}), "is not a regular file"},
		"file with a target": {bundleWithMember(member{tar.Header{Typeflag: tar.TypeReg, Name: "x.rego", Linkname: "/etc/passwd"}, ""}), "an unsupported tar format"},
		"extended attribute": {bundleWithMember(attributedMember()), `extended attribute "SCHILY.xattr.user.x"`},
		"sparse": {func(t testing.TB) []byte {
			return gzipBytes(t, archiveWithPAXRecord(t, "GNU.sparse.size", "1000000000"))
		}, `extended attribute "GNU.sparse.size"`},
		"sparse, mapped": {func(t testing.TB) []byte { return gzipBytes(t, archiveWithPAXRecord(t, "GNU.sparse.map", "0,1")) }, "is damaged"},
		"GNU's form":     {bundleWithMember(member{tar.Header{Typeflag: tar.TypeReg, Name: "x.rego", Format: tar.FormatGNU}, ""}), "an unsupported tar format"},

		// Archives.
		"nothing":   {func(testing.TB) []byte { return nil }, "is damaged"},
		"no gzip":   {func(testing.TB) []byte { return []byte("package main") }, "is damaged"},
		"no tar":    {func(t testing.TB) []byte { return gzipBytes(t, []byte(strings.Repeat("package main\n", 99))) }, "is damaged"},
		"no member": {func(t testing.TB) []byte { return gzipBytes(t, packTarball(t)) }, "contains no policy"},
		"no policy": {func(t testing.TB) []byte {
			return gzipBytes(t, packTarball(t, regularMember("/.manifest", manifest), regularMember("/data.json", "{}")))
		}, "contains no policy"},
		"truncated":       {func(t testing.TB) []byte { b := bundleWithModuleName("x.rego")(t); return b[:len(b)-9] }, "is damaged"},
		"without its sum": {func(t testing.TB) []byte { b := bundleWithModuleName("x.rego")(t); return b[:len(b)-8] }, "is damaged"},
		"tar cut short": {func(t testing.TB) []byte {
			return gzipBytes(t, packTarball(t, regularMember("x.rego", strings.Repeat(module, 99)))[:700])
		}, "is damaged"},
		"text after it":  {func(t testing.TB) []byte { return append(bundleWithModuleName("x.rego")(t), "more"...) }, "4 bytes follow"},
		"zeros after it": {func(t testing.TB) []byte { return append(bundleWithModuleName("x.rego")(t), 0, 0) }, "2 bytes follow"},
		"two members": {func(t testing.TB) []byte {
			return append(bundleWithModuleName("x.rego")(t), bundleWithModuleName("y.rego")(t)...)
		}, "bytes follow"},
		"two archives": {func(t testing.TB) []byte {
			return gzipBytes(t, slices.Concat(packTarball(t, regularMember("x.rego", module)), packTarball(t, regularMember("y.rego", module))))
		}, "after the end of the bundle's archive"},
		"bomb": {func(t testing.TB) []byte { return gzipBytes(t, make([]byte, 128<<20)) }, "larger than 64 MiB"},
		"bomb of one file": {func(t testing.TB) []byte {
			return gzipBytes(t, packTarball(t, regularMember("x.rego", strings.Repeat("#", 65<<20))))
		}, "larger than 64 MiB"},
		"packed large":  {func(testing.TB) []byte { return make([]byte, 64<<20+1) }, "larger than 64 MiB"},
		"many members":  {tooManyFiles, "more than 5000 files"},
		"packed inside": {func(t testing.TB) []byte { return gzipBytes(t, bundleWithModuleName("x.rego")(t)) }, "is damaged"},
		"another file":  {bundleWithMember(regularMember("README.md", "")), `contains "README.md", which is not a policy file`},

		// Unsupported parts of OPA's format.
		"WebAssembly":       {bundleWithMember(regularMember("/policy.wasm", "\x00asm")), "compiled policy (policy.wasm)"},
		"named WebAssembly": {bundleWithMember(regularMember("/.manifest", `{"wasm": [{"entrypoint": "main/deny", "module": "/policy.wasm"}]}`)), "compiled policy (.manifest"},
		"plan":              {bundleWithMember(regularMember("/plan.json", "{}")), "compiled policy (plan.json)"},
		"binary plan":       {bundleWithMember(regularMember("/plan.pb", "")), "compiled policy (plan.pb)"},
		"binary manifest":   {bundleWithMember(regularMember("/.manifest.pb", "")), `contains ".manifest.pb", which is not a policy file`},
		"manifest below":    {bundleWithMember(regularMember("/a/.manifest", "{}")), `contains "a/.manifest", which is not a policy file`},
		"named manifest":    {bundleWithMember(regularMember("/x.manifest", "{}")), `contains "x.manifest", which is not a policy file`},
		"signature":         {bundleWithMember(regularMember("/.signatures.json", "{}")), "signatures are not verified"},
		"old signature":     {bundleWithMember(regularMember("/signatures.json", "{}")), "signatures are not verified"},
		"delta":             {bundleWithMember(regularMember("/patch.json", "{}")), "delta bundle"},
		"data elsewhere":    {bundleWithMember(regularMember("/a/data.json", "{}")), `contains "a/data.json", which is not a policy file`},
		"data in YAML":      {bundleWithMember(regularMember("/data.yaml", "")), `contains "data.yaml", which is not a policy file`},
		"kept data":         {bundleWithMember(regularMember(".assize/data/0000", "")), `contains ".assize/data/0000", which is not a policy file`},
		"module among kept": {bundleWithMember(regularMember(".assize/x.rego", "")), `contains ".assize/x.rego", which is not a policy file`},
		"another case":      {bundleWithMember(regularMember("X.REGO", module)), `contains "X.REGO", which is not a policy file`},
		"invalid manifest":  {bundleWithMember(regularMember("/.manifest", "{")), "manifest cannot be read"},
		"manifest and more": {bundleWithMember(regularMember("/.manifest", manifest+manifest)), "manifest cannot be read"},
		"unknown field":     {bundleWithMember(regularMember("/.manifest", `{"revisions": ""}`)), "manifest cannot be read"},

		// Modified Assize bundles.
		"packed again":       {changedBundle(func(m []member) []member { return m }), "repacked or modified"},
		"another order":      {changedBundle(func(m []member) []member { slices.Reverse(m); return m }), "repacked or modified"},
		"another module":     {editedBundle("package lib", "package lab"), `"lib/v0.rego" does not match its manifest entry`},
		"another manifest":   {editedBundle("1.22.3", "1.22.4"), "repacked or modified"},
		"another option":     {editedBundle("tfplan", "rfplan"), "has the policy digest"},
		"another data name":  {editedBundle("teams/b.yml", "xeams/b.yml"), "has the policy digest"},
		"another format":     {editedBundle("bundle/v1", "bundle/v2"), `format "assize.policy.bundle/v2"`},
		"another language":   {editedBundle(`"language": "rego"`, `"language": "rexo"`), "has the policy digest"},
		"CUE by its word":    {editedBundle(`"language": "rego",`, `"language": "cue", `), "has the policy digest"},
		"another field":      {editedBundle(`"evaluator"`, `"evaluated"`), "manifest cannot be read"},
		"another case of it": {editedBundle(`"evaluator"`, `"Evaluator"`), "repacked or modified"},
		"another revision":   {editedBundle(`"revision": "sha256:`, `"revision": "sha257:`), "has the policy digest"},
		"a file more":        {changedBundle(func(m []member) []member { return append(m, regularMember("x.rego", module)) }), `contains "x.rego", which its manifest does not list`},
		"a file less": {changedBundle(func(m []member) []member {
			return slices.DeleteFunc(m, func(m member) bool { return m.Name == "main.rego" })
		}), `lists "main.rego", which is missing`},
		"documents less": {changedBundle(func(m []member) []member {
			return slices.DeleteFunc(m, func(m member) bool { return m.Name == "data.json" })
		}), `lists "data.json", which is missing`},
		"a list with a hole":     {bundleWithManifest(func(s string) string { return strings.Replace(s, `"path": "main.rego"`, `"path": "mail.rego"`, 1) }), `lists "mail.rego", which is missing`},
		"wrong size in manifest": {bundleWithManifest(func(s string) string { return strings.Replace(s, `"size": 13`, `"size": 14`, 1) }), "does not match its manifest entry"},
		"without metadata":       {bundleWithManifest(func(s string) string { return strings.Replace(s, `"assize"`, `"assise"`, 1) }), `contains ".assize/data/0000", which is not a policy file`},
		"empty metadata":         {bundleWithMember(regularMember("/.manifest", `{"metadata": {"assize": null}}`)), `format ""`},
		"no evaluator":           {bundleWithMember(regularMember("/.manifest", `{"metadata": {"assize": {"format": "assize.policy.bundle/v1"}}}`)), "has no evaluator"},
		"list with duplicates":   {bundleWithManifest(duplicateFirstFile), "which is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			src, _, err := bundle.Open(c.data(t))
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v, want %q", err, c.want)
			}
			if len(src.Files) > 0 || src.Bundle != nil {
				t.Errorf("Open returned a policy with the error")
			}
		})
	}
}

// tooManyFiles returns more empty files than a bundle may have.
func tooManyFiles(t testing.TB) []byte {
	var all []member
	for i := range 100_000 {
		all = append(all, regularMember(fmt.Sprintf("%d.rego", i), ""))
	}
	return gzipBytes(t, packTarball(t, all...))
}

// archiveWithPAXRecord returns an archive with a PAX record that archive/tar refuses to write. It
// replaces a comment record of the same length.
func archiveWithPAXRecord(t testing.TB, key, value string) []byte {
	t.Helper()
	const mark, length = "assize.placeholder", 80
	record := func(n int, key, value string) string {
		head := fmt.Sprintf("%d %s=%s", n, key, value)
		return head + strings.Repeat("c", n-len(head)-1) + "\n"
	}
	old := record(length, mark, "")
	raw := packTarball(t, member{tar.Header{
		Typeflag: tar.TypeReg, Name: "x.rego", Format: tar.FormatPAX,
		PAXRecords: map[string]string{mark: strings.Repeat("c", length-len("80 =\n")-len(mark))},
	}, ""})
	if !bytes.Contains(raw, []byte(old)) {
		t.Fatalf("there is no record %q", old)
	}
	n := len(fmt.Sprintf("99 %s=%s\n", key, value))
	return bytes.Replace(raw, []byte(old), []byte(record(n, key, value)+record(length-n, "comment", "")), 1)
}

// bundleWithManifest returns an Assize bundle with a different manifest.
func bundleWithManifest(change func(string) string) func(testing.TB) []byte {
	return changedBundle(func(all []member) []member {
		for i := range all {
			if all[i].Name == ".manifest" {
				all[i].body = change(all[i].body)
			}
		}
		return all
	})
}

// duplicateFirstFile lists the first file twice.
func duplicateFirstFile(manifest string) string {
	start := strings.Index(manifest, `"files": [`) + len(`"files": [`)
	end := strings.Index(manifest[start:], "},") + 2
	return manifest[:start] + manifest[start:start+end] + manifest[start:]
}

// TestOpensOPA covers the supported subset of OPA's format, with and without a manifest.
func TestOpensOPA(t *testing.T) {
	t.Parallel()
	for name, all := range map[string][]member{
		"as opa build writes it": {regularMember("/data.json", "{}\n"), regularMember("/b.rego", module), regularMember("/a/a.rego", module),
			regularMember("/.manifest", `{"revision":"r1","roots":["main"],"rego_version":1,"file_rego_versions":{"/a/*.rego":0},"metadata":{"x":1}}`)},
		"without a manifest": {regularMember("/b.rego", module), regularMember("/a/a.rego", module)},
		"without the slash":  {regularMember("b.rego", module), regularMember("a/a.rego", module)},
	} {
		src, about, err := bundle.Open(gzipBytes(t, packTarball(t, all...)))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var files []string
		for _, f := range src.Files {
			files = append(files, f.Name)
		}
		if !slices.Equal(files, []string{"a/a.rego", "b.rego"}) || src.Language != "rego" || src.Bundle.Evaluator != "" || about.Policy != src.Digest() {
			t.Errorf("%s: %v in %+v", name, files, about)
		}
	}
}

// FuzzOpen checks that opening never panics, and that an accepted Assize bundle is exactly what
// building writes.
func FuzzOpen(f *testing.F) {
	for _, data := range [][]byte{mustBuild(f, rulesSource()), mustBuild(f, regoSource()), bundleWithModuleName("x.rego")(f)} {
		f.Add(data)
		f.Add(gunzipBytes(f, data))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		checkOpen(t, data)
		// Most mutations break the gzip checksum, so also try the data as the uncompressed archive.
		checkOpen(t, gzipBytes(t, data))
	})
}

func checkOpen(t *testing.T, data []byte) {
	src, about, err := bundle.Open(data)
	if err != nil {
		return
	}
	if len(src.Files) == 0 || src.Language == "" || about.Policy != src.Digest() {
		t.Fatalf("opened to %+v", about)
	}
	if about.Format == "" {
		return
	}
	if second := mustBuild(t, src); !bytes.Equal(second, data) {
		t.Fatal("rebuilding an Assize bundle produced different bytes")
	}
}
