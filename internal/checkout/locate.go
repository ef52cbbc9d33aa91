package checkout

import (
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

// NewLocator returns a function that maps a resource's address to the file and line of its declaration, relative to
// the repository's root. The function returns "" if the checkout has no such declaration, as for a deleted resource.
func (j *Job) NewLocator() func(address string) string {
	if j.Stack.Specified() {
		return j.locateInSpecification
	}
	return rootmodule.ReadDeclarations(os.DirFS(j.Config.Root), j.Key.Path, j.Stack.Work.Tool().Name).Locate
}

func (j *Job) locateInSpecification(address string) string {
	resource, _, _ := strings.Cut(address, "[")
	at := j.Stack.Spec.Positions()[resource]
	if at.File == "" {
		return ""
	}
	return fmt.Sprintf("%s:%d", path.Join(j.Key.Path, at.File), at.Line)
}
