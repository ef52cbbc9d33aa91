package servercmd

import (
	"slices"
	"testing"
	"testing/fstest"
)

func TestModuleLeavesOutSecrets(t *testing.T) {
	t.Parallel()
	want := []string{"env.tf", "main.tf", "templates/app.env.tftpl"}
	files := fstest.MapFS{}
	for _, name := range slices.Concat(want, []string{".env", ".env.local", "prod.env", "sub/AWS.ENV", ".envrc", ".direnv/x", "prod.tfvars.json",
		"tfplan", "a.tfplan", "prod.s3.tfbackend", ".terraformrc", "credentials.tfrc.json", "assize-secrets-2.yaml"}) {
		files[name] = &fstest.MapFile{}
	}
	if got, err := listModuleFiles(files); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
