// Package estatetest gives tests the estate in testdata/estate: its sources, and plans that real providers made of them.
package estatetest

import (
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Dir returns the path of the estate, relative to the test's directory.
func Dir(t testing.TB) string {
	t.Helper()
	dir := "."
	for range 8 {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return filepath.Join(dir, "testdata", "estate")
		}
		dir = filepath.Join(dir, "..")
	}
	t.Fatal("no go.mod above the test's directory")
	return ""
}

// Plan returns the output of "tofu show -json" for one of the [Recordings].
func Plan(t testing.TB, name string) []byte {
	t.Helper()
	return readCompressed(t, PlanFile(t, name))
}

// PlanFile returns the path of a compressed plan.
func PlanFile(t testing.TB, name string) string {
	t.Helper()
	return filepath.Join(Dir(t), "plans", name+".json.gz")
}

// Schema returns the output of "tofu providers schema -json" for the types of the AWS stacks, without descriptions.
func Schema(t testing.TB) []byte {
	t.Helper()
	return readCompressed(t, SchemaFile(t))
}

// SchemaFile returns the path of the compressed schema.
func SchemaFile(t testing.TB) string {
	t.Helper()
	return filepath.Join(Dir(t), "schema.json.gz")
}

// PlatformSchemaFile returns the path of the compressed schema of the platform's types.
func PlatformSchemaFile(t testing.TB) string {
	t.Helper()
	return filepath.Join(Dir(t), Platform, "schema.json.gz")
}

// Schema returns the schema that has the types of the recorded plan.
func (r Recording) Schema(t testing.TB) []byte {
	t.Helper()
	if r.IsPlatform() {
		return readCompressed(t, PlatformSchemaFile(t))
	}
	return Schema(t)
}

// Checkout copies the estate's sources to a temporary directory, edits them, and returns that directory.
func Checkout(t testing.TB, edits ...Edit) string {
	t.Helper()
	dir := t.TempDir()
	Restore(t, dir)
	Apply(t, dir, edits...)
	return dir
}

// Restore writes the estate's sources into dir, and leaves other files there alone.
func Restore(t testing.TB, dir string) {
	t.Helper()
	sources := os.DirFS(Dir(t))
	err := fs.WalkDir(sources, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case name == "plans":
			return fs.SkipDir
		case entry.IsDir() || strings.HasSuffix(name, ".gz"):
			return nil
		}
		content, err := fs.ReadFile(sources, name)
		if err != nil {
			return err
		}
		return writeFile(filepath.Join(dir, name), string(content))
	})
	if err != nil {
		t.Fatal(err)
	}
}

func readCompressed(t testing.TB, path string) []byte {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	reader, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(reader)
	if err != nil {
		t.Fatal(err)
	}
	return content
}
