package checkout

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
)

// A SavedDestroy describes a saved plan that was made with -destroy.
type SavedDestroy struct {
	Key     string
	Objects int
	Created string
}

// confirmDestroys calls o.Confirm with the saved destroy plans that destroy at least one object, if there are any.
func (o ApplyOptions) confirmDestroys(saved map[stack.Key]api.Warrant) error {
	var destroys []SavedDestroy
	for k, w := range saved {
		if rollout.Destroys(w) && w.Summary.Destroy > 0 {
			destroys = append(destroys, SavedDestroy{Key: k.String(), Objects: w.Summary.Destroy, Created: w.Created})
		}
	}
	if o.Confirm == nil || len(destroys) == 0 {
		return nil
	}
	slices.SortFunc(destroys, func(a, b SavedDestroy) int { return strings.Compare(a.Key, b.Key) })
	return o.Confirm(destroys)
}
