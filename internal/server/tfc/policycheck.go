package tfc

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report"
	reportpage "github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/lazy"
)

func policyChecks() []route {
	return []route{
		{pattern: "GET /api/v2/runs/{id}/policy-checks", do: listOfPolicyRun("run", showPolicyCheck)},
		{pattern: "GET /api/v2/policy-checks/{id}", do: readOfPolicyRun(policyCheckID, showPolicyCheck)},
		{pattern: "GET /api/v2/policy-checks/{id}/output", do: readPolicyOutput},
		{pattern: "POST /api/v2/policy-checks/{id}/actions/override", do: overridePolicyCheck},
	}
}

// The API shows a run's policy results as several resource types. Each has the run's ID with one of these prefixes.
const (
	policyCheckID      = "polchk"
	taskStageID        = "ts"
	policyEvaluationID = "poleval"
	policyOutcomeID    = "psout"
)

// policyRun returns the run that a policy check, task stage or similar ID belongs to. If the run has no policies, only
// its own ID is found.
func (r *request) policyRun(prefix, id string) (*postgres.Run, error) {
	found, err := r.control.Run(r.Context(), r.who, storedRunID(prefix, id))
	if err == nil && prefix != "run" && len(found.Policies) == 0 {
		return nil, notFoundError()
	}
	return found, err
}

func readOfPolicyRun[D any](prefix string, show func(*postgres.Run) *D) func(*request) (apiResponse, error) {
	return func(r *request) (apiResponse, error) {
		found, err := r.policyRun(prefix, r.PathValue("id"))
		if err != nil {
			return apiResponse{}, err
		}
		return okResponse(show(found)), nil
	}
}

func listOfPolicyRun[D any](prefix string, show func(*postgres.Run) *D) func(*request) (apiResponse, error) {
	return func(r *request) (apiResponse, error) {
		found, err := r.policyRun(prefix, r.PathValue("id"))
		var docs []*D
		if err == nil && len(found.Policies) > 0 {
			docs = append(docs, show(found))
		}
		p := r.parsePaging()
		docs = slicePage(docs, &p)
		return pageResponse(docs, p), err
	}
}

func (r *request) overridePolicies(prefix string) (*postgres.Run, error) {
	found, err := r.policyRun(prefix, r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	return r.control.OverrideAllOfRun(r.Context(), r.who, found.ID, r.cliName() != "")
}

func overridePolicyCheck(r *request) (apiResponse, error) {
	found, err := r.overridePolicies(policyCheckID)
	if err != nil {
		return apiResponse{}, err
	}
	return okResponse(showPolicyCheck(found)), nil
}

type policyCheckRef struct {
	ID string `jsonapi:"primary,policy-checks"`
}

// policyCheckRefs returns the one check of a run that has policies.
func policyCheckRefs(r *run.Remote) []*policyCheckRef {
	if len(r.Policies) == 0 {
		return []*policyCheckRef{}
	}
	return []*policyCheckRef{{ID: publicID(policyCheckID, r.ID)}}
}

type policyRunRef struct {
	ID string `jsonapi:"primary,runs"`
}

type policyCheckDoc struct {
	ID          string          `jsonapi:"primary,policy-checks"`
	Status      string          `jsonapi:"attr,status"`
	Scope       string          `jsonapi:"attr,scope"`
	Actions     map[string]bool `jsonapi:"attr,actions"`
	Permissions map[string]bool `jsonapi:"attr,permissions"`
	Result      map[string]any  `jsonapi:"attr,result"`
	Timestamps  map[string]any  `jsonapi:"attr,status-timestamps"`
	Run         *policyRunRef   `jsonapi:"relation,run"`
}

// policyCheckStatus returns the status of a run's policy check. It is "unreachable" if the run stopped before its
// policies were evaluated. The CLIs then skip the check, whereas "errored" would make them blame the policies for a
// failed plan.
func policyCheckStatus(r *run.Remote) string {
	if len(r.Policies) > 0 && r.Composition == nil && r.Stage.In(run.StageFailed, run.StageCanceled) {
		return "unreachable"
	}
	return string(r.PolicyStatus())
}

func showPolicyCheck(r *postgres.Run) *policyCheckDoc {
	n := countPolicyResults(r)
	doc := &policyCheckDoc{ID: publicID(policyCheckID, r.ID), Status: policyCheckStatus(&r.Remote), Scope: "organization",
		Actions:     map[string]bool{"is-overridable": r.Stage == run.StageNeedsOverride},
		Permissions: map[string]bool{"can-override": r.May(identity.PolicyOverrideSoft)},
		Result: map[string]any{"result": r.PolicyStatus() == api.StandsPassed, "passed": n.passed, "advisory-failed": n.advisory,
			"soft-failed": n.soft, "hard-failed": n.hard, "total-failed": n.advisory + n.soft + n.hard},
		Timestamps: map[string]any{"queued-at": r.Time("created")}, Run: &policyRunRef{publicID("run", r.ID)}}
	if slices.ContainsFunc(r.Policies, func(p run.Policy) bool { return p.Scope != "organisation" }) {
		doc.Scope = "workspace"
	}
	return doc
}

type policyCounts struct{ passed, advisory, soft, hard, errored int }

func (n *policyCounts) add(outcome api.Outcome, e api.Enforcement) {
	switch {
	case outcome == api.Passed:
		n.passed++
	case outcome != api.Failed:
		n.errored++
	case e == api.Advisory:
		n.advisory++
	case e == api.SoftMandatory:
		n.soft++
	default:
		n.hard++
	}
}

func countPolicyResults(r *postgres.Run) (n policyCounts) {
	if r.Composition != nil {
		for _, result := range r.Composition.Results {
			n.add(result.Outcome, result.Enforcement)
		}
	}
	return n
}

func readPolicyOutput(r *request) (apiResponse, error) {
	found, err := r.policyRun(policyCheckID, r.PathValue("id"))
	if err != nil {
		return apiResponse{}, err
	}
	verdicts, err := r.control.RunResults(r.Context(), found)
	return apiResponse{stream: func(w http.ResponseWriter) error {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		for i, v := range verdicts {
			if err := writePolicyLines(w, verdictLines(found.ID, found.Policies[i], v)...); err != nil {
				return err
			}
		}
		switch {
		case found.PolicyStatus() == run.PolicyPending:
			return writePolicyLines(w, "The policies have not been evaluated yet.")
		case found.Composition == nil:
			return writePolicyLines(w, "The run ended before its policies were evaluated.")
		case found.Stage == run.StageNeedsOverride:
			return writePolicyLines(w, "", "To override with a justification: assize run override "+found.ID+" --justification TEXT")
		}
		return nil
	}}, err
}

// verdictLines lists blocking findings first, so that the limit cannot hide them.
func verdictLines(runID string, p run.Policy, v api.Verdict) []string {
	const findingsMax = 100
	version := ""
	if p.Number > 0 {
		version = fmt.Sprintf(", version %d", p.Number)
	}
	lines := []string{fmt.Sprintf("%s: %s (%s%s)", p.Name, v.Outcome, p.Enforcement, version)}
	if v.Error != "" {
		lines = append(lines, "  error: "+report.JoinOutput(v.Engine, v.Error))
	}
	if v.Hint != "" {
		lines = append(lines, "  hint: "+v.Hint)
	}
	byLabel := map[string][]string{}
	for _, g := range report.GroupByRule(v.Findings) {
		f := g.Findings[0]
		label := strings.ToUpper(string(f.Level))
		if f.Excepted {
			label = "EXCEPTED"
		}
		if !g.IsSingle() {
			byLabel[label] = append(byLabel[label], fmt.Sprintf("  %s %s: %s", label, f.RuleName(), report.JoinOutput(f.Engine, g.Summary())))
			for _, line := range g.DetailLines() {
				byLabel[label] = append(byLabel[label], "    "+line)
			}
			continue
		}
		message := report.JoinOutput(f.Engine, f.Message) + f.PositionSuffix()
		byLabel[label] = append(byLabel[label], fmt.Sprintf("  %s %s: %s", label, strings.TrimSpace(f.RuleName()+" "+f.Address), message))
	}
	findings := slices.Concat(byLabel["DENY"], byLabel["WARN"], byLabel["EXCEPTED"])
	if more := len(findings) - findingsMax; more > 0 {
		findings = append(findings[:findingsMax], fmt.Sprintf("  and %d more lines; see GET /v1/runs/%s/policy", more, runID))
	}
	return append(lines, findings...)
}

// colourCode matches the words that tofu and terraform would replace with terminal codes.
var colourCode = lazy.Regexp(`\[(_?(light_|dark_)?(default|black|red|green|yellow|blue|magenta|cyan|gray|white)_?|` +
	`bold|dim|underline|blink_slow|blink_fast|invert|hidden|reset|reset_bold)\]`)

func writePolicyLines(w io.Writer, lines ...string) error {
	var text []byte
	for _, line := range lines {
		text = fmt.Appendln(text, colourCode().ReplaceAllString(reportpage.Visible(reportpage.Clip(line, 5000)), "[ $1 ]"))
	}
	_, err := w.Write(reportpage.Disarm(text))
	return err
}
