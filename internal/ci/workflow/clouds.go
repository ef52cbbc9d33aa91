package workflow

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// Clouds says which clouds the pipeline's jobs log in to. A login does nothing if its variables are not set.
type Clouds struct{ AWS, Azure, Google bool }

// These patterns detect a cloud in Terraform code, by a provider, a resource type, a backend or the end of a source
// address.
var (
	usesAWS    = lazy.Regexp(`["/]aws(cc)?["_?]|"s3"`)
	usesAzure  = lazy.Regexp(`["/](azurerm|azuread|azapi)["_?]`)
	usesGoogle = lazy.Regexp(`["/]google(-beta)?["_?]|"gcs"`)
)

const searchedFileMax = 4 << 20

// FindClouds searches the configuration's text, which includes the blocks that Terragrunt generates.
func FindClouds(root fs.FS) (c Clouds, _ error) {
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && name != "." && strings.HasPrefix(entry.Name(), ".") {
			return fs.SkipDir
		}
		isConfiguration := tfconfig.HasExtension(name) || slices.Contains([]string{".hcl", ".cue"}, path.Ext(strings.TrimSuffix(name, ".json")))
		if info, err := entry.Info(); err != nil || !isConfiguration || !info.Mode().IsRegular() || info.Size() > searchedFileMax {
			return err
		}

		text, err := fs.ReadFile(root, name)
		c.AWS = c.AWS || usesAWS().Match(text)
		c.Azure = c.Azure || usesAzure().Match(text)
		c.Google = c.Google || usesGoogle().Match(text)
		return err
	})
	return c, err
}

// Variables returns the names of the logins' variables, without the prefix of an environment and a phase.
func (c Clouds) Variables() (names []string) {
	if c.AWS {
		names = append(names, "AWS_ROLE_ARN")
	}
	if c.Azure {
		names = append(names, "ARM_CLIENT_ID", "ARM_TENANT_ID", "ARM_SUBSCRIPTION_ID")
	}
	if c.Google {
		names = append(names, "GOOGLE_IDENTITY_PROVIDER", "GOOGLE_SERVICE_ACCOUNT")
	}
	return names
}
