package federation

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/workload"
)

// Verify checks that each of a profile's identities accepts its own token, and denies the tokens of less trusted phases
// and tokens from outside the profile's scope. The error's code is Refused if a trust policy is wrong, and Conflict if
// the cloud neither accepted nor denied a token.
func (e Endpoints) Verify(ctx context.Context, signer Signer, p workload.Profile) error {
	var weaker []probe
	for _, phase := range []workload.Phase{workload.Speculative, workload.Plan, workload.Apply} {
		own := probe{p, phase, string(phase) + " tokens"}
		probes := slices.Concat([]probe{own}, outsideProbes(p, phase), weaker)
		weaker = append(weaker, own)
		c := e.Credential(p.Source(), phase)
		if c.Identity == "" {
			continue
		}
		for _, probe := range probes {
			var err error
			if c.Token, err = probe.signToken(signer); err != nil {
				return err
			}
			var failure *problem.Error
			switch err := e.exchangeToken(ctx, c); {
			case err != nil && !errors.As(err, new(denial)):
				return problem.New(api.Conflict, "cannot verify the %s identity %s: %v", phase, c.Identity, err).
					WithHint("check that the cloud knows and can reach the issuer %s, then try again", signer.issuer)
			case err != nil && probe == own:
				failure = problem.New(api.Refused, "the %s identity %s denies %s: %v", phase, c.Identity, probe.name, err)
			case err == nil && probe != own:
				failure = problem.New(api.Refused, "the %s identity %s also accepts %s", phase, c.Identity, probe.name)
			default:
				continue
			}
			return failure.WithHint("install the trust policy from: assize credential show %s", p.Name)
		}
	}
	return nil
}

// A probe is a token like those that a profile's runs get in one phase.
type probe struct {
	profile workload.Profile
	phase   workload.Phase
	name    string
}

// outsideProbes returns probes from another organisation and from a sibling of the profile's scope.
func outsideProbes(p workload.Profile, phase workload.Phase) []probe {
	const other = "-other" // never a real name or ID
	p.ID = other
	organisation, project, stack := p, p, p
	organisation.Organisation, organisation.Names.Organisation = other, other
	project.Project, project.Names.Project = other, other
	stack.Stack, stack.Names.Stack = other, other
	probes := []probe{{organisation, phase, "another organisation's tokens"}}
	if p.Names.Stack != "" {
		return append(probes, probe{stack, phase, "another stack's tokens"})
	}
	if p.Names.Project != "" {
		return append(probes, probe{project, phase, "another project's tokens"})
	}
	return probes
}

func (b probe) signToken(signer Signer) (string, error) {
	p := b.profile
	h := workload.Holder{Names: p.Names, IDs: workload.Path{Organisation: p.Organisation, Project: p.Project, Stack: p.Stack}, Run: "verification", Phase: b.phase}
	// Use placeholder names for a missing project or stack. Real runs have names, so a trust policy that matches only a
	// literal "*" must not pass.
	h.Names.Project, h.Names.Stack = cmp.Or(h.Names.Project, "-any"), cmp.Or(h.Names.Stack, "-any")
	return signer.Sign(p.Source().Claims(h), time.Now().Add(5*time.Minute))
}
