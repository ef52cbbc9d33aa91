package policyset

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// addChecks adds the set's checks to a bundle, with their scripts and configuration, and
// returns their size.
func (b *builder) addChecks(out *bundle) (size int, err error) {
	for _, c := range b.set.Checks {
		spec, err := repo.ReadCheck(b.root, c.Source)
		if err != nil {
			return 0, err
		}
		for _, f := range spec.Files {
			size += len(f.Data)
		}
		src := spec.Source(c.Source.Enforcement)
		out.Policies = append(out.Policies, newMember(src, false))
		b.out.Policies = append(b.out.Policies, v1.BuiltPolicy{Path: src.Path, Language: api.Checks, Digest: src.Digest(), CheckStage: stageOf(spec)})
	}
	return size, nil
}

func stageOf(spec checkspec.Spec) string {
	if spec.BeforePlan {
		return run.CheckBeforePlan
	}
	return run.CheckAfterPlan
}

// ReadCheck returns the check with a name in a stored bundle.
func ReadCheck(content []byte, name string) (checkspec.Spec, error) {
	b, ok := readBundle(content)
	i := slices.IndexFunc(b.Policies, func(m member) bool { return m.Path == name })
	if !ok || i < 0 {
		return checkspec.Spec{}, problem.New(api.Invalid, "cannot read the bundle of check %s", name).WithHint("publish the policy set again")
	}
	return checkspec.FromSource(b.Policies[i].policySource())
}

// A checkEntry is an item of the checks in assize.yaml.
type checkEntry struct {
	Name, Command, Format, Stage, Timeout string
	Secrets, Files                        []string  `yaml:",omitempty"`
	BlockUnchanged                        bool      `yaml:"block_unchanged,omitempty"`
	MinSeverity                           string    `yaml:"min_severity,omitempty"`
	Scans                                 *[]string `yaml:",omitempty"`
}

func (p *packer) addCheck(src policy.Source) (checkEntry, error) {
	spec, err := repo.ReadCheck(p.root, src)
	p.addFiles(".", spec.Files...)
	entry := checkEntry{spec.Name, spec.Command, string(spec.Format), stageOf(spec), spec.Timeout.String(), spec.Secrets, spec.Globs,
		spec.BlockUnchanged, string(spec.MinSeverity), nil}
	if spec.Scans != nil {
		entry.Scans = &spec.Scans
	}
	return entry, err
}
