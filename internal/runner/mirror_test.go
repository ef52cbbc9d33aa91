//go:build integration

package runner_test

import (
	"archive/zip"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/internal/support/tooltest"
)

// packMirror packs each test provider as an archive, like a registry. It skips compression to save
// time.
func packMirror(into string) error {
	const registry = "registry.opentofu.org/hashicorp"
	tools, _ := tooltest.Dir() // without it, nothing is found
	programs, err := filepath.Glob(filepath.Join(tools, "mirror", registry, "*", "*", "*", "terraform-provider-*"))
	if err != nil || len(programs) == 0 {
		return fmt.Errorf("there are no providers; run `make tools` (%v)", err)
	}
	for _, program := range programs {
		platform := filepath.Dir(program)
		version := filepath.Dir(platform)
		name := filepath.Base(filepath.Dir(version))
		file := fmt.Sprintf("terraform-provider-%s_%s_%s.zip", name, filepath.Base(version), filepath.Base(platform))
		dir := filepath.Join(into, registry, name)
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		if err := packProvider(program, filepath.Join(dir, file)); err != nil {
			return err
		}
	}
	return nil
}

func packProvider(program, archive string) error {
	out, err := os.Create(archive)
	if err != nil {
		return err
	}
	defer out.Close()
	in, err := os.Open(program)
	if err != nil {
		return err
	}
	defer in.Close()
	z := zip.NewWriter(out)
	header := &zip.FileHeader{Name: filepath.Base(program), Method: zip.Store}
	header.SetMode(0o755)
	w, err := z.CreateHeader(header)
	if err != nil {
		return err
	}
	if _, err := io.Copy(w, in); err != nil {
		return err
	}
	return z.Close()
}
