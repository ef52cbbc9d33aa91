package providerhost

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// extractSchema returns the probe's shared schema, after a line is added to its start script.
func (f *fixture) extractSchema(line string, environ ...string) []byte {
	f.Helper()
	pkg := f.request.Packages[0]
	script, err := os.ReadFile(pkg.Executable)
	f.check(err)
	f.check(os.WriteFile(pkg.Executable, bytes.Replace(script, []byte("\n"), []byte("\nexport PROBE_DIR='"+f.dir+"'\n"+line+"\n"), 1), 0o755))
	encoded, err := Extract(f.Context(), pkg.Dir, environ)
	f.check(err)
	f.awaitNoProvider()
	return encoded
}

func TestSharedSchemaEnvironment(t *testing.T) {
	read := func(line string) *SharedSchema {
		shared, err := ReadSharedSchema(bytes.NewReader(newFixture(t).extractSchema(line, "POD=a", "HOME=/one", "AWS_REGION=x")), probeAddress)
		if err != nil {
			t.Fatal(err)
		}
		return shared
	}
	independent, dependent := read(""), read("export PROBE_SITE=$AWS_REGION")
	for environ, want := range map[string][2]bool{
		"POD=a": {true, true},
		"POD=a HOME=/two https_proxy=p TF_TOKEN_host=t TFC_RUN_ID=r TF_VAR_a=b": {true, true},
		"POD=a AWS_REGION=y AWS_SECRET_ACCESS_KEY=s":                            {true, false},
		"POD=a PROBE_SITE=here":                                                 {false, false},
		"POD=a AWS_REGION_OTHER=y":                                              {false, false},
		"POD=b":                                                                 {false, false},
		"":                                                                      {false, false},
	} {
		if got := [2]bool{independent.holdsIn(strings.Fields(environ)), dependent.holdsIn(strings.Fields(environ))}; got != want {
			t.Errorf("with %q, the independent and the dependent schema hold: %v, want %v", environ, got, want)
		}
	}
}

func TestInvalidSharedSchema(t *testing.T) {
	encoded := newFixture(t).extractSchema("")
	if _, err := ReadSharedSchema(bytes.NewReader(encoded), "example.test/test/other"); err == nil {
		t.Error("the schema of another executable is accepted")
	}
	encoded[len(encoded)/2] ^= 1
	if _, err := ReadSharedSchema(bytes.NewReader(encoded), probeAddress); err == nil {
		t.Error("a damaged schema is accepted")
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "terraform-provider-probe"), []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	if _, err := Extract(t.Context(), dir, nil); err == nil {
		t.Error("a provider that does not start has a schema")
	}
}

func TestFingerprint(t *testing.T) {
	a, b := providerrpc.AppendField(nil, 1, []byte("aws_vpc")), providerrpc.AppendField(nil, 2, []byte("aws_eip"))
	nested := func(parts ...[]byte) [32]byte {
		return fingerprintMessage(providerrpc.AppendField(nil, 3, bytes.Join(parts, nil)), 0)
	}
	if nested(a, b) != nested(b, a) || nested(a, b) == nested(a, a) || nested(a) == nested(a, a) {
		t.Error("a fingerprint must ignore order, and nothing else")
	}
}
