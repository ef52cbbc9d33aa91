package flow

import (
	"cmp"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/vcslink"
)

// A LinkedStack is a stack that is defined on the server, and whose link takes its files from the repository (docs/reference/vcs.md).
type LinkedStack struct {
	ID, Name string
	Spec     vcslink.Link
	Obstacle string // the reason why the stack cannot run, or ""

	Speculative, AutoApply, TakesRuns bool
}

func (l LinkedStack) key() string {
	return stack.Key{Path: l.Spec.Directory, Instance: l.Name}.String()
}

// NewMember returns the rollout member for a speculative plan of the linked stack. trusted
// are the settings that the base branch has for the stack's directory, and private says that the repository is private.
func (l LinkedStack) NewMember(trusted settings.Effective, private bool, archive string) *hosted.Member {
	return &hosted.Member{
		Basis:        hosted.Basis{SummaryOnly: trusted.SummaryOnly(private)},
		Requirements: hosted.Requirements{Requires: require.ForPlans(trusted)},
		Preparation:  hosted.Preparation{Archive: archive},
		RolloutStack: v1.RolloutStack{Key: l.key(), Stack: l.ID, StackName: l.Name, Status: v1.StackPending, Linked: true,
			Reasons: []api.Reason{api.ReasonChanged}},
	}
}

// TargetsLink reports whether the pull request's base is the branch that a link follows.
func (st *State) TargetsLink(l vcslink.Link) bool {
	return cmp.Or(l.Branch, st.DefaultBranch) == st.PullRequest.Base
}

// SelectLinks returns the linked stacks that a pull request's changed paths trigger and that can be planned. It adds warnings about the
// triggered stacks that cannot be planned, and about what the merge will do. If the changed paths are not known, every link is triggered.
func (st *State) SelectLinks(r *hosted.Rollout, links []LinkedStack, changed []string, known bool) (selected []LinkedStack) {
	notes := map[string][]string{}
	for _, l := range links {
		requested := st.isRequested(r, l)
		if !requested && known && !l.Spec.Triggers(vcslink.Stack, changed) {
			continue
		}
		r.Retract(rollout.Claimed, l.Spec.Directory)
		if l.Obstacle != "" {
			r.AddWarnings(l.Name + " is not planned: " + l.Obstacle)
			continue
		}
		if l.Speculative {
			selected = append(selected, l)
		} else {
			notes[noteNoPlans] = append(notes[noteNoPlans], l.Name)
		}
		note := mergeNote(l, !known || l.Spec.Triggers(vcslink.Stack, changed))
		notes[note] = append(notes[note], l.Name)
	}
	for _, note := range []string{noteNoPlans, noteAutoApply, noteConfirm, noteTags, noteNoRuns, noteUntriggered} {
		if len(notes[note]) > 0 {
			r.AddWarnings(note + ": " + stack.Abbreviate(notes[note], 10))
		}
	}
	return selected
}

// These notes tell reviewers what merging the pull request will do to a linked stack.
const (
	noteNoPlans     = "not planned, because speculative-enabled is false"
	noteAutoApply   = "if its policies and approval rule allow it, the merge applies without confirmation"
	noteConfirm     = "the merge starts a run that waits for confirmation on the server"
	noteTags        = "a matching tag starts the run, not the merge"
	noteNoRuns      = "the merge starts no run until one has been started by hand, because queue-all-runs is false"
	noteUntriggered = "the merge starts no run, because no trigger matches"
)

func mergeNote(l LinkedStack, triggered bool) string {
	switch {
	case l.Spec.TagsRegex != "":
		return noteTags
	case !triggered:
		return noteUntriggered
	case !l.TakesRuns:
		return noteNoRuns
	case l.AutoApply:
		return noteAutoApply
	}
	return noteConfirm
}

// isRequested reports whether a plan command has named a linked stack. If so, it removes the
// rollout's warning that the name matches no stack.
func (st *State) isRequested(r *hosted.Rollout, l LinkedStack) (requested bool) {
	for _, pattern := range st.Requested {
		if pattern == l.Name || stack.Selects(pattern, l.key()) {
			requested = true
			r.Retract(rollout.NoMatch, pattern)
		}
	}
	return requested
}
