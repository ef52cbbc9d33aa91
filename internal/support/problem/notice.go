package problem

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
)

// A NoticeCode identifies the cause of a notice. The package that raises the notice declares it.
// Codes are stored, so their values never change.
type NoticeCode string

// A Notice is a refusal or a warning. Its message and hint are only for people: decisions and access
// checks read the other fields. Its JSON extends that of [api.Refusal].
type Notice struct {
	Code    NoticeCode `json:"code,omitempty"`   // needed only if code tells this notice from others
	What    string     `json:"what"`             // of a refusal, as in [api.Refusal]
	Stacks  []string   `json:"stacks,omitempty"` // keys of all the stacks that it reports on
	Message string     `json:"message"`
	Hint    string     `json:"hint"`
	Action  Action     `json:"action,omitzero"`

	Subject string `json:"subject,omitempty"` // the pattern, directory or policy that it is about
	Summary string `json:"summary,omitempty"` // Message without the list of stacks or the command that ends it
}

// WithAction returns n with a next step, and with that as its hint.
func (n Notice) WithAction(a Action) Notice {
	n.Action, n.Hint = a, a.String()
	return n
}

// WithHint returns n with a next step that is only prose.
func (n Notice) WithHint(hint string) Notice {
	n.Action, n.Hint = Action{}, hint
	return n
}

// Refusal returns the public form of a refusal.
func (n Notice) Refusal() api.Refusal {
	return api.Refusal{What: n.What, Message: n.Message, Hint: n.Hint}
}

// Refusals returns the public form of refusals. It is never nil, because JSON has [] for none.
func Refusals(notices []Notice) []api.Refusal {
	refusals := make([]api.Refusal, len(notices))
	for i, n := range notices {
		refusals[i] = n.Refusal()
	}
	return refusals
}

// RefusalLink returns the address of a refusal code's entry in the manual.
func RefusalLink(code string) string { return "docs/reference/refusals.md#" + code }

// RefusalLinks returns the distinct addresses that explain refusals.
func RefusalLinks(refusals []api.Refusal) (links []string) {
	for _, r := range refusals {
		if link := RefusalLink(r.What); r.What != "" && !slices.Contains(links, link) {
			links = append(links, link)
		}
	}
	return links
}

// RefusalCode returns the most specific code of a refusal.
func (n Notice) RefusalCode() string { return cmp.Or(string(n.Code), n.What) }

// Messages returns the public form of warnings.
func Messages(notices []Notice) []string {
	var messages []string
	for _, n := range notices {
		messages = append(messages, n.Message)
	}
	return messages
}

// HasNotice reports whether one of the notices has the code.
func HasNotice(notices []Notice, code NoticeCode) bool {
	return slices.ContainsFunc(notices, func(n Notice) bool { return n.Code == code })
}

// Retract removes the notices that match, and their messages from the warnings that they are stored beside.
func Retract(warnings []string, notices []Notice, match func(Notice) bool) (keptWarnings []string, kept []Notice) {
	retracted := map[string]bool{}
	for _, n := range notices {
		if match(n) {
			retracted[n.Message] = true
		} else {
			kept = append(kept, n)
		}
	}
	return slices.DeleteFunc(slices.Clone(warnings), func(w string) bool { return retracted[w] }), kept
}
