package diagnostic

import (
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// Withheld is the text that replaces a diagnostic's summary if the summary could contain a value from the plan or the state.
const Withheld = "Message withheld because it may contain values; see the run"

var instanceKey = lazy.Regexp(`\["(?:[^"\\]|\\.)*"\]`)

// vocabulary holds the words that occur in the fixed summaries of OpenTofu's and Terraform's diagnostics. Any other word in
// a summary could be a value, because providers quote names, IDs and whole API responses.
var vocabulary = sync.OnceValue(func() map[string]bool {
	words := map[string]bool{}
	for _, word := range strings.Fields(`a access accessing acquiring after already an and applied apply applying argument arguments assertion
		attribute attributes available backend be block blocks call cannot changed changes character check checksums cli closing collection
		combination condition conditional configuration configure conflicting count crashed creation credential current cycle data declared
		definition dependency deprecated destroyed did directory do does download duplicate dynamic effect element elements enabled ephemeral
		error errors evaluation exist existing expected expression extra extraneous failed file final for for_each found from function hook
		id import in incompatible incomplete inconsistent incorrect index initialization input install installed instance insufficient
		interpolation invalid is item key known label list load loading local local-exec lock locking managed many map match may missing module
		move moved multi-line name newline no non-existent not null object of on open opentofu operand operation operator or output
		package packages parse persist plan plugin post-apply post-plan postcondition pre-apply pre-plan precondition produced provider providers
		provisioner query quoted read reference refers releasing remote remote-exec request required requirements resolve resource respond result root
		save saved schemas self-referential sensitive separator set source sources stale state string syntax targeting template terraform the to too
		tool type types unable unclosed undeclared undefined unexpected unknown unreadable unresolved unsuitable unsupported unterminated
		valid validation value values variable variables version warning was with refreshed core cancelled canceled because deferred uses`) {
		words[word] = true
	}
	return words
})

var (
	urlPassword      = lazy.Regexp(`(\w://[^\s/:@"']*:)[^\s/@"'$][^\s/@"']*@`)
	sensitiveLiteral = lazy.Regexp(`(\bsensitive\(\s*)"(?:[^"\\$]|\\.)*"`)
	defaultLiteral   = lazy.Regexp(`(\bdefault\s*=\s*)"(?:[^"\\]|\\.)*"`)
)

// maskSpelledSecrets masks the secrets that a diagnostic's own text gives away: passwords in URLs and, in the quoted source,
// the argument of sensitive() and a variable's invalid default, which may be sensitive.
func maskSpelledSecrets(d api.Diagnostic) api.Diagnostic {
	for _, text := range []*string{&d.Summary, &d.Detail, &d.Snippet} {
		*text = urlPassword().ReplaceAllString(*text, "${1}(sensitive)@")
	}
	d.Snippet = sensitiveLiteral().ReplaceAllString(d.Snippet, `${1}"…"`)
	if d.Summary == "Invalid default value for variable" {
		d.Snippet = defaultLiteral().ReplaceAllString(d.Snippet, `${1}"…"`)
	}
	return d
}

func mayHoldValue(summary string) bool {
	return slices.ContainsFunc(strings.Fields(summary), func(word string) bool { return !vocabulary()[strings.ToLower(strings.Trim(word, `".,`))] })
}

// WithoutMessage returns d without what a provider wrote about a sensitive argument.
func WithoutMessage(d api.Diagnostic) api.Diagnostic {
	if mayHoldValue(d.Summary) {
		d.Summary = "Problem with a sensitive argument"
	}
	d = withDetail(d, "The provider's message may quote the argument's sensitive value, so it is only in the log.")
	return d
}

var (
	quotedValue = lazy.Regexp(`"(?:[^"\\]|\\.)*"`)
	// valueLine matches a line in which the tool shows a value below the quoted source, as in: │ user.password is "text"
	valueLine = lazy.Regexp(`(?m)^(\s*│ .* is )["\d-].*$`)
	// evaluationErrors matches the summaries of errors whose detail can quote a value. Its group matches the errors of
	// functions, whose messages may have the value without quotation marks.
	evaluationErrors = lazy.Regexp(`^(?:(Error in function call|Invalid function argument)|Duplicate object key|Invalid index)$`)
)

// WithoutQuotedValues removes from a diagnostic of the tool itself the values that it may quote from a sensitive expression.
// The tools lose the sensitive mark inside functions and for expressions.
func WithoutQuotedValues(d api.Diagnostic) api.Diagnostic {
	d.Snippet = valueLine().ReplaceAllString(d.Snippet, "${1}(may be sensitive)")
	switch m := evaluationErrors().FindStringSubmatch(d.Summary); {
	case m == nil:
	case m[1] != "":
		d = withDetail(d, "The function's message may quote a sensitive value, so it is only in the log.")
	default:
		d.Detail = quotedValue().ReplaceAllString(d.Detail, "(may be sensitive)")
	}
	return d
}

// WithoutHookText returns r with the output of one hook replaced by a notice. It is for a hook that could have printed
// secrets which are not known, and so cannot be masked.
func (r Report) WithoutHookText(hook string) Report {
	const reason = "The state or the plan could not be read to mask its secrets, so the hook's text is only in the log."
	r.Diagnostics, r.Sections = slices.Clone(r.Diagnostics), slices.Clone(r.Sections)
	for i, d := range r.Diagnostics {
		if d.Step == hook {
			r.Diagnostics[i].Detail = reason
		}
	}
	for i, s := range r.Sections {
		if s.Hook == hook {
			r.Sections[i].Text = reason
		}
	}
	return r
}

// WithoutValues returns the parts of r that the setting plan_output: summary allows outside the server: positions,
// addresses, the names of outputs, and summaries that consist only of the tools' fixed words.
func (r Report) WithoutValues() Report {
	r.Sections = nil
	r.Diagnostics = slices.Clone(r.Diagnostics)
	for i, d := range r.Diagnostics {
		d.Detail, d.Snippet, d.Address = "", "", instanceKey().ReplaceAllString(d.Address, "[…]")
		if mayHoldValue(d.Summary) {
			d.Summary = Withheld
		}
		r.Diagnostics[i] = d
	}
	if r.Apply != nil {
		a := *r.Apply
		a.Outputs = slices.Clone(a.Outputs)
		for i := range a.Outputs {
			a.Outputs[i].Value = ""
		}
		r.Apply = &a
	}
	return r
}
