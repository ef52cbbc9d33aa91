package pool

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/confine"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Operations of the child process.
const (
	opCheck    = "check"
	opLink     = "link"
	opEvaluate = "judge"
	opTest     = "test"
	opCover    = "cover"
	opQuery    = "query"   // evaluate an expression over a document
	opSession  = "session" // evaluate the plans that follow, one by one
)

// A request holds everything that a verdict depends on except the plan, whose bytes follow it. A
// session's request is followed by one [step] per plan, and a query by its document.
type request struct {
	Op         string
	Source     policy.Source
	Flags      plan.Flags
	Expression string          // the expression to evaluate, for opQuery
	Parts      []policy.Source // the policies to link
}

// A step is one request in a session. The plan's bytes follow.
type step struct {
	Op       string          // opCheck or opEvaluate
	Document policy.Document // for a [policy.Compiler]
	Number   int             // from 1; echoed in the response, to match it to its plan
	Flags    plan.Flags
}

// A response is the response to one request: a result, an error, or neither for a successful check.
type response struct {
	Number   int             `json:"number,omitempty"` // the number of the plan within its session
	Verdict  *api.Verdict    `json:"verdict,omitempty"`
	Findings []api.Finding   `json:"findings,omitempty"` // sent separately, because a verdict's JSON omits findings
	Tests    []api.RegoTest  `json:"tests,omitempty"`
	Lines    []api.FileLines `json:"lines,omitempty"`
	Contract *api.Contract   `json:"contract,omitempty"`
	Value    json.RawMessage `json:"value,omitempty"` // the result of a query
	Linkage  policy.Linkage  `json:"linkage,omitzero"`
	Error    *failure        `json:"error,omitempty"`

	Definitions []api.Definition `json:"definitions,omitempty"` // sent separately, because a verdict's JSON omits definitions
}

// A failure is a problem.Error without its cause.
type failure struct {
	Code    api.Code `json:"code"`
	Message string   `json:"message"`
	Hint    string   `json:"hint"`
}

// decodeResponse validates a response strictly, because the child ran untrusted policy code. Anything
// but one well-formed response to op and number is an error, never a verdict.
func decodeResponse(task confine.Task, op string, number int, body []byte) (response, error) {
	var a response
	err := confine.Decode(body, &a)
	if err == nil {
		err = a.validate(op)
	}
	if err != nil || a.Number != number {
		return response{}, task.Improper()
	}
	if a.Error != nil {
		return response{}, &problem.Error{Code: a.Error.Code, Message: a.Error.Message, Hint: a.Error.Hint}
	}
	if a.Verdict != nil {
		a.Verdict.Findings = a.Findings
		a.Verdict.Definitions = a.Definitions
	}
	return a, nil
}

// verdict extracts the verdict from a response.
func (a response) verdict(err error) (api.Verdict, error) {
	if err != nil {
		return api.Verdict{}, err
	}
	return *a.Verdict, nil
}

func (a response) validate(op string) error {
	if a.Error != nil {
		if a.Verdict != nil || len(a.Findings)+len(a.Tests)+len(a.Lines)+len(a.Value) > 0 || a.Error.Message == "" || !slices.Contains(api.Codes(), a.Error.Code) {
			return fmt.Errorf("malformed error")
		}
		return nil
	}
	if (a.Verdict != nil) != (op == opEvaluate) || op != opEvaluate && len(a.Findings) > 0 || op != opTest && len(a.Tests) > 0 || op != opCover && len(a.Lines) > 0 || (len(a.Value) > 0) != (op == opQuery) {
		return fmt.Errorf("response does not match the request")
	}
	for _, t := range a.Tests {
		if !slices.Contains([]api.Outcome{api.Passed, api.Failed, api.Errored, api.Skipped}, t.Outcome) {
			return fmt.Errorf("invalid outcome")
		}
	}
	for _, f := range a.Findings {
		// Reject a finding with an unknown level, because it would never block an apply.
		if f.Level != api.Deny && f.Level != api.Warn {
			return fmt.Errorf("invalid level")
		}
	}
	if a.Verdict != nil && !slices.Contains([]api.Outcome{"", api.Passed, api.Failed, api.Errored}, a.Verdict.Outcome) {
		return fmt.Errorf("invalid outcome")
	}
	return nil
}
