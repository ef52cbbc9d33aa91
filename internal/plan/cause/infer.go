package cause

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// inferEdit decides the cause of an edit without the base's plan. An edit that no edited code feeds must be in that plan
// too. Where the code leaves a doubt, the history decides: if it explains no change, the pull request is the only cause left.
func (f *finder) inferEdit(c change, e edit) verdict {
	link, isTraced := f.findLink(c, e)
	origin := f.History.findOrigin(f.plan, c.Change)
	isExplained := origin.Source != ""
	// Without a history, the planned outputs of a dependency and the first apply of a stack leave a doubt too.
	lacksHistory := !f.History.Known && !isExplained && (link&ReadsState != 0 || !f.hasObjects)
	isMoved := len(f.plan.Flags.Moves) > 0 && isRefactored(c.Change)
	isUntouched := isTraced && !f.Reach.Opaque && !isMoved && !lacksHistory
	isSibling := link&Keyed != 0 || link&Follows != 0 && e.Unknown

	switch {
	case f.isCertain(link, c, e):
		return own
	case !isExplained && f.History.hasApplied(f.plan, c.Change): // it takes back its own earlier apply
		return own
	case link&ReadsState != 0 && f.History.UpstreamInDoubt:
		return verdict{kind: api.CauseUnknown}
	case isUntouched && !isSibling && e.Unknown && c.HelperTriggers() != nil: // it is in every plan, whatever the history
		return verdict{kind: api.CauseInherited}
	case isUntouched && (isExplained || !isSibling):
		return verdict{api.CauseInherited, origin}
	case f.History.Known && !isExplained:
		return own
	}
	return verdict{api.CauseUnknown, origin}
}

// findLink returns the link of the code behind an edit. isTraced is false if the edit may follow from other code.
func (f *finder) findLink(c change, e edit) (link Link, isTraced bool) {
	switch {
	case len(e.Path) > 0:
		link = f.Reach.linkOf(c.Change, e.Path[0].Key)
		if isSet, _ := f.blocks.Sets(c.Change, e.Path[0].Key); isSet || plan.IsLabelAttribute(e.Path[0].Key) {
			return link, true
		}
		// The provider may derive an attribute that is not set from any argument.
		return link, f.Reach.linkOfAny(c.Change)&(Edited|Keyed) == 0
	case c.Reason == "replace_by_request", isRefactored(c.Change) && f.Reach.Refactors:
		return Edited, true
	case isRefactored(c.Change): // a command can ask for it
		return 0, false
	case c.Reason == "replace_by_triggers":
		return f.Reach.linkOf(c.Change, "lifecycle"), true
	case c.Reason == "replace_because_tainted":
		return 0, true
	case c.Action == plan.Update || c.Action == plan.Replace: // as by a write-only argument
		return f.Reach.linkOfAny(c.Change), true
	}
	return f.Reach.linkOf(c.Change, ""), true
}

// isCertain reports whether a link shows that the pull request causes an edit.
func (f *finder) isCertain(link Link, c change, e edit) bool {
	if link&Edited != 0 || link&ReadsState != 0 && f.History.UpstreamChanged {
		return true
	}
	canFollow := e.Unknown || c.Reason == "replace_by_triggers"
	follows := link&Follows != 0 && canFollow
	if follows && !f.Reach.OnlyKeyed {
		return true
	}
	concerns := func(keys []string) bool { return !f.keys.namesOther(keys, c.Change, e.Path) }
	return (follows || link&Keyed != 0) && slices.ContainsFunc(f.Reach.Keys, concerns)
}
