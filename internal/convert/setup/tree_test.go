package setup

import (
	"os"
	"path/filepath"
	"testing"
)

func TestLayoutHasOnlyTheFilesOfItsTool(t *testing.T) {
	for _, tc := range []struct{ name, lockFile, backend, variable string }{
		{"OpenTofu by default", "", "gcs", "of_tofu"},
		{"Terraform by its lock file", `# This file is maintained automatically by "terraform init".`, "s3", "of_terraform"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			dir := t.TempDir()
			for name, text := range map[string]string{
				"main.tf":             "terraform {\n  backend \"s3\" {}\n}\nvariable \"of_terraform\" {}\n",
				"main.tofu":           "terraform {\n  backend \"gcs\" {}\n}\nvariable \"of_tofu\" {}\n",
				".terraform.lock.hcl": tc.lockFile,
			} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			files, err := readTree(dir)
			if err != nil {
				t.Fatal(err)
			}
			defer files.root.Close()

			if l := files.readLayout("."); l.Backend != tc.backend || len(l.Variables) != 1 || !l.Variables[tc.variable] {
				t.Errorf("got the backend %s and the variables %v", l.Backend, l.Variables)
			}
		})
	}
}
