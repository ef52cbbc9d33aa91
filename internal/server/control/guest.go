package control

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	// GuestPassLife is how long a guest counts as signed in. The browser then passes through the forge again, which
	// also stops an account that is suspended but still listed as a member.
	GuestPassLife = 10 * time.Minute

	guestAccessLifeMax = time.Minute // how long the forge's answer about a member is used
)

// A Guest is an account of the sign-in forge, which may read the plans of its repositories
// (docs/reference/forges.md#guests). It is no principal, so every other use case refuses it.
type Guest struct {
	Forge    string    `json:"forge"` // the forge's URL
	ID       int64     `json:"id"`
	Login    string    `json:"login"`
	SignedIn time.Time `json:"signed_in"`
}

// IsExpired reports whether the guest must sign in with the forge again.
func (g Guest) IsExpired() bool { return time.Since(g.SignedIn) >= GuestPassLife }

var guestPassLocation = sealed.Location{ID: "guest", Field: "pass"}

// IssueGuestPass returns the secret with which a guest's browser proves its sign-in. It is stored nowhere.
func (c *Control) IssueGuestPass(ctx context.Context, g Guest) (string, error) {
	text, err := json.Marshal(g)
	if err != nil {
		return "", err
	}
	ciphertext, err := sealed.Encrypt(ctx, c.keys, guestPassLocation, text)
	return base64.RawURLEncoding.EncodeToString(ciphertext), err
}

// OpenGuestPass returns the guest of a pass, which may have expired, if the server admits guests and has issued it.
func (c *Control) OpenGuestPass(ctx context.Context, pass string) (g Guest, valid bool) {
	ciphertext, err := base64.RawURLEncoding.DecodeString(pass)
	if err != nil || pass == "" || !c.runs.Guests {
		return Guest{}, false
	}
	text, err := sealed.Open(ctx, c.keys, guestPassLocation, ciphertext)
	if err != nil || json.Unmarshal(text, &g) != nil {
		return Guest{}, false
	}
	return g, true
}

// A GuestView is the part of a rollout that a guest may read.
type GuestView struct {
	v1.Rollout
	Run     *postgres.Run // the run whose stack is shown, or nil for the whole rollout
	HasLogs bool          // the guest may read the logs of Run
}

// GuestRollout returns a rollout as its comment shows it.
func (c *Control) GuestRollout(ctx context.Context, g Guest, id string) (GuestView, error) {
	r, _, err := c.admitGuest(ctx, g, id)
	if err != nil {
		return GuestView{}, err
	}
	return GuestView{Rollout: r.HideStacks(r.Hidden).Document}, nil
}

// GuestRun returns a run's rollout with only its stack, and the whole diff of its plan.
func (c *Control) GuestRun(ctx context.Context, g Guest, id string) (GuestView, error) {
	view, r, err := c.admitGuestToRun(ctx, g, id)
	if err != nil {
		return GuestView{}, err
	}
	doc := r.HideStacks(r.Hidden).Document
	if m := r.Member(view.Run.Rollout.Key); m != nil {
		view.Rollout, err = c.readWholeStack(ctx, doc, m, id)
	} else { // the preview of a deleted stack's destroy is not among the rollout's stacks
		view = GuestView{Rollout: doc}
	}
	return view, err
}

// ReadGuestLog is [Control.ReadLog] for a guest.
func (c *Control) ReadGuestLog(ctx context.Context, g Guest, id string, q LogQuery) (Log, error) {
	view, _, err := c.admitGuestToRun(ctx, g, id)
	if err != nil {
		return Log{}, err
	}
	if !view.HasLogs {
		return Log{}, problem.New(api.Forbidden, "a guest can read logs only with write access to the repository, and not under plan_output: summary").
			WithHint("ask an owner of the organisation for the reader role")
	}
	return c.ReadLog(ctx, postgres.Server(), id, q)
}

func (c *Control) admitGuestToRun(ctx context.Context, g Guest, id string) (GuestView, postgres.GuestRollout, error) {
	x, err := c.Run(ctx, postgres.Server(), id)
	if err == nil && (x.Rollout == nil || x.Rollout.Linked) {
		err = notForGuests()
	}
	if err != nil {
		return GuestView{}, postgres.GuestRollout{}, hideFromGuests(err)
	}
	r, access, err := c.admitGuest(ctx, g, x.Rollout.ID)
	if err != nil {
		return GuestView{}, r, err
	}
	if x.Stack.Project != r.Source.Project || slices.Contains(r.Hidden, x.Rollout.Key) {
		return GuestView{}, r, notForGuests()
	}
	m := r.Member(x.Rollout.Key)
	showsValues := x.Rollout.ShowValues && m != nil && !m.SummaryOnly
	return GuestView{Run: x, HasLogs: access == forge.WriteAccess && showsValues}, r, nil
}

// admitGuest returns a rollout if the guest is a member of its repository.
func (c *Control) admitGuest(ctx context.Context, g Guest, id string) (postgres.GuestRollout, forge.Access, error) {
	if !c.runs.Guests || g.IsExpired() {
		return postgres.GuestRollout{}, forge.NoAccess, notForGuests()
	}
	if err := c.store.RefuseDisabledSignIn(ctx, g.Forge, strconv.FormatInt(g.ID, 10)); err != nil {
		return postgres.GuestRollout{}, forge.NoAccess, err
	}
	r, err := c.store.GuestRollout(ctx, id)
	if err != nil {
		return postgres.GuestRollout{}, forge.NoAccess, hideFromGuests(err)
	}
	access, err := c.readGuestAccess(ctx, g, r.Source)
	if err == nil && access == forge.NoAccess {
		err = notForGuests()
	}
	if err != nil {
		return postgres.GuestRollout{}, forge.NoAccess, err
	}
	return r, access, nil
}

func (c *Control) readGuestAccess(ctx context.Context, g Guest, repository forge.Repository) (forge.Access, error) {
	signIn, err := c.SignInForge(ctx)
	if err != nil {
		return forge.NoAccess, hideFromGuests(err)
	}
	own, err := c.store.FindConnections(ctx, postgres.ConnectionFilter{ID: repository.Connection})
	if err != nil || len(own) == 0 || repository.Inaccessible {
		return forge.NoAccess, err
	}
	if own[0].URL != g.Forge || signIn.URL != g.Forge { // the same ID is another account on another forge
		return forge.NoAccess, nil
	}

	key := membership{repository.ID, g.ID, g.Login}
	life := min(c.runs.Poll, guestAccessLifeMax)
	if access, known := c.guests.find(key, life); known {
		return access, nil
	}
	client, err := c.ForgeClient(ctx, repository)
	if err != nil {
		return forge.NoAccess, err
	}
	asked := time.Now()
	access, err := client.MemberAccess(ctx, g.ID, g.Login)
	if err != nil {
		// The cause can name the repository or a team, so only the server's log gets it.
		failure := problem.New(api.Unavailable, "%s did not confirm your access", signIn.Product).WithHint("try again, or ask the server's operator to check its log")
		failure.Cause = err
		return forge.NoAccess, failure
	}
	c.guests.store(key, confirmedAccess{access, asked})
	return access, nil
}

func notForGuests() error {
	return problem.New(api.NotFound, "resource not found, or you do not have access").WithHint("a guest can read only the plans of repositories that they are a member of")
}

// hideFromGuests makes something that does not exist look like something that is forbidden.
func hideFromGuests(err error) error {
	if problem.Code(err) == api.NotFound {
		return notForGuests()
	}
	return err
}

type membership struct {
	repository string
	account    int64
	login      string
}

type confirmedAccess struct {
	forge.Access
	at time.Time
}

// A guestCache holds the forge's recent answers, so that guests cannot use up its rate limit.
type guestCache struct {
	mu     sync.Mutex
	access map[membership]confirmedAccess
}

func (gc *guestCache) find(key membership, life time.Duration) (_ forge.Access, known bool) {
	gc.mu.Lock()
	defer gc.mu.Unlock()
	found, known := gc.access[key]
	return found.Access, known && time.Since(found.at) < life
}

func (gc *guestCache) store(key membership, access confirmedAccess) {
	gc.mu.Lock()
	defer gc.mu.Unlock()
	if gc.access == nil {
		gc.access = map[membership]confirmedAccess{}
	}
	maps.DeleteFunc(gc.access, func(_ membership, old confirmedAccess) bool { return time.Since(old.at) >= guestAccessLifeMax })
	gc.access[key] = access
}
