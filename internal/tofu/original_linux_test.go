package tofu

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"
)

func TestMainPackage(t *testing.T) {
	t.Parallel()
	const own = "github.com/assize-iac/assize/internal/tofu.test"
	program, err := os.ReadFile("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	// As patchelf leaves it: the first segment has neither an address nor a size.
	patched := bytes.Clone(program)
	clear(patched[binary.NativeEndian.Uint64(patched[32:]):][:56])
	for name, tc := range map[string]struct {
		content []byte
		want    string
	}{
		"intact":    {program, own},
		"patched":   {patched, own},
		"truncated": {patched[:4096], ""},
		"script":    {[]byte("#!/bin/sh\n# \xff Go buildinf:\npath\tgithub.com/hashicorp/terraform\n"), ""},
	} {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, tc.content, 0o600); err != nil {
			t.Fatal(err)
		}
		if got := mainPackage(path); got != tc.want || (Tool{Path: path}).isOriginal() {
			t.Errorf("%s: main package %q, want %q, which is neither tool", name, got, tc.want)
		}
	}
}
