package commits

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/policyset"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

func rulesOf(s *settings.Root) hosted.Rules {
	a := s.Apply
	rules := hosted.Rules{OnMerge: a.Mode.Value == "on_merge", Replan: !a.FromPlan.Value, MaxParallel: a.MaxParallel.Value,
		CrossRepo: s.Propagate.CrossRepo.Value == "plan", DriftIssues: s.Drift.OpenIssue.Value, TrustedBots: s.TrustedBots.Value}
	rules.PolicyOwners = hosted.PolicyOwners{Users: s.PolicyOwners.Users.Value, Teams: s.PolicyOwners.Teams.Value}
	rules.Approval = s.ApprovalRules.Value
	rules.UpToDate = a.InsistsOnUpdate()
	rules.KeepApprovals = a.KeepApprovals.Value
	rules.Root = require.From(s, settings.Effective{Requirements: s.Requirements})
	rules.AutoMerge, rules.MergeWhenReady = a.MergeMethod()
	rules.BranchStacks = map[string][]string{}
	for _, b := range s.Branches {
		rules.Branches = append(rules.Branches, b.Name)
		rules.BranchStacks[b.Name] = b.Stacks
	}
	return rules
}

// addSettings gives each member its requirements and its other settings.
func (r *selector) addSettings(ctx context.Context) error {
	onDefault := indexStates(r.base)
	otherKeys := map[string][]string{}
	retired := map[string][]string{}
	var keys []string
	members := slices.Concat(r.drafts, r.listOtherBranches())
	for _, m := range members {
		otherKeys[m.Key] = append(r.listRenamedKeys(m), m.newMember().OtherKeys(onDefault, r.States)...)
		keys = append(append(keys, m.Key), otherKeys[m.Key]...)
		r.out.FormerKeys[m.Key] = slices.DeleteFunc(slices.Clone(otherKeys[m.Key]), func(key string) bool {
			_, remains := findStack(r.head.Graph, key)
			return remains
		})
		retired[m.Key] = m.newMember().RetiredKeys(onDefault, r.States)
		keys = append(keys, retired[m.Key]...)
	}
	untraceable, err := r.listUntraceable(ctx)
	if err != nil {
		return err
	}
	keys = append(keys, untraceable...)

	trusted, environment, err := r.readBranches(ctx, keys)
	if err != nil {
		return err
	}

	others, err := r.readOtherBranches(ctx, keys)
	if err != nil {
		return err
	}

	head := &branchSettings{config: r.head.Config, graph: r.head.Graph}
	sources := require.Sources{Default: r.describeBranch(trusted), Head: r.describeBranch(head).Tip, Elsewhere: r.describeOtherBranches(others), Retired: retired}
	if environment != nil {
		sources.Environment = new(r.describeBranch(environment))
	}
	for _, m := range members {
		r.addSharersElsewhere(m, others, otherKeys[m.Key])

		choice, err := require.Choose(sources, m.Key, otherKeys[m.Key]...)
		m.HasHistory = choice.HasHistory || err != nil
		if err == nil {
			m.Requires = choice.Requires
			m.Lowers = choice.Lowers
			r.noteLowering(m.Key, choice)
			err = r.addPlanSettings(m, trusted, otherKeys[m.Key])
		}
		// The error does not matter for a stack with unreadable settings, which is never applied.
		if err != nil && !m.Unreadable {
			return err
		}
	}
	r.noteDeletions(sources, untraceable)
	r.noteRootLowering()
	r.noteNewRules()
	r.noteEscapedPolicies()
	r.noteEditedPolicies()
	r.noteReplacedOwners()
	return nil
}

func indexStates(r *repo.Repository) hosted.States {
	states := hosted.States{}
	for _, s := range r.Scan.Stacks {
		states[s.Key.String()] = s.State
	}
	return states
}

// addPlanSettings gives a member its settings other than the requirements.
func (r *selector) addPlanSettings(m *draft, defaultBranch *branchSettings, otherKeys []string) error {
	k, _ := stack.ParseKey(m.Key) // defaultBranch.declared reports an invalid key
	trusted, errBase := defaultBranch.declared(m.Key)
	own, errHead := r.head.Config.Declared(k)
	if err := cmp.Or(errBase, errHead); err != nil {
		return err
	}

	m.Tool = api.Tool{Name: own.Tool, Version: own.ToolVersion}
	r.addEnvironment(m, defaultBranch.config.Settings, trusted, own)
	m.AppliedFrom = r.envBranchOf(m.Key)
	m.Ties.SharesWith = trusted.SharesWith
	m.Behind = slices.Contains(r.behind, k)
	m.NewOptions = r.Diff && mixesOptionChanges(trusted, own, r.via[m.Key])
	m.MinimalRefresh = trusted.MinimalRefresh()
	if r.ruleInputs == nil {
		r.ruleInputs = r.head.RuleInputs()
	}
	m.Inputs = r.ruleInputs(k, own, r.via[m.Key])
	if s, found := r.head.Graph.Stack(k); found {
		m.KnowsFiles, m.MayReadFiles = r.head.Graph.KnowsFiles(s), s.MayReadFiles
	}
	if keepFor := trusted.Requirements.KeepFor.Value; keepFor > 0 && r.knowsInputs(k) {
		m.KeepFor = keepFor
	}
	for name := range own.Env {
		if variable, ok := strings.CutPrefix(name, "TF_VAR_"); ok {
			m.PerMode = append(m.PerMode, variable)
		}
	}

	m.SummaryOnly = trusted.SummaryOnly(r.Private) || own.SummaryOnly(r.Private)
	for _, key := range otherKeys {
		other, err := defaultBranch.declared(key)
		if err != nil {
			return err
		}
		m.SummaryOnly = m.SummaryOnly || other.SummaryOnly(r.Private)
	}
	return nil
}

// addEnvironment gives a member its environment. A stack that enters another environment must meet the requirements of both.
func (r *selector) addEnvironment(m *draft, defaultBranch *settings.Root, trusted, own settings.Effective) {
	chosen := settings.ChooseEnvironment(trusted, own)
	m.Environment = chosen.Environment
	m.EnvironmentOrder = chosen.Stage.Position
	m.Promoted = chosen.Stage.IsPromoted()
	if entered, listed := defaultBranch.InEnvironment(own.Environment); listed && (own.Environment != trusted.Environment || trusted.Stage.Fault != "") {
		m.Requires = m.Requires.Strictest(require.From(defaultBranch, entered))
	}
	for _, k := range r.head.Graph.EarlierCounterparts(stack.Key{Path: own.Path, Instance: own.Instance}) {
		if r.via[k.String()] != nil {
			m.PromotedFrom = append(m.PromotedFrom, k.String())
		}
	}
}

// knowsInputs reports whether the server would notice a change to anything that a stack's plan reads.
func (r *selector) knowsInputs(k stack.Key) bool {
	s, _ := r.head.Graph.Stack(k)
	isForeign := func(read stack.State) bool {
		return !slices.ContainsFunc(r.out.Upstream[k.String()], func(u KeyedState) bool { return u.State == read })
	}
	return r.head.Graph.KnowsFiles(s) && len(s.PartialReads)+len(s.OtherReads)+len(s.MayDependOn) == 0 && !slices.ContainsFunc(s.Reads, isForeign)
}

func (rd *reader) addPolicies(ctx context.Context, r *hosted.Rollout, base repo.Config, formerKeys map[string][]string) error {
	bundles := map[string][]run.Policy{}
	for _, m := range r.Members {
		k, err := stack.ParseKey(m.Key)
		if err != nil {
			return err
		}
		inForce := base
		for _, key := range formerKeys[m.Key] {
			// A declared rename that would escape a policy is refused instead; see [hosted.Member.AssignPolicies].
			if from, err := stack.ParseKey(key); err == nil && !m.Renames {
				inForce.Settings = inForce.Settings.WithEscaped(from, k)
			}
		}
		own, err := rd.policiesOf(ctx, inForce, k, bundles)
		if err != nil {
			return onDefaultBranch(err)
		}
		var former []run.Policy
		if from, _ := stack.ParseKey(m.MovedFrom); m.Renames {
			if former, err = rd.policiesOf(ctx, base, from, bundles); err != nil {
				return onDefaultBranch(err)
			}
		}
		m.AssignPolicies(own, former, base.CheckSecrets())
	}
	return nil
}

// policiesOf returns the policies and checks of a stack. Stacks with the same policies share one stored policy bundle,
// which bundles caches.
func (rd *reader) policiesOf(ctx context.Context, base repo.Config, k stack.Key, bundles map[string][]run.Policy) ([]run.Policy, error) {
	base.Settings = base.Settings.WithChecksOf(k)
	policySet := base.Settings.PolicySet("", k.Path)
	id := fmt.Sprint(policySet.Policies, policySet.Checks)
	if len(policySet.Policies)+len(policySet.Checks) == 0 || rd.request.Kind == v1.RolloutDrift || bundles[id] != nil {
		return bundles[id], nil
	}
	bundle, policies, err := policyset.FromRepository(ctx, rd.Policies, base, k.Path)
	if err != nil {
		return nil, err
	}
	digest, err := rd.Control.StoreRolloutInput(ctx, rd.repository.Organisation, postgres.KindPolicyBundle, bundle)
	for i := range policies {
		policies[i].Digest = digest
		policies[i].Version = digest
	}
	bundles[id] = policies
	return policies, err
}
