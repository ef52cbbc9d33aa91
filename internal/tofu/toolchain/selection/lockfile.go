package selection

import (
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// addressMax limits the length of a locked provider's address, which may appear in a warning.
const addressMax = 300

var lockHeader = lazy.Regexp(`(?m)^#.*maintained automatically by "(tofu|terraform) init"`)

// lockFileTool returns the tool that wrote the lock file, and the locked providers that
// come from the other tool's registry.
func (r *reader) lockFileTool() (tool Claim, foreign []string, err error) {
	file := path.Join(r.dir, tfconfig.LockFileName)
	text, err := r.readText(file)
	if err != nil {
		return Claim{}, nil, err
	}
	var ofTofu, ofTerraform []string
	lock, _ := tfconfig.ParseLock([]byte(text)) // the tool reports an invalid lock file
	for _, provider := range lock.Providers[:min(len(lock.Providers), listMax)] {
		switch address := provider.Address; {
		case len(address) > addressMax || strings.ContainsFunc(address, unicode.IsControl):
		case strings.HasPrefix(address, tofuRegistry):
			ofTofu = append(ofTofu, address)
		case strings.HasPrefix(address, terraformRegistry):
			ofTerraform = append(ofTerraform, address)
		}
	}
	qualified := r.qualifiedProviders()
	implied := func(source string) bool { return !slices.Contains(qualified, source) }
	tool.Source = displayName(file)
	switch header := lockHeader().FindStringSubmatch(text); {
	case header != nil:
		tool.Value = header[1]
	case slices.ContainsFunc(ofTofu, implied):
		tool.Value = Tofu
	case slices.ContainsFunc(ofTerraform, implied):
		tool.Value = Terraform
	}
	if tool.Value == Tofu {
		return tool, ofTerraform, nil
	}
	return tool, ofTofu, nil
}
