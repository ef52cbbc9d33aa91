package policyset

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	hcljson "github.com/hashicorp/hcl/v2/json"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An hcpPolicy is a policy as HCP Terraform declares it.
type hcpPolicy struct {
	name, query string
	advisory    bool
}

// evaluateUploaded evaluates a single policy or a whole version from /api/v2.
func (e Evaluation) evaluateUploaded(ctx context.Context, p run.Policy, content []byte) (v api.Verdict) {
	src := policy.Source{Files: []policy.File{{Name: p.Path + ".rego", Data: content}}}
	declared := []hcpPolicy{{p.Path, p.Query, p.Enforcement == api.Advisory}}
	var err error
	if p.Path == "" {
		src, declared, err = readVersion(p.Kind, content)
	}
	language := api.Rego
	switch {
	case p.Path == "" && p.Digest == "":
		v = erroredVerdict(problem.New(api.Invalid, "the policy set has no version from its repository yet").WithHint("see why with: assize repo links"))
	case p.Kind == run.PolicySentinel:
		language, v = "sentinel", sentinelVerdict(declared)
	case err != nil:
		v = erroredVerdict(err)
	case p.Digest == "":
		v = erroredVerdict(problem.New(api.Invalid, "the policy has no content").WithHint("upload it, or remove it from the policy set"))
	default:
		v = e.evaluateOPA(ctx, src, declared)
	}
	v.Engine, v.Digest = language, p.Digest
	for i := range v.Findings {
		f := &v.Findings[i]
		// A policy set version has a single enforcement level, so the findings of its advisory policies are lowered to
		// warnings.
		if p.Path == "" && slices.ContainsFunc(declared, func(d hcpPolicy) bool { return d.name == f.Rule && d.advisory }) {
			f.Level = api.Warn
		}
		f.Engine = language
	}
	v.Outcome = cmp.Or(v.Outcome, policy.Derive(v.Findings))
	return v
}

// sentinelVerdict returns the verdict for Sentinel policies, which cannot be evaluated. It blocks the run unless every
// policy is known to be advisory.
func sentinelVerdict(declared []hcpPolicy) api.Verdict {
	if len(declared) == 0 || slices.ContainsFunc(declared, func(d hcpPolicy) bool { return !d.advisory }) {
		return erroredVerdict(problem.New(api.Invalid, "mandatory Sentinel policies are not supported").
			WithHint("rewrite the policy as rules, Rego or CUE, make it advisory, or remove it from the policy set"))
	}
	v := api.Verdict{Rules: []api.RuleCount{}, Notes: []string{}}
	for _, d := range declared {
		v.Findings = append(v.Findings, api.Finding{Rule: d.name, Level: api.Deny, Message: "not evaluated: Sentinel is not supported"})
	}
	return v
}

var queryPattern = lazy.Regexp(`^[A-Za-z_]\w*(\.[A-Za-z_]\w*|\["[\w ./-]+"\])*$`)

// queryModule adapts a query to conftest's convention. HCP Terraform takes every element
// of the result as a violation. Any other result leaves deny undefined, which is an error.
const queryModule = `package assize_query

deny := [{"msg": message(item)} | some item in result] if {
	result := data.%s
	type_name(result) in {"array", "set"}
}

message(item) := item if {
	is_string(item)
	item != ""
} else := json.marshal(item)
`

// evaluateOPA runs each policy's query and joins the results, with policy names as rule names.
func (e Evaluation) evaluateOPA(ctx context.Context, src policy.Source, declared []hcpPolicy) api.Verdict {
	src = e.withFacts(src)
	src.Language, src.Rego.Namespaces, src.Rego.InputShape = api.Rego, []string{"assize_query"}, "plan"
	var s set.Set
	for i, d := range declared {
		query := strings.TrimPrefix(strings.TrimSpace(d.query), "data.")
		if !queryPattern().MatchString(query) {
			return erroredVerdict(problem.New(api.Invalid, "policy %s: invalid query %.100q", d.name, d.query).WithHint("name one rule, such as data.terraform.deny"))
		}
		one := src
		one.Files = slices.Concat([]policy.File{{Name: "(query).rego", Data: fmt.Appendf(nil, queryModule, query)}}, src.Files)
		s.Policies = append(s.Policies, set.Policy{Source: one, Origin: i})
	}
	out := api.Verdict{Notes: []string{}}
	for i, v := range e.evaluateSet(ctx, s) {
		d := declared[i]
		if v.Outcome == api.Errored {
			if strings.Contains(v.Error, "(query).rego") {
				v.Error, v.Hint = "the query "+d.query+" did not return an array or set", "check the query against the policy's package and rule names"
			}
			v.Error = "policy " + d.name + ": " + v.Error
			return v
		}
		for _, f := range v.Findings {
			// A finding's rule ID and source positions are dropped, because they refer to the generated query module.
			f.Rule, f.RuleID, f.Positions = d.name, "", nil
			out.Findings = append(out.Findings, f)
		}
		out.Evaluator, out.Matched = v.Evaluator, v.Matched
		out.Rules = append(out.Rules, api.RuleCount{Rule: d.name, Matched: v.Matched})
	}
	return out
}

// readVersion reads an archive as OPA reads a bundle, with the policies that it declares.
func readVersion(kind run.PolicyKind, archive []byte) (src policy.Source, declared []hcpPolicy, err error) {
	stem := "policies"
	if kind == run.PolicySentinel {
		stem = "sentinel"
	}
	var configs []policy.File
	left := int64(policyMax)
	err = walkArchive(bytes.NewReader(archive), func(name string, size int64, content io.Reader) error {
		to := &src.Files
		switch {
		case name == stem+".hcl" || name == stem+".json":
			to = &configs
		case isOPAData(name):
			to = &src.Rego.Data
		case !strings.EqualFold(path.Ext(name), ".rego"):
			return nil
		}
		left -= size
		if left < 0 {
			return tooMuchPolicy()
		}
		data, err := io.ReadAll(content)
		*to = append(*to, policy.File{Name: name, Data: data})
		return err
	})
	if err != nil {
		return src, nil, err
	}
	if len(configs) != 1 {
		return src, nil, problem.New(api.Invalid, "the policy set version needs either %s.hcl or %s.json at its root", stem, stem)
	}
	slices.SortFunc(src.Files, func(a, b policy.File) int { return strings.Compare(a.Name, b.Name) })
	declared, err = parseDeclarations(configs[0])
	return src, declared, err
}

const (
	declarationsMax = 64 << 10 // bytes; also bounds the parser's recursion
	policiesMax     = 256
)

// parseDeclarations reads policy blocks. As in HCP Terraform, the default level is advisory.
func parseDeclarations(f policy.File) (declared []hcpPolicy, err error) {
	invalid := func(why any) ([]hcpPolicy, error) {
		return nil, problem.New(api.Invalid, "invalid %s: %v", f.Name, why).WithHint("correct it and upload a new version")
	}
	if len(f.Data) > declarationsMax || bytes.Count(f.Data, []byte("("))+bytes.Count(f.Data, []byte("["))+bytes.Count(f.Data, []byte("{")) > 2000 {
		return invalid("it exceeds 64 KiB or 2,000 brackets")
	}
	parsed, diags := hcljson.Parse(f.Data, f.Name)
	if path.Ext(f.Name) == ".hcl" {
		parsed, diags = hclsyntax.ParseConfig(f.Data, f.Name, hcl.InitialPos)
	}
	if diags.HasErrors() {
		return invalid(diags)
	}
	body, rest, diags := parsed.Body.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "policy", LabelNames: []string{"name"}}}})
	if diags.HasErrors() || len(body.Blocks) == 0 || len(body.Blocks) > policiesMax {
		return invalid("it needs 1 to 256 named policy blocks")
	}
	// Reject unknown blocks, since a misspelt one would drop a policy. Sentinel configurations are exempt, because they
	// have many other blocks.
	if _, diags := rest.Content(&hcl.BodySchema{}); diags.HasErrors() && !strings.HasPrefix(f.Name, "sentinel") {
		return invalid(diags)
	}
	for _, block := range body.Blocks {
		c, diags := block.Body.Content(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{
			{Name: "query"}, {Name: "enforcement_level"}, {Name: "description"}, {Name: "source"}, {Name: "params"}}})
		name, level := block.Labels[0], literalString(c.Attributes["enforcement_level"], "advisory")
		switch {
		case diags.HasErrors():
			return invalid(diags)
		case level != "advisory" && level != "mandatory":
			return invalid("the enforcement_level of " + name + " must be advisory or mandatory")
		case slices.ContainsFunc(declared, func(d hcpPolicy) bool { return d.name == name }):
			return invalid("it declares " + name + " twice")
		}
		declared = append(declared, hcpPolicy{name, literalString(c.Attributes["query"], ""), level == "advisory"})
	}
	return declared, nil
}

// literalString returns the value of a plain string, or "". Other expressions could take
// unbounded time, so they are not evaluated.
func literalString(a *hcl.Attribute, absent string) string {
	if a == nil {
		return absent
	}
	if native, ok := a.Expr.(hclsyntax.Expression); ok {
		if t, ok := native.(*hclsyntax.TemplateExpr); !ok || !t.IsStringLiteral() {
			return ""
		}
	}
	if v, _ := a.Expr.Value(nil); v.Type() == cty.String {
		return v.AsString()
	}
	return ""
}
