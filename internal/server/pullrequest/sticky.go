package pullrequest

import (
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
)

// Servers can share a repository and a bot account, as during a migration. The second line
// of a sticky comment therefore says whose it is.
const ownerPrefix = report.StickyMarker + "\n<!-- assize:owner "

func (p *pass) ownerMarker() string {
	return ownerPrefix + rollout.ShortDigest(p.repository.ID) + " -->"
}

// findSticky returns the ID of the comment to keep up to date, or 0. Without the known one, it takes
// the newest that is not another server's: a pass may have ended before it stored the ID.
func findSticky(comments []forge.Comment, known int64, marker string) (id int64) {
	for _, c := range comments {
		switch {
		case !c.Own || !strings.HasPrefix(c.Body, report.StickyMarker):
		case strings.HasPrefix(c.Body, ownerPrefix) && !strings.HasPrefix(c.Body, marker):
		case c.ID == known:
			return known
		default:
			id = c.ID
		}
	}
	return id
}
