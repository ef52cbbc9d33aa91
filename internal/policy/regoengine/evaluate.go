package regoengine

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/metrics"
	"github.com/open-policy-agent/opa/v1/storage"
	"github.com/open-policy-agent/opa/v1/topdown"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/decision"
	"github.com/assize-iac/assize/internal/policy/regoengine/reach"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Eval implements [policy.Program]. OPA has panicked on valid policies. The panic's text is dropped
// because it may hold a value from the plan.
func (c *compiledPolicy) Eval(doc policy.Document) (v api.Verdict, err error) {
	defer func() {
		if recover() != nil {
			v, err = api.Verdict{}, problem.New(api.Internal, decision.ErrorPrefix+"the evaluator panicked")
		}
	}()
	b, err := c.bindingFor(doc)
	if err != nil {
		return v, err
	}
	input, err := b.convertInput(doc, b.seen)
	if err != nil {
		return v, err
	}
	e := evaluation{input: input, store: c.store, now: doc.Now}
	findings, failures, err := c.queryFindings(e)
	warnings, blocked := c.reportBuiltinErrors(failures, e)
	if err = cmp.Or(blocked, err); err != nil {
		return v, err
	}
	if err := c.checkAmbiguousData(e, findings, len(failures)); err != nil {
		return v, err
	}
	v.Findings, v.Notes = append(findings, warnings...), slices.Concat(b.notes, c.notes)
	if doc.HasModules && b.readsOnlyRootModule() {
		v.Notes = append(v.Notes, rootModuleNote)
	}
	if c.contract != nil {
		v.Rules = []api.RuleCount{{Rule: c.contract.Rule()}}
	}
	for _, r := range c.rules {
		v.Rules = append(v.Rules, api.RuleCount{Rule: r.id()})
		v.Definitions = append(v.Definitions, r.listUnnamed()...)
	}
	return v, nil
}

// An evaluation holds the arguments of one run of a policy's query.
type evaluation struct {
	input   ast.Value
	store   storage.Store
	now     time.Time
	tracer  topdown.QueryTracer // optional
	cancel  topdown.Cancel      // optional
	origins origins             // optional; the run fills it in

	unindexed bool // visit resources of every type, so that coverage sees each comparison
}

// run returns the query's results, or nil if it is undefined, and the built-in calls that failed. The
// confining process enforces the deadline, because OPA does not check one everywhere.
func (c *compiledPolicy) run(e evaluation) (ruleResults []any, failures []topdown.Error, err error) {
	ctx := context.Background()
	txn, err := e.store.NewTransaction(ctx)
	if err != nil {
		return nil, nil, explainFailure(err)
	}
	defer e.store.Abort(ctx, txn)
	builtins := map[string]*topdown.Builtin{parseConfig: configParsers(nil)[parseConfig], reach.Hint: typeLookup(e.unindexed), reach.Origin: e.origins.builtin()}
	// OPA's rule index skips a rule whose startswith or glob.match would have failed,
	// and has skipped rules that hold (OPA 1.21.0). It saves little on a plan.
	q := topdown.NewQuery(c.compiledQuery).WithQueryCompiler(c.queryCompiler).WithCompiler(c.compiler).
		WithStore(e.store).WithTransaction(txn).WithInput(ast.NewTerm(e.input)).WithTime(e.now).WithCancel(e.cancel).
		WithBuiltins(builtins).WithBuiltinErrorList(&failures).WithIndexing(false).WithMetrics(metrics.NoOp())
	if e.tracer != nil {
		q = q.WithQueryTracer(e.tracer)
	}
	results, err := q.Run(ctx)
	switch {
	case err != nil:
		return nil, failures, explainFailure(err)
	case len(results) == 0:
		return nil, failures, nil
	case len(results) > 1:
		return nil, failures, evaluationError("the query returned %d results, expected one", len(results))
	}
	value, err := ast.JSON(results[0]["answers"].Value)
	if err != nil {
		return nil, failures, explainFailure(err)
	}
	ruleResults, _ = value.([]any)
	return ruleResults, failures, nil
}

// queryFindings runs the query and converts its results.
func (c *compiledPolicy) queryFindings(e evaluation) (found []api.Finding, failures []topdown.Error, err error) {
	e.origins = origins{}
	ruleResults, failures, err := c.run(e)
	switch {
	case err != nil:
	case c.contract == nil:
		found, err = c.convertViolations(ruleResults, e.origins)
	case len(ruleResults) != 1:
		err = evaluationError("%s is undefined for this plan", c.contract.EntryPoint).WithHint("%s", example)
	default:
		found, err = decision.Read(ruleResults[0])
	}
	return found, failures, err
}

// checkAmbiguousData fails if the findings depend on whether an unquoted yes, no,
// on or off is a string or a boolean. conftest releases disagree on that, so
// either choice would silently disable some policies.
func (c *compiledPolicy) checkAmbiguousData(e evaluation, findings []api.Finding, failures int) error {
	if c.legacyStore == nil {
		return nil
	}
	e.store = c.legacyStore
	other, otherFailures, err := c.queryFindings(e)
	if err != nil || len(otherFailures) > failures {
		return nil // the policy fails if yes and no are booleans, so they are meant as strings
	}
	if slices.EqualFunc(findings, other, func(a, b api.Finding) bool { return a.Level == b.Level && a.Excepted == b.Excepted }) {
		return nil
	}
	return ambiguousYAML(c.ambiguous)
}
