package api

import "strconv"

// A Cause says why a change is in a plan (docs/concepts/causes.md).
type Cause struct {
	Kind CauseKind `json:"kind" doc:"own, inherited or unknown"`
	// Origin is that of an inherited change, or the likely one of a change whose cause is unknown.
	Origin
	// Edits lists the inherited edits of the change, whatever its Kind.
	Edits []InheritedEdit `json:"inherited_edits,omitempty" doc:"also set if only a part of the change is inherited"`
}

// A CauseKind tells the changes that a pull request causes from those that it only carries along.
type CauseKind string

// The kinds of cause.
const (
	CauseOwn       CauseKind = "own"       // the pull request causes the change, or some of its edits
	CauseInherited CauseKind = "inherited" // the base's plan has every edit too, or the edit overwrites drift
	CauseUnknown   CauseKind = "unknown"
)

// An Origin says where an inherited change comes from. It is empty if that is not known.
type Origin struct {
	Source      CauseSource `json:"source,omitempty" doc:"outside, base or pull_request"`
	PullRequest int         `json:"pull_request,omitempty" doc:"that has applied the values which the change undoes"`
}

// Describe says in a few plain words where an inherited change comes from.
func (o Origin) Describe() string {
	switch o.Source {
	case SourceOutside:
		return "undoes a change made outside"
	case SourceBase:
		return "from unapplied commits of the base branch"
	case SourcePullRequest:
		return "left by #" + strconv.Itoa(o.PullRequest)
	}
	return "the base branch would make this change too"
}

// A CauseSource is the kind of an [Origin].
type CauseSource string

// The sources of inherited changes.
const (
	SourceOutside     CauseSource = "outside"      // the change overwrites drift
	SourceBase        CauseSource = "base"         // the base branch has commits that are not applied
	SourcePullRequest CauseSource = "pull_request" // a pull request was applied and not merged
)

// An InheritedEdit is a value whose edit the pull request does not cause.
type InheritedEdit struct {
	Path string `json:"path" doc:"empty for the creation, destruction or replacement itself, and in a rollout, which stores no paths"`
	Origin
}

// IsInherited reports whether the whole change is inherited. c may be nil.
func (c *Cause) IsInherited() bool { return c != nil && c.Kind == CauseInherited }

// CauseCounts counts the changed resources of a plan by their cause.
type CauseCounts struct {
	Own       int `json:"own"`
	Inherited int `json:"inherited"`
	Unknown   int `json:"unknown"`
}
