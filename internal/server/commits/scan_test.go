//go:build integration

package commits

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/support/confine"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == confine.Argument {
		os.Exit(confine.Child(map[string]confine.Work{ScanWork: Scan}))
	}
	m.Run()
}

func TestScanMemoryLimit(t *testing.T) {
	t.Parallel()
	var s scanner
	defer s.close()
	task := scanTask
	task.Limits.Memory = 64 << 20
	scan := func(elements int) (Result, error) {
		dir := t.TempDir()
		text := "terraform {\n backend \"local\" {\n path = [" + strings.Repeat(`"a",`, elements) + "][0]\n}\n}\n"
		if err := os.WriteFile(filepath.Join(dir, "main.tf"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return s.scanInChild(t.Context(), task, scanRequest{BaseDir: dir})
	}
	if _, err := scan(200_000); err == nil || control.Retryable(err) || !strings.Contains(err.Error(), "more than 64 MiB of memory") {
		t.Errorf("a large file: got %v, want a final error about memory", err)
	}
	if found, err := scan(1); err != nil || len(found.States) != 1 {
		t.Errorf("the next scan: got %+v, %v", found, err)
	}
}
