package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

// LinksSubject is the name of the [Subject] whose reconciliation follows a repository's branches and tags for its VCS
// links.
const LinksSubject = "links"

// A VCSLink is a stack, policy set or module that follows a repository (docs/reference/vcs.md).
type VCSLink struct {
	Target       string // ID
	Organisation string // ID
	Name         string
	Spec         vcslink.Link
	Repository   string // ID; "" until it is connected
	Restricted   bool   // its author could read the repositories of only some projects
	Progress     vcslink.Progress
	Revision     int64

	// These fields are set only if the target is a stack.
	Project     string // ID
	Mode        string // of execution
	Speculative bool
	AutoApply   bool
	TakesRuns   bool   // the stack has queue-all-runs set, a state or an earlier run
	Rival       string // key of the repository's stack that already applies its directory

	Inactive bool `db:"-"` // the link has no effect, because an earlier release stored its settings
}

// Kind returns the type of the link's target.
func (l VCSLink) Kind() vcslink.Kind { return linkKind(l.Target) }

// linkKind returns the kind of link target that an ID belongs to, or "" if it is not a stack, policy set or module.
func linkKind(id string) vcslink.Kind {
	return map[ResourceKind]vcslink.Kind{identity.StackID: vcslink.Stack, PolicySet: vcslink.PolicySet, publishedSetID: vcslink.PolicySet, Module: vcslink.Module}[kindOf(id)]
}

const publishedSetID = "pls_"

// Obstacle explains why the link has no effect, or returns "".
func (l VCSLink) Obstacle() string { return l.obstacleNotice().Message }

func (l VCSLink) obstacleNotice() problem.Notice {
	advise := func(summary string, a problem.Action) problem.Notice {
		return problem.Notice{Summary: summary, Message: summary + "run: " + a.Command(), Action: a}
	}

	repository := l.Spec.Repository
	activate := problem.LinkRepo.For(repository, "--"+string(l.Kind()), l.Name)
	switch {
	case l.Inactive:
		return advise("an earlier release stored this vcs-repo; to activate it, ", activate)
	case l.Repository == "" && l.Restricted:
		return advise(repository+" is not connected to a project that the link's author could read; have a reader of its project ", activate)
	case l.Repository == "":
		return advise(repository+" is not connected; ", problem.ConnectRepo.For(repository))
	case l.Rival != "":
		return problem.Notice{Message: "the repository already applies this directory as its stack " + l.Rival +
			"; merge any pull request that holds that stack, move its state here, and list the directory in stacks.exclude"}
	case l.Mode == run.ModeLocal:
		return advise("the execution mode is local; ", problem.SetStack.For(l.Name, "--execution-mode", "remote"))
	}
	return problem.Notice{}
}

// Problem explains why the link or the last change of its repository has had no effect, or returns "".
func (l VCSLink) Problem() string { return l.Notice().Message }

// Notice is the typed form of [VCSLink.Problem].
func (l VCSLink) Notice() problem.Notice {
	if n := l.obstacleNotice(); n.Message != "" {
		return n
	}

	if l.Progress.Error == "" && l.Progress.Unenforceable != "" {
		return problem.Notice{Message: l.Progress.Unenforceable}
	}

	n := l.Progress.SkipRemedy
	if l.Progress.Error != "" {
		n = l.Progress.ErrorRemedy
	}
	n.Message = cmp.Or(l.Progress.Error, l.Progress.Skipped)
	return n
}

// A VCS link's rival is one of the repository's own stacks that already applies the link's directory. It counts while a
// pull request holds it, or if it has been in use and the default branch still has it.
const sqlVCSLinks = `
	SELECT l.target, l.organisation, coalesce(s.name, p.name, d.name), l.spec, coalesce(l.repository, ''), l.projects IS NOT NULL, l.progress, l.revision,
		coalesce(s.project, ''), coalesce((SELECT mode FROM stack_modes WHERE stack = l.stack), ''),
		s.settings->>'speculative-enabled' IS DISTINCT FROM 'false', s.settings->>'auto-apply' IS NOT DISTINCT FROM 'true',
		s.settings->>'queue-all-runs' IS NOT DISTINCT FROM 'true'
			OR (SELECT true FROM state_versions WHERE stack = l.stack AND status = 'finalized' LIMIT 1) IS NOT NULL
			OR (SELECT true FROM runs WHERE stack = l.stack AND operation <> 'plan_only' LIMIT 1) IS NOT NULL,
		coalesce((SELECT min(k.key) FROM repository_stacks k WHERE l.stack IS NOT NULL AND k.repository = l.repository
			AND (k.stack = l.stack OR split_part(k.key, ':', 1) = l.spec->>'directory')
			AND (k.locked_by <> 0 OR (SELECT repository FROM vcs_links WHERE stack = k.stack) IS DISTINCT FROM l.repository
				AND (k.unlocks > 0 OR (SELECT true FROM state_versions WHERE stack = k.stack AND status = 'finalized' LIMIT 1))
				AND (SELECT graph->'stacks' @> jsonb_build_array(jsonb_build_object('key', k.key)) FROM repository_graphs WHERE repository = l.repository))), '')
	FROM vcs_links l LEFT JOIN stacks s ON s.id = l.stack LEFT JOIN policy_sets p ON p.id = l.policy_set LEFT JOIN deposits d ON d.id = l.deposit
	WHERE l.repository = @repository OR l.organisation = @organisation OR l.target = @target ORDER BY l.stack IS NOT NULL, 3, 1`

func scanVCSLink(row pgx.CollectableRow) (VCSLink, error) {
	l, err := pgx.RowToStructByPos[VCSLink](row)
	if l.Kind() == vcslink.Module {
		l.Name = strings.TrimPrefix(l.Name, privateModulePrefix)
	}
	return l, err
}

// readStackLink returns a stack's link or nil, without a permission check.
func (v *View) readStackLink(ctx context.Context, stack string) (*VCSLink, error) {
	rows, err := v.tx.Query(ctx, sqlVCSLinks, pgx.NamedArgs{"target": stack})
	if err != nil {
		return nil, err
	}
	found, err := pgx.CollectRows(rows, scanVCSLink)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return &found[0], nil
}

// ErrLinkUnread refuses a run while the server reads the first commit of a new or changed link.
var ErrLinkUnread = problem.New(api.Conflict, "the server has not read the stack's linked branch yet").WithHint("try again in a moment")

// missingCommit returns the refusal of a run of a link that has stored no commit.
func (l VCSLink) missingCommit() error {
	if l.Problem() == "" {
		return ErrLinkUnread
	}
	return problem.New(api.Conflict, "stack %s has no commit of %s to plan: %s", l.Name, l.Spec.Repository, l.Problem()).WithHint("correct or remove the stack's link")
}

// replacesFiles reports whether runs plan the link's commit instead of files that were stored earlier. An uploaded
// configuration stays in use while the link is inactive.
func (l VCSLink) replacesFiles(fromLink bool) bool {
	return l.Progress.Stored != "" || fromLink || l.Obstacle() == ""
}

const sqlEarlierSource = `
	SELECT creator_kind = 'server' FROM configurations WHERE id = @id AND stack = @stack AND earlier_source`

// hasEarlierSource reports whether a stack's VCS link has been pointed at other files since the given configuration was
// stored.
func (v *View) hasEarlierSource(ctx context.Context, stack, configuration string) (bool, error) {
	var fromLink bool
	err := v.tx.QueryRow(ctx, sqlEarlierSource, pgx.NamedArgs{"id": configuration, "stack": stack}).Scan(&fromLink)
	if errors.Is(err, pgx.ErrNoRows) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	link, err := v.readStackLink(ctx, stack)
	return link != nil && link.replacesFiles(fromLink), err
}

// CheckConfigurationSource returns an error if a stack's link no longer leads to a configuration's files.
func (v *View) CheckConfigurationSource(ctx context.Context, who identity.Principal, stack, configuration string) error {
	s, err := v.Stack(ctx, who, stack)
	if err != nil {
		return err
	}
	earlier, err := v.hasEarlierSource(ctx, stack, configuration)
	if earlier {
		return problem.New(api.Conflict, "the link of stack %s has changed since the run's files were stored", s.Name).
			WithHint("start a new run, which plans the linked commit")
	}
	return err
}

// RepositoryLinks returns the links to a repository. Stacks come last, so that the runs of
// a push get the policies and modules that it publishes.
func (s *Store) RepositoryLinks(ctx context.Context, repository string) ([]VCSLink, error) {
	return queryRows(ctx, s, sqlVCSLinks, pgx.NamedArgs{"repository": repository}, scanVCSLink)
}

const sqlInactiveLinks = `
	SELECT id, name, project, settings FROM stacks s WHERE (organisation = @organisation OR id = @target)
		AND jsonb_typeof(settings->'vcs-repo') = 'object' AND NOT EXISTS (SELECT FROM vcs_links WHERE target = s.id)`

// VCSLinks returns the links of an organisation that the caller can see, or only that of one target.
func (v *View) VCSLinks(ctx context.Context, who identity.Principal, organisation, target string) ([]VCSLink, error) {
	if _, err := v.HomeOf(ctx, who, organisation); err != nil {
		return nil, err
	}
	args := pgx.NamedArgs{"target": target}
	if target == "" {
		args["organisation"] = organisation
	}
	rows, err := v.tx.Query(ctx, sqlVCSLinks, args)
	if err != nil {
		return nil, err
	}
	all, err := pgx.CollectRows(rows, scanVCSLink)
	if err != nil {
		return nil, err
	}
	if rows, err = v.tx.Query(ctx, sqlInactiveLinks, args); err != nil {
		return nil, err
	}
	all, err = pgx.AppendRows(all, rows, func(row pgx.CollectableRow) (VCSLink, error) {
		l := VCSLink{Organisation: organisation, Inactive: true}
		var settings json.RawMessage
		err := row.Scan(&l.Target, &l.Name, &l.Project, &settings)
		if spec, _ := vcslink.FromSettings(vcslink.Stack, settings); spec != nil { // earlier releases accepted any value
			l.Spec = *spec
		}
		return l, err
	})
	if err != nil {
		return nil, err
	}
	grants, err := v.grantsOf(ctx, who)
	return slices.DeleteFunc(all, func(l VCSLink) bool { return !l.visibleTo(grants) }), err
}

func (l VCSLink) visibleTo(grants []identity.Grant) bool {
	at := identity.Scope{Organisation: l.Organisation}
	switch l.Kind() {
	case vcslink.PolicySet:
		return identity.Allowed(grants, identity.PolicyRead, at)
	case vcslink.Module:
		return identity.Allowed(grants, identity.ModuleRead, at)
	}
	at.Project, at.Stack = l.Project, l.Target
	return identity.Allowed(grants, identity.StackRead, at)
}

const sqlForgeNames = `
	SELECT id, name, kind, url FROM forge_connections WHERE organisation = @organisation ORDER BY lower(name)`

// ForgeNames returns only the ID, name, kind and URL of an organisation's forges.
func (v *View) ForgeNames(ctx context.Context, who identity.Principal, organisation string) ([]forge.Connection, error) {
	c := call{who: who, action: "forge:read", needs: identity.OrganisationRead, at: identity.Scope{Organisation: organisation}, object: organisation}
	if err := v.permitCall(ctx, c); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlForgeNames, pgx.NamedArgs{"organisation": organisation})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByNameLax[forge.Connection])
}
