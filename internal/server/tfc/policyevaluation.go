package tfc

import (
	"cmp"
	"encoding/json"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// policyEvaluations show a run's policy check as HCP Terraform shows OPA results. The run
// document does not link to them, because the CLI would then prompt twice.
func policyEvaluations() []route {
	return []route{
		{pattern: "GET /api/v2/runs/{id}/task-stages", do: listOfPolicyRun("run", showTaskStage)},
		{pattern: "GET /api/v2/task-stages/{id}", do: readOfPolicyRun(taskStageID, showTaskStage)},
		{pattern: "POST /api/v2/task-stages/{id}/actions/override", do: overrideTaskStage},
		{pattern: "GET /api/v2/task-stages/{id}/policy-evaluations", do: listOfPolicyRun(taskStageID, showPolicyEvaluation)},
		{pattern: "GET /api/v2/policy-evaluations/{id}/policy-set-outcomes", do: listPolicySetOutcomes},
		{pattern: "GET /api/v2/policy-set-outcomes/{id}", do: readPolicySetOutcome},
	}
}

type taskStageDoc struct {
	ID          string                 `jsonapi:"primary,task-stages"`
	Stage       string                 `jsonapi:"attr,stage"`
	Status      string                 `jsonapi:"attr,status"`
	Actions     map[string]bool        `jsonapi:"attr,actions"`
	Permissions map[string]bool        `jsonapi:"attr,permissions"`
	CreatedAt   time.Time              `jsonapi:"attr,created-at,iso8601"`
	Run         *policyRunRef          `jsonapi:"relation,run"`
	Evaluations []*policyEvaluationDoc `jsonapi:"relation,policy-evaluations"`
}

func showTaskStage(r *postgres.Run) *taskStageDoc {
	check, evaluation := showPolicyCheck(r), showPolicyEvaluation(r)
	doc := &taskStageDoc{ID: publicID(taskStageID, r.ID), Stage: "post_plan", Status: evaluation.Status, Actions: check.Actions,
		Permissions: check.Permissions, CreatedAt: evaluation.CreatedAt, Run: check.Run, Evaluations: []*policyEvaluationDoc{evaluation}}
	doc.Permissions["can-override-policy"] = doc.Permissions["can-override"]
	if r.Stage == run.StageNeedsOverride {
		doc.Status = "awaiting_override"
	} else if r.PolicyStatus() == run.PolicyOverridden {
		doc.Status = "passed"
	}
	return doc
}

// overrideTaskStage also adds the request's optional comment to the run.
func overrideTaskStage(r *request) (apiResponse, error) {
	var body struct{ Comment string }
	if err := json.NewDecoder(io.LimitReader(r.Body, 1<<20)).Decode(&body); err != nil && err != io.EOF {
		return apiResponse{}, invalidError("invalid request body: must be a JSON object with an optional comment")
	}
	if err := run.ValidateText("comment", body.Comment); err != nil {
		return apiResponse{}, err
	}
	found, err := r.overridePolicies(taskStageID)
	if err == nil && strings.TrimSpace(body.Comment) != "" {
		found, err = r.control.CommentOnRun(r.Context(), r.who, found.ID, body.Comment)
	}
	if err != nil {
		return apiResponse{}, err
	}
	return okResponse(showTaskStage(found)), nil
}

type policyEvaluationDoc struct {
	ID          string         `jsonapi:"primary,policy-evaluations"`
	Status      string         `jsonapi:"attr,status"`
	Kind        string         `jsonapi:"attr,policy-kind"`
	ResultCount map[string]int `jsonapi:"attr,result-count"`
	CreatedAt   time.Time      `jsonapi:"attr,created-at,iso8601"`
}

func (n policyCounts) resultCount() map[string]int {
	return map[string]int{"passed": n.passed, "advisory-failed": n.advisory, "mandatory-failed": n.soft + n.hard, "errored": n.errored}
}

func showPolicyEvaluation(r *postgres.Run) *policyEvaluationDoc {
	status := r.PolicyStatus()
	if status == api.StandsSoftFailed || status == api.StandsHardFailed {
		status = "failed"
	}
	return &policyEvaluationDoc{ID: publicID(policyEvaluationID, r.ID), Status: string(status), Kind: "opa",
		ResultCount: countPolicyResults(r).resultCount(), CreatedAt: r.Time("created")}
}

type policySetOutcomeDoc struct {
	ID          string               `jsonapi:"primary,policy-set-outcomes"`
	Name        string               `jsonapi:"attr,policy-set-name"`
	Outcomes    []map[string]string  `jsonapi:"attr,outcomes"`
	Error       string               `jsonapi:"attr,error"`
	Overridable bool                 `jsonapi:"attr,overridable"`
	ResultCount map[string]int       `jsonapi:"attr,result-count"`
	GoTFECount  map[string]int       `jsonapi:"attr,result_count"` // go-tfe's spelling
	Evaluation  *policyEvaluationDoc `jsonapi:"relation,policy-evaluation"`
}

// policySetOutcomes groups the results that match the request's filters by set.
func (r *request) policySetOutcomes(prefix, id string) (docs []*policySetOutcomeDoc, err error) {
	found, err := r.policyRun(prefix, id)
	if err != nil {
		return nil, err
	}
	verdicts, err := r.control.RunResults(r.Context(), found)
	var doc *policySetOutcomeDoc
	var n policyCounts
	for i, v := range verdicts {
		p := found.Policies[i]
		if i == 0 || p.Set != found.Policies[i-1].Set {
			doc = &policySetOutcomeDoc{ID: publicID(policyOutcomeID, found.ID) + "." + p.Set, Name: p.SetName, Evaluation: showPolicyEvaluation(found)}
			docs, n = append(docs, doc), policyCounts{}
		}
		n.add(v.Outcome, p.Enforcement)
		doc.ResultCount, doc.GoTFECount = n.resultCount(), n.resultCount()
		doc.Error, doc.Overridable = cmp.Or(doc.Error, v.Error), doc.Overridable || p.Enforcement == api.SoftMandatory
		outcome := map[string]string{"policy_name": cmp.Or(p.Path, p.Name), "query": p.Query, "status": string(v.Outcome), "enforcement_level": "mandatory"}
		if p.Enforcement == api.Advisory {
			outcome["enforcement_level"] = "advisory"
		}
		if matchesOutcomeFilters(r.URL.Query(), outcome) {
			doc.Outcomes = append(doc.Outcomes, outcome)
		}
	}
	return slices.DeleteFunc(docs, func(d *policySetOutcomeDoc) bool { return len(d.Outcomes) == 0 }), err
}

// matchesOutcomeFilters reports whether, for some N, every filter[N][FIELD] matches.
func matchesOutcomeFilters(q url.Values, outcome map[string]string) bool {
	groups, rejected := map[string]bool{}, map[string]bool{}
	for key := range q {
		if group, field, ok := strings.Cut(strings.TrimSuffix(key, "]"), "]["); ok && strings.HasPrefix(group, "filter[") {
			groups[group] = true
			if outcome[strings.Replace(field, "enforcementLevel", "enforcement_level", 1)] != q.Get(key) {
				rejected[group] = true
			}
		}
	}
	return len(groups) == 0 || len(rejected) < len(groups)
}

func listPolicySetOutcomes(r *request) (apiResponse, error) {
	docs, err := r.policySetOutcomes(policyEvaluationID, r.PathValue("id"))
	p := r.parsePaging()
	docs = slicePage(docs, &p)
	return pageResponse(docs, p), err
}

func readPolicySetOutcome(r *request) (apiResponse, error) {
	id, _, _ := strings.Cut(r.PathValue("id"), ".")
	docs, err := r.policySetOutcomes(policyOutcomeID, id)
	for _, doc := range docs {
		if doc.ID == r.PathValue("id") {
			return okResponse(doc), err
		}
	}
	return apiResponse{}, cmp.Or[error](err, notFoundError())
}
