package tofu

import "github.com/assize-iac/assize/internal/tofu/providerhost"

// isOriginal reports whether the program is the tool itself, and not a wrapper or a shim.
func (t Tool) isOriginal() bool {
	name := mainPackage(t.Path)
	return name == "github.com/opentofu/opentofu/cmd/tofu" || name == "github.com/hashicorp/terraform"
}

// mainPackage returns the import path that a Go program was built from, or "".
func mainPackage(path string) string { return providerhost.ReadBuildInfo(path).Path }
