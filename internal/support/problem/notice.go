package problem

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
)

// A NoticeCode identifies the cause of a notice. The package that raises the notice declares it.
// Codes are stored, so their values never change.
type NoticeCode string

// A Notice is a refusal or a warning. Its message and hint are only for people: decisions and access checks read the other
// fields. Its JSON form has the fields of [api.Refusal], and more.
type Notice struct {
	Code    NoticeCode `json:"code,omitempty"`   // needed only if the program must tell this notice from others
	What    string     `json:"what"`             // the public code of a refusal, as in [api.Refusal]
	Stacks  []string   `json:"stacks,omitempty"` // the keys of all the stacks that the notice reports on
	Message string     `json:"message"`
	Hint    string     `json:"hint"`
	Action  Action     `json:"action,omitzero"`

	Subject string `json:"subject,omitempty"` // the pattern, directory or policy that the notice is about
	Summary string `json:"summary,omitempty"` // Message without its final list of stacks or command
}

// WithAction returns the notice with an action as its next step. The action's text becomes the hint.
func (n Notice) WithAction(a Action) Notice {
	n.Action, n.Hint = a, a.String()
	return n
}

// WithHint returns the notice with a hint that is only prose. It removes any action.
func (n Notice) WithHint(hint string) Notice {
	n.Action, n.Hint = Action{}, hint
	return n
}

// Refusal returns the public form of a refusal.
func (n Notice) Refusal() api.Refusal {
	return api.Refusal{What: n.What, Message: n.Message, Hint: n.Hint}
}

// Refusals returns the public form of refusals. The result is never nil, so that JSON shows an empty list as [].
func Refusals(notices []Notice) []api.Refusal {
	refusals := make([]api.Refusal, len(notices))
	for i, n := range notices {
		refusals[i] = n.Refusal()
	}
	return refusals
}

// RefusalLink returns the address of a refusal code's entry in the manual.
func RefusalLink(code string) string { return "docs/reference/refusals.md#" + code }

// RefusalLinks returns the addresses of the manual's entries for these refusals, without duplicates.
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

// Messages returns the message of each notice. Warnings are published in this form.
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

// Retract removes the notices that match. Warnings are stored both as notices and as plain messages, so it also removes the
// messages of these notices from warnings.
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
