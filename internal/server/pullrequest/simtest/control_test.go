package simtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/vcslink"
)

// A controller stands in for the use cases that need artifacts or credentials.
type controller struct{ *replica }

func (c controller) ForgeClient(context.Context, forge.Repository) (forge.Client, error) {
	return client(c), nil
}
func (controller) Heavy(context.Context) (func(), error)                 { return func() {}, nil }
func (controller) RolloutURL(id string) string                           { return "https://assize.test/rollouts/" + id }
func (controller) RunURL(x *postgres.Run) string                         { return "https://assize.test/runs/" + x.ID }
func (controller) ToolText(context.Context, string, int) (string, error) { return "", nil }

func (controller) StoreRolloutInput(context.Context, string, string, []byte) (string, error) {
	return anyDigest, nil
}

func (controller) RepositoryGraph(context.Context, identity.Principal, string, string) (v1.RepositoryGraph, error) {
	return v1.RepositoryGraph{}, nil
}

func (controller) PublishLinkedVersion(context.Context, *postgres.VCSLink, vcslink.Progress, string, []byte) error {
	return errors.ErrUnsupported
}

func (c controller) StoreLinkedConfiguration(ctx context.Context, l *postgres.VCSLink, next vcslink.Progress, _ []byte) error {
	return c.write(func() error {
		return c.db.AddLinkedConfiguration(ctx, l, next, postgres.Archive{Digest: anyDigest, Size: 1})
	})
}

func (c controller) Commenter(context.Context, forge.Repository, int64) (_ identity.Principal, signIn bool, _ error) {
	if c.NoSignIn {
		return identity.Principal{}, false, nil
	}
	return identity.Principal{Kind: identity.Person, ID: "maintainer"}, true, nil
}

func (c controller) StateIsEmpty(_ context.Context, id string) (empty, seen bool, _ error) {
	for key, s := range c.serverStacks() {
		if s.Stack == id {
			return c.resources[slotOf(key)] == objects{}, true, nil
		}
	}
	return false, false, nil
}

// checkSecretsOf treats every stack as having a secret, which is chosen for pull requests unless the world withholds it.
func (c controller) checkSecretsOf(n control.NewRun) error {
	switch {
	case n.WithholdSecrets:
		return control.ErrSecretsWithheld
	case n.Unreviewed && c.WithholdSecrets:
		return control.WithheldError{Secrets: []run.WithheldSecret{{Name: "token", Of: run.SecretOwner{Kind: run.OfRepository, Name: "acme/infra"}}}}
	}
	return nil
}

func (c controller) CreateRun(_ context.Context, _ identity.Principal, stack string, n control.NewRun) (*postgres.Run, error) {
	if err := c.checkSecretsOf(n); err != nil {
		c.count("outcome", "secrets withheld")
		return nil, err
	}
	c.beforeCall()
	defer c.afterWrite()

	key := n.Key
	if n.Rollout != nil {
		key += n.Rollout.Key
	}
	id := c.runIDs[key]
	if id == "" {
		id = fmt.Sprintf("run_%032d", len(c.runIDs))
		c.runIDs[key] = id
	} else if x := c.db.readRun(id); x != nil {
		return x, nil
	}

	c.previews[id] = previewOf(n)
	c.runsCreated[id] = c.began
	if n.Upstream != nil {
		c.count("outcome", "preview")
	}
	return c.db.createRun(stack, id, n)
}

func (c controller) Run(_ context.Context, _ identity.Principal, id string) (*postgres.Run, error) {
	if x := c.db.readRun(id); x != nil {
		return x, nil
	}
	return nil, errNotFound
}

func (c controller) ForgePlan(_ context.Context, x *postgres.Run) (control.ForgePlan, error) {
	if x.Files[run.FilePlanJSON] == "" {
		return control.ForgePlan{}, errNotFound
	}
	document := *c.planOf(x).document()
	document.Flags.Moves = x.Request.Moves
	document.Flags.Destroy = x.Request.Destroy
	document.Flags.Causes = cause.Find(&document, x.DescribeEvidence())
	return control.ForgePlan{Plan: &document, Run: x.ID, History: x.DescribeEvidence().History}, nil
}

func (c controller) RunResults(_ context.Context, x *postgres.Run) ([]api.Verdict, error) {
	return c.planOf(x).verdicts, nil
}

func (c controller) OverrideRun(_ context.Context, who identity.Principal, id, result, reason string, expires time.Time) (_ *postgres.Run, err error) {
	if c.NoSignIn {
		c.checkPolicyOwner(c.planOf(c.db.readRun(id)).pull, who, c.began)
	}
	c.beforeCall()
	defer c.afterWrite()
	c.db.changeRun(id, func(x *postgres.Run, by run.Actor) { err = x.Override(by, x.Now, result, reason, expires) })
	if err == nil {
		c.overrides = append(c.overrides, override{plan: c.planOf(c.db.readRun(id)), made: c.clock})
	}
	return nil, err
}

// HasSameInputs knows the applies and the previews, which are all that can change here.
func (c controller) HasSameInputs(_ context.Context, x *postgres.Run, n control.NewRun) (bool, error) {
	if err := c.checkSecretsOf(n); err != nil {
		return false, err
	}
	p := c.planOf(x)
	if c.Moves && p.slot <= app && (c.lastApply(partnerOf(p.slot)).at > p.finished || !reflect.DeepEqual(p.moves, c.planMoves(p))) {
		return false, nil
	}
	return max(c.lastApply(p.slot).at, c.lastApply(c.upstreamOf(p.slot)).at) < p.finished && c.previews[x.ID] == previewOf(n), nil
}

// previewOf returns the planned output that a new run reads, or 0.
func previewOf(n control.NewRun) value {
	var pending preview.Pending
	if n.Upstream != nil {
		must(json.Unmarshal(n.Upstream, &pending))
	}
	for _, upstream := range pending {
		output, _ := strconv.Atoi(upstream.Outputs["value"].After.(string))
		return value(output)
	}
	return 0
}
