package web

import (
	"slices"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// summaryMax is the maximum length of each list in the summary at the top of a stack's page.
const summaryMax = 6

// A stackSummary is the top of a stack's page.
type stackSummary struct {
	LastApply            []*postgres.Run // the stack's last applied run; at most one element
	Pending              []*postgres.Run
	MorePending          int
	Upstream, Downstream []neighbour
	Access               []postgres.HeldRole
	MoreAccess           int
}

// A neighbour is a stack at the other end of a dependency or a run trigger.
type neighbour struct{ Name, URL string }

// Summary returns as much of the summary as the user may see.
func (k stackPage) Summary() (s stackSummary, err error) {
	ctx, who := k.r.ctx, k.r.who
	err = k.control.View(ctx, func(v *postgres.View) error {
		grants, err := v.Grants(ctx, who, identity.Scope{Organisation: k.Organisation, Project: k.Project, Stack: k.ID})
		if err != nil {
			return err
		}
		access := excerptOf(grants, summaryMax)
		s.Access, s.MoreAccess = access.Shown, access.More
		if err := k.readNeighbours(v, &s); err != nil || !k.Can(identity.RunRead) {
			return err
		}
		if s.LastApply, _, err = v.Runs(ctx, who, postgres.RunQuery{Stack: k.ID, Applied: true, Limit: 1}); err != nil {
			return err
		}
		unfinished := slices.DeleteFunc(run.Stages(), run.Stage.Final)
		pending, total, err := v.Runs(ctx, who, postgres.RunQuery{Stack: k.ID, Stages: unfinished, Limit: summaryMax})
		s.Pending, s.MorePending = pending, total-len(pending)
		return err
	})
	return s, err
}

func (k stackPage) readNeighbours(v *postgres.View, s *stackSummary) error {
	r := k.r
	for outbound, list := range map[bool]*[]neighbour{false: &s.Upstream, true: &s.Downstream} {
		triggers, err := v.RunTriggers(r.ctx, r.who, k.ID, outbound)
		if err != nil {
			return err
		}
		for _, t := range triggers {
			name := t.SourceName
			if outbound {
				name = t.StackName
			}
			*list = append(*list, neighbour{name, k.URL + "/sharing"})
		}
	}
	if k.Source.Key == "" {
		return nil
	}

	edges, err := v.RepositoryEdges(r.ctx, r.who, k.Source.Repository.ID, k.Source.Key)
	graph := orgPath(r.org.Name) + "/repositories/" + k.Source.Repository.ID + "#"
	for _, e := range edges {
		if e.From == k.Source.Key {
			s.Upstream = append(s.Upstream, neighbour{e.To, graph + e.To})
		} else {
			s.Downstream = append(s.Downstream, neighbour{e.From, graph + e.From})
		}
	}
	s.Upstream, s.Downstream = slices.Compact(s.Upstream), slices.Compact(s.Downstream) // two stacks can have edges of several kinds
	return err
}
