package cli

import (
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/state/document"
	"github.com/assize-iac/assize/internal/support/problem"
)

const addressSyntax = `^[\pL_][\pL\w-]*\.[\pL\w.-]+(\[.*)?$`

// addressArgs accepts the arguments ADDRESS... [STACK], with at least minimum addresses.
func addressArgs(minimum int, example string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) < minimum:
			return problem.New(api.Invalid, "missing arguments: expected an address").WithHint("%s", example)
		case minimum > 0 && slices.Contains(args, ""):
			return problem.New(api.Invalid, "an argument is empty").WithHint("%s", example)
		}
		return nil
	}
}

// takeStack returns the addresses among ADDRESS... [STACK] and selects the stack. The last
// argument is an address only if it looks like one and is not a directory.
func (w *stackRef) takeStack(args []string, minimum int) (addresses []string) {
	if len(args) <= minimum {
		return args
	}
	last := args[len(args)-1]
	cfg, _ := repo.Settings(w.dir) // invalid settings are reported later, when the stack is opened
	if regexp.MustCompile(addressSyntax).MatchString(last) && !isDirectory(filepath.Join(w.dir, last)) && !isDirectory(filepath.Join(cfg.Root, last)) {
		return args
	}
	w.key = last
	return args[:len(args)-1]
}

// findAddress returns the tool's address for a CUE path, resource or module in the state.
func findAddress(s *document.State, name string) (string, error) {
	if s.Specified() || !s.Holds(name) {
		found, err := s.Find(name)
		return found.Address, err
	}
	return name, nil
}

func findAddresses(s *document.State, names []string) (addresses []string, err error) {
	for _, name := range names {
		address, err := findAddress(s, name)
		if err != nil {
			return nil, err
		}
		addresses = append(addresses, address)
	}
	return addresses, nil
}

// listObjects prints the objects that names select, or all without names, each after prefix.
func listObjects(w io.Writer, s *document.State, names []string, prefix string) error {
	objects, err := selectObjects(s, names)
	if err != nil {
		return err
	}
	for _, r := range objects {
		deposed := ""
		if r.Deposed != "" {
			deposed = " (deposed " + r.Deposed + ")"
		}
		fmt.Fprintln(w, prefix+page.Visible(r.Addr+deposed))
	}
	return nil
}

// listObjectsAsJSON prints the same objects as [listObjects], with sensitive values masked.
func listObjectsAsJSON(w io.Writer, s *document.State, names []string) error {
	objects, err := selectObjects(s, names)
	if err != nil {
		return err
	}
	return page.JSON(w, append([]api.Held{}, objects...))
}

// selectObjects returns the objects at the named addresses, or all without names.
func selectObjects(s *document.State, names []string) ([]api.Held, error) {
	if len(names) == 0 {
		return s.Document.Resources, nil
	}
	addresses, err := findAddresses(s, names)
	if err != nil {
		return nil, err
	}
	return s.Select(addresses), nil
}
