package checkout

import (
	"cmp"
	"os"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/input"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Provenance is the caller's unparsed statement of where a plan comes from
// (docs/reference/decision.md#run-details). Empty fields take their defaults.
type Provenance struct {
	Kind, Commit, Repository, Directory, StackID string

	Metadata  []string // KEY=VALUE
	SecretEnv []string // names of environment variables
	Bounds    []string // NAME=N
}

// Resolve parses and validates p. The defaults describe a manual run of the stack in dir.
func (p Provenance) Resolve(dir string) (policy.Run, error) {
	stackDir := cmp.Or(p.Directory, repo.PathInCheckout(dir))
	run, err := p.mergeKnown(api.Provenance{
		Kind:    api.ManualRun,
		Source:  api.InputSource{WorkingDirectory: stackDir},
		Subject: api.InputSubject{ID: stackDir, Metadata: map[string]string{}},
	})
	if err != nil {
		return run, err
	}
	return run, p.validate(run)
}

// mergeKnown parses p, and fills the fields that p leaves empty from the provenance known.
func (p Provenance) mergeKnown(known api.Provenance) (run policy.Run, err error) {
	switch api.RunKind(p.Kind) {
	case "", api.ManualRun, api.TrackedRun, api.SpeculativeRun:
	default:
		return run, problem.New(api.Invalid, "invalid --kind %s: must be manual, tracked or speculative", p.Kind).
			WithHint("omit it for a manual run; use --kind tracked for a run of a commit")
	}
	run.From = input.Provenance{
		Kind: cmp.Or(api.RunKind(p.Kind), known.Kind),
		Source: api.InputSource{
			CommitSHA:        known.Source.CommitSHA,
			RepositoryID:     cmp.Or(p.Repository, known.Source.RepositoryID),
			WorkingDirectory: cmp.Or(p.Directory, known.Source.WorkingDirectory),
		},
		Subject: api.InputSubject{ID: cmp.Or(p.StackID, known.Subject.ID), Metadata: known.Subject.Metadata},
	}
	if p.Commit != "" {
		run.From.Source.CommitSHA = &p.Commit
	}
	if len(p.Metadata) > 0 {
		if run.From.Subject.Metadata, err = p.readMetadata(); err != nil {
			return run, err
		}
	}
	if run.From.Secrets, err = p.readSecrets(); err != nil {
		return run, err
	}
	run.Bounds, err = p.readBounds()
	return run, err
}

// validate checks the provenance if the user has set any part of it. Default values are checked only by the
// policies that use them.
func (p Provenance) validate(run policy.Run) error {
	if !p.isExplicit() {
		return nil
	}
	bare := run
	bare.From.Secrets = nil
	if err := bare.Validate(); err != nil {
		return &problem.Error{Code: problem.Code(err), Message: err.Error(), Cause: err,
			Hint: "check --kind, --commit, --repository, --working-directory, --stack-id and --metadata"}
	}
	return run.Validate()
}

// refuseSpeculative rejects a run that may never be applied (docs/reference/decision.md#run-details).
func (p Provenance) refuseSpeculative() error {
	if p.Kind != string(api.SpeculativeRun) {
		return nil
	}
	return problem.New(api.Invalid, "a speculative run is never applied").
		WithHint("check its plan with `assize policy check --kind speculative`")
}

// recordedProvenance returns the part of a provenance that a warrant stores.
func recordedProvenance(from input.Provenance) api.Provenance {
	return api.Provenance{Kind: from.Kind, Source: from.Source, Subject: from.Subject}
}

func (p Provenance) isExplicit() bool {
	return p.Kind+p.Commit+p.Repository+p.Directory+p.StackID != "" || len(p.Metadata)+len(p.SecretEnv) > 0
}

func (p Provenance) readMetadata() (map[string]string, error) {
	metadata := map[string]string{}
	for _, pair := range p.Metadata {
		k, v, ok := strings.Cut(pair, "=")
		if !ok {
			return nil, problem.New(api.Invalid, "invalid --metadata %s: must be KEY=VALUE", k).WithHint("such as --metadata environment=production")
		}
		if _, twice := metadata[k]; twice {
			return nil, problem.New(api.Invalid, "duplicate --metadata key %s", k).WithHint("set each key once")
		}
		metadata[k] = v
	}
	return metadata, nil
}

// readSecrets returns the values of the --secret-env variables. An unset variable is an error, because every
// plan would then seem free of that secret.
func (p Provenance) readSecrets() (secrets input.Canaries, err error) {
	for _, name := range p.SecretEnv {
		value, ok := os.LookupEnv(name)
		if !ok {
			return nil, problem.New(api.Invalid, "--secret-env %s: the environment variable is not set", name).
				WithHint("set it for this command, or leave out --secret-env %s", name)
		}
		secrets = append(secrets, input.Canary{Name: name, Value: value})
	}
	return secrets, nil
}

// readBounds parses the --bound flags, which limit the size of policy input. A limit that is not given stays zero,
// which selects its default.
func (p Provenance) readBounds() (input.Bounds, error) {
	var b input.Bounds
	for _, pair := range p.Bounds {
		name, text, _ := strings.Cut(pair, "=")
		n, err := strconv.Atoi(text)
		if err != nil || n <= 0 {
			return b, problem.New(api.Invalid, "invalid --bound %s: must be NAME=N, with N greater than 0", pair).WithHint("such as --bound nodes=200000")
		}
		if err := b.Set(name, n); err != nil {
			return b, err
		}
	}
	return b, nil
}
