package migrate

import (
	"context"
	"maps"
	"net/http"
	"strings"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

func (p *pass) findRepositories(ctx context.Context) error {
	request := func(paging v1.Paging) httpbind.Request {
		return v1.ListRepositories{Organisation: p.destination.Organisation, Paging: paging}
	}
	for repository, err := range client.All[v1.Repository](ctx, p.destination.Client, request) {
		if err != nil {
			return err
		}
		p.connected[strings.ToLower(repository.Name)] = true
	}
	return nil
}

const reasonFromRepository = "the repository supplies the files, so they were not compared with the source's"

// repositoryOf returns the OWNER/NAME that a workspace, policy set or module follows, or "".
func repositoryOf(r origin.Resource) string {
	name, _ := r.Object("vcs-repo")["identifier"].(string)
	return name
}

func (p *pass) isConnected(repository string) bool { return p.connected[strings.ToLower(repository)] }

// A follower is a stack, policy set or module at the destination that should follow a repository.
type follower struct {
	name, path     string
	source, stored origin.Resource
	settings       []string       // the names of the attributes that are copied together with vcs-repo
	derived        map[string]any // attributes that the migration computes instead of copying them from the source
}

// copyRepository is separate from an object's other settings, so that a repository which
// Assize cannot follow does not keep the object from moving. It returns false after a failure.
func (p *pass) copyRepository(ctx context.Context, f follower) bool {
	repository := repositoryOf(f.source)
	if repository == "" {
		if linked := repositoryOf(f.stored); linked != "" {
			p.pruneSurplus(kindRepository, f.name+": "+linked, func() error {
				return p.destination.patchResource(ctx, f.path, f.source.Type, map[string]any{"vcs-repo": nil})
			})
		}
		return true
	}
	if !p.isConnected(repository) {
		p.recordOmission(KindUnconnected, repository, "it is not connected, so the VCS settings that name it wait; run assize repo connect")
	}
	// Copy only these fields of vcs-repo. The other fields name the source's credentials and webhook.
	members := pickAttributes(f.source.Object("vcs-repo"), "identifier", "branch", "ingress-submodules", "tags-regex", "tag-prefix", "source-directory")
	maps.DeleteFunc(members, func(_ string, value any) bool { return value == "" })
	clearRemoved(members, f.stored.Object("vcs-repo"), "branch", "tags-regex", "tag-prefix", "source-directory")
	attributes := pickAttributes(f.source.Attributes, f.settings...)
	attributes["vcs-repo"] = members
	maps.Copy(attributes, f.derived)
	p.noteIneffective(kindRepository, f.name, f.source.Type, attributes)
	write := func() error {
		stored, _, err := p.destination.writeResource(ctx, http.MethodPatch, f.path, origin.Resource{Type: f.source.Type, Attributes: attributes})
		if err == nil {
			p.noteRemaining(kindRepository, f.name, attributes, stored)
		}
		return err
	}
	id := p.idOf(f.source.ID)
	key := p.journalKey(kindRepository, id, repository)
	if repositoryOf(f.stored) != "" {
		p.remember(key, id)
		clearRemoved(attributes, f.stored.Attributes, f.settings...)
		return p.checkError(kindRepository, f.name, p.replaceIfAllowed(kindRepository, f.name, differingAttributes(attributes, f.stored), write))
	}
	return p.checkError(kindRepository, f.name, p.createPart(key, id, kindRepository, f.name, write))
}

func (p *pass) copyWorkspaceRepository(ctx context.Context, w *container, stack string) {
	linked := repositoryOf(w.Resource) != ""
	if !linked && len(w.List("trigger-prefixes"))+len(w.List("trigger-patterns")) > 0 {
		p.recordOmission(kindRepository, w.Name(), "it has trigger prefixes or patterns, but no repository")
	}
	if linked && w.Text("execution-mode") == "local" {
		p.recordOmission(kindRepository, w.Name(), "it has no effect in local mode; run assize stack set STACK --execution-mode remote")
	}
	if linked && !p.LockSource && !w.Flag("locked") {
		p.addWarning("VCS-driven workspaces are not locked at the source, so one merge could be applied on both servers. Use --lock-source.")
	}
	// Without queue-all-runs, pushes start no run until a first run is started manually. A workspace with state has
	// already had that run.
	queue := w.Flag("queue-all-runs") || w.One("current-state-version").ID != ""
	p.copyRepository(ctx, follower{name: w.Name(), path: joinPath("workspaces", stack), source: w.Resource, stored: p.stacks[w.ID],
		settings: []string{"file-triggers-enabled", "trigger-prefixes", "trigger-patterns"}, derived: map[string]any{"queue-all-runs": queue}})
}
