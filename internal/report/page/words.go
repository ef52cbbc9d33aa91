package page

import (
	"fmt"
	"strings"

	"github.com/assize-iac/assize/api"
)

// Symbol returns the tools' symbol for an action label.
func Symbol(label string) string {
	switch label {
	case "create":
		return "+"
	case "update":
		return "~"
	case "replace":
		return "-/+"
	case "replace (create before destroy)":
		return "+/-"
	case "delete":
		return "-"
	case "invoke":
		return "!"
	case "read":
		return "<="
	case "forget":
		return "."
	case "create,forget":
		return "+/."
	case "forget,create":
		return "./+"
	}
	return ""
}

// Tally summarises a plan's changes, omitting zero counts. The destroy half of a replacement is not
// counted a second time.
func Tally(s api.Summary) string {
	if !HasTally(s) {
		return "no changes"
	}
	return strings.Join(tallyParts(s), ", ")
}

// HasTally reports whether a summary has any count that [Tally] lists.
func HasTally(s api.Summary) bool { return len(tallyParts(s)) > 0 }

func tallyParts(s api.Summary) (parts []string) {
	for _, p := range []struct {
		n    int
		what string
	}{
		{s.Create, "create"}, {s.Update, "update"}, {s.Replace, "replace"}, {s.Destroy - s.Replace, "destroy"},
		{s.Forget, "forget"}, {s.Import, "import"}, {s.Move, "move"}, {s.Invoke, "invoke"},
	} {
		if p.n > 0 {
			parts = append(parts, fmt.Sprintf("%d to %s", p.n, p.what))
		}
	}
	return parts
}

// Plural formats a count with its noun in the singular or plural.
func Plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
