package run

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Limits of one stack's operation. Lengths are in bytes.
const (
	operationPartsMax   = 100
	operationAddressMax = 500
	importIDMax         = 1000
)

const (
	namePattern    = `[\pL_][\pL\pN_-]*`
	indexPattern   = `(\[(\d+|"([^"\\\pC]|\\["\\])*")\])?`
	modulePattern  = `module\.` + namePattern + indexPattern
	objectPattern  = `(` + modulePattern + `\.)*(?P<data>data\.)?(?P<type>` + namePattern + `)\.` + namePattern + indexPattern
	addressExample = `write it like aws_s3_bucket.logs or module.app.aws_instance.web["a"]`
)

var (
	resourceAddress = lazy.Regexp(`^` + objectPattern + `$`)
	addressIndex    = lazy.Regexp(`\[(\d+|"([^"\\]|\\.)*")\]`)
	lockID          = lazy.Regexp(`^\w[\w./:@+=-]{0,199}$`)
)

// addressKind returns "module", "data" or "resource", or "" if text is not a literal address.
func addressKind(text string) string {
	pattern := resourceAddress()
	match := pattern.FindStringSubmatch(text)
	switch {
	case match == nil || len(text) > operationAddressMax || strings.Contains(text, "${") || strings.Contains(text, "%{"):
		return ""
	case match[pattern.SubexpIndex("data")] != "":
		return "data"
	case match[pattern.SubexpIndex("type")] == "data":
		return ""
	case match[pattern.SubexpIndex("type")] == "module":
		return "module"
	}
	return "resource"
}

// IsAddress reports whether text is the address of a module, a resource or one of their instances.
func IsAddress(text string) bool { return addressKind(text) != "" }

// WithoutIndexes removes the instance keys from an address, so that it names the resource instead of an instance.
func WithoutIndexes(address string) string { return addressIndex().ReplaceAllString(address, "") }

// unusedAddress returns a new address to suggest for moving a resource instance to. A removed block cannot name an
// instance, but it can name that address.
func unusedAddress(address string) string {
	parts := strings.Split(WithoutIndexes(address), ".")
	return strings.Join(parts[max(len(parts)-2, 0):], ".") + "_removed"
}

// ValidateOperation rejects an operation whose options conflict or exceed a limit, or whose addresses are not literal.
// The addresses of imports and state removals are written into generated configuration, so they must contain nothing
// but an address.
func ValidateOperation(o api.Operation) error {
	switch {
	case len(o.Parts()) > operationPartsMax:
		return problem.New(api.Invalid, "a stack can have at most %d addresses in its operations", operationPartsMax).WithHint("apply these first")
	case o.Destroy && (len(o.Replace) > 0 || o.EditsState()):
		return problem.New(api.Invalid, "a destroy cannot be combined with -replace, an import or a state removal").WithHint("apply one, then ask for the other")
	case o.ForceUnlock != "" && !lockID().MatchString(o.ForceUnlock):
		return problem.New(api.Invalid, "invalid lock ID %.100q: must be at most 200 letters, digits or ._/:@+=-", o.ForceUnlock).WithHint("copy the ID from the error")
	}
	for _, address := range slices.Concat(o.Targets, o.Replace, o.Remove) {
		if !IsAddress(address) {
			return invalidAddress(address)
		}
	}
	for _, address := range o.Replace {
		if addressKind(address) != "resource" {
			return problem.New(api.Invalid, "cannot replace %s: it is not a managed resource", address).WithHint(addressExample)
		}
	}
	for _, address := range o.Remove {
		if addressKind(address) == "data" {
			return problem.New(api.Invalid, "cannot remove %s: it is a data source", address).WithHint("delete its block; that destroys nothing")
		}
		if strings.Contains(address, "[") {
			return problem.New(api.Invalid, "cannot remove %s: a removed block takes a whole resource or module, without an index", address).
				WithHint("take the instance out of count or for_each, push a moved block with from = %s and to = %s, then comment: assize state rm STACK %[2]s",
					address, unusedAddress(address))
		}
	}
	for _, i := range o.Imports {
		if err := validateImport(i); err != nil {
			return err
		}
	}
	return nil
}

func validateImport(i api.Import) error {
	switch kind := addressKind(i.Address); {
	case kind == "":
		return invalidAddress(i.Address)
	case kind != "resource":
		return problem.New(api.Invalid, "cannot import %s: it is not a managed resource", i.Address).WithHint(addressExample)
	case i.ID == "" || len(i.ID) > importIDMax || !utf8.ValidString(i.ID) || strings.ContainsFunc(i.ID, unicode.IsControl):
		return problem.New(api.Invalid, "invalid import ID for %s: must be 1 to %d bytes of printable text", i.Address, importIDMax)
	}
	return nil
}

func invalidAddress(address string) error {
	return problem.New(api.Invalid, "invalid address %.100q: must name a resource or module in at most %d bytes", address, operationAddressMax).WithHint(addressExample)
}

// WithOperation returns q with the options, state edits and unlock of an operation.
func (q Request) WithOperation(o api.Operation) Request {
	q.Targets, q.Replace, q.Destroy = o.Targets, o.Replace, o.Destroy
	q.Imports, q.Remove, q.ForceUnlock = o.Imports, o.Remove, o.ForceUnlock
	return q
}

// ExtraSteps returns the parts of q that are not options of the tool's plan command.
func (q Request) ExtraSteps() api.Operation {
	return api.Operation{Imports: q.Imports, Remove: q.Remove, ForceUnlock: q.ForceUnlock}
}
