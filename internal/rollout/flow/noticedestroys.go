package flow

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// A command on a merged pull request applies the branch's plans, which later pushes change. This file makes sure that
// it destroys only what the notice on that pull request had shown before the command.

// digestDestroys identifies each destroy and replacement in the stacks' plans.
func digestDestroys(members hosted.Members) (digests []string) {
	for _, m := range members {
		for _, destroy := range listDestroys(m) {
			digests = append(digests, rollout.ShortDigest(destroy))
		}
	}
	return digests
}

// observeDestroys notes that one of the branch's notices now shows these destroys, and no others.
func (*Branch) observeDestroys(n *notice, digests []string, now time.Time) {
	shown := map[string]time.Time{}
	for _, digest := range digests {
		since, known := n.Destroys[digest]
		if !known {
			since = now
		}
		shown[digest] = since
	}
	n.Destroys = shown
}

// lacksDestroy reports whether the notice does not show one of the destroys.
func (n *notice) lacksDestroy(digests []string) bool {
	return slices.ContainsFunc(digests, func(digest string) bool {
		_, shown := n.Destroys[digest]
		return !shown
	})
}

// predatesDestroys reports whether a command on a merged pull request was written before the notice there showed
// all destroys of the selected stacks. The notice is then brought up to date, however old it is.
func (b *Branch) predatesDestroys(r *hosted.Rollout, request *hosted.PushRequest, selected []string) bool {
	digests := digestDestroys(r.Members.Needed(selected))
	n := b.Notices[request.PullRequest]
	if n == nil {
		return len(digests) > 0
	}
	n.urgent = n.urgent || n.lacksDestroy(digests)
	return n.lacksDestroy(digests) || slices.ContainsFunc(digests, func(digest string) bool { return request.Written.Predates(n.Destroys[digest]) })
}
