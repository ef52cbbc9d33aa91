package simtest

// An exemption is a situation in which the checker does not insist on a rule. Each one can hide faults, so a
// simulation prints how often it is used. Add one only in a commit of its own, which gives the reason.
type exemption int

const (
	// These excuse a step.
	newsOnItsWay exemption = iota
	approvalBeforePlans
	approvalBeforeSkippedPlan
	settingsAtMerge
	commitsSeenAsOne
	mergesInTurn
	plannedWhileWaiting
	lostInRestore
	confirmedRepeat
	keptInRace
	changedByHand
	commentLags
	unmergedApply
	baseHasApply
	addedByBase
	moveOfBranch
	pauseAwaitsPoll
	warnedBeforeReplan
	baseJustChanged
	upstreamMoves
	readerIsDestroyed
	leftToRelease
	promotedInTurn
	passedByMerges

	// These excuse a refusal.
	underFault
	hasOperation
	branchPending
	otherKey
	deferredPlan
	readsOtherBranch
)

var exemptions = []string{
	newsOnItsWay:              "the forge changed after the server had read it",
	approvalBeforePlans:       "an approval came before the plans that were announced to it",
	approvalBeforeSkippedPlan: "an approval came before a skipped stack's plan",
	settingsAtMerge:           "the settings were raised after the merge",
	commitsSeenAsOne:          "the server may have seen several commits as one",
	mergesInTurn:              "a later merge has changed the stack",
	plannedWhileWaiting:       "a merge's apply has waited, and has planned a later commit than the request's",
	lostInRestore:             "a restore has lost the server's record",
	confirmedRepeat:           "an operator confirmed a repeat after a restore",
	keptInRace:                "an apply overtook the keeping of a plan",
	changedByHand:             "the stack was changed by hand",
	commentLags:               "a comment lags after a fault",
	unmergedApply:             "an unmerged apply makes a stack differ from its branch",
	baseHasApply:              "the base has what a pull request applied",
	addedByBase:               "the base has added a stack that a pull request applied and gave up",
	moveOfBranch:              "a move is the branch's to finish",
	pauseAwaitsPoll:           "a pause has come to hold up a queued apply since the last poll",
	warnedBeforeReplan:        "only the comment before a replan has had a warning",
	baseJustChanged:           "a cause is unknown while the server may not have read the base",
	upstreamMoves:             "a cause is unknown while an object moves into or out of the upstream",
	readerIsDestroyed:         "the pull request destroys the reader of a removed output",
	leftToRelease:             "a pull request leaves out a resource that it does not change, in a stack that may be held",
	promotedInTurn:            "a promotion has the release's own commit",
	passedByMerges:            "a release's reviews count although other pull requests have changed the stack since",

	underFault:       "may refuse: a fault, a pause or a manual lock may interfere",
	hasOperation:     "may refuse: the pull request has an operation, a skip or a move",
	branchPending:    "may refuse: the branch has pending changes",
	otherKey:         "may refuse: the stack has had other keys or settings",
	deferredPlan:     "may refuse: a plan may be deferred",
	readsOtherBranch: "may refuse: a new plan will read outputs that another branch has applied",
}

// exempt returns applies, and counts the exemption if it does.
func (o *observer) exempt(e exemption, applies bool) bool {
	if applies {
		o.count("exemption", exemptions[e])
	}
	return applies
}
