package pullrequest

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// people caches user lookups on the forge, and records the first error.
type people struct {
	lookUp func(team, login string) (bool, error)
	known  map[[2]string]bool
	err    error
}

// newPeople returns a cache of the forge's answers about write access and team membership. A trusted bot counts as
// having write access, and as the only member of a team with its name.
func (p *pass) newPeople(ctx context.Context) *people {
	ctx = forgehttp.AcceptExpired(ctx) // a pass asks about a user only after it has read their command or review
	return &people{known: map[[2]string]bool{}, lookUp: func(team, login string) (yes bool, err error) {
		if team == "" {
			yes, err = p.client.CanPush(ctx, login)
		} else {
			yes, err = p.client.InTeam(ctx, team, login)
		}
		mayBeBot := team == "" || strings.EqualFold(team, login)
		if yes || err != nil || !mayBeBot {
			return yes, err
		}
		return p.trustsBot(ctx, login)
	}}
}

func (u *people) Err() error { return u.err }

func (u *people) CanPush(login string) bool { return u.InTeam("", login) }

func (u *people) InTeam(team, login string) bool {
	key := [2]string{team, login}
	if _, known := u.known[key]; !known {
		yes, err := u.lookUp(team, login)
		u.known[key] = yes && err == nil
		u.err = cmp.Or(u.err, err)
	}
	return u.known[key]
}

// trustsBot reports whether trusted_bots names a login. Once a pull request is merged, the
// default branch includes its own changes, so only its rollout's rules count.
func (p *pass) trustsBot(ctx context.Context, login string) (_ bool, err error) {
	if !p.client.MayBeBot(login) {
		return false, nil
	}
	var rules hosted.Rules
	if r := p.state.Rollout; r != nil && (r.Error == "" || !p.state.PullRequest.Open) {
		rules = r.Rules
	} else if p.state.PullRequest.Open {
		rules, err = p.readRules(ctx)
	}
	return slices.ContainsFunc(rules.TrustedBots, func(bot string) bool { return strings.EqualFold(bot, login) }), err
}

// readRules returns the rules of the default branch, for decisions that precede a rollout.
// If no version of its settings can be read, there are none; the rollout will say why.
func (p *pass) readRules(ctx context.Context) (rules hosted.Rules, _ error) {
	if p.state.FetchedTip == "" {
		if _, err := p.fetchRefs(ctx); err != nil {
			return rules, err
		}
	}
	rules, err := p.source.Rules(ctx, p.state.FetchedTip)
	if isTemporary(ctx, err) {
		return rules, err
	}
	return rules, nil
}

// noteUselessBots warns about the entries of trusted_bots that can never match.
func (p *pass) noteUselessBots(r *hosted.Rollout) {
	for _, bot := range r.Rules.TrustedBots {
		if !p.client.MayBeBot(bot) && len(r.Members) > 0 {
			r.AddWarnings("trusted_bots ignores " + bot + ", which would be a person's login; write " + bot + "[bot]")
		}
	}
}
