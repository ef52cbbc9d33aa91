package web

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
)

// loadedField is the hidden field with a form's values as of when its page was opened.
const loadedField = "loaded"

// checkUnchanged refuses a form whose object has changed since its page was opened. The
// fields that the user has not edited take their current values, so that saving again
// loses neither change. labels names the fields in the message.
func (r *request) checkUnchanged(current url.Values, labels map[string]string) error {
	if !r.PostForm.Has(loadedField) {
		return nil
	}
	loaded, err := url.ParseQuery(r.PostForm.Get(loadedField))
	if err != nil {
		return problem.New(api.Invalid, "invalid form").WithHint("reload the page")
	}
	var changes []string
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		was, is := describeField(loaded[name]), describeField(current[name])
		if was == is {
			continue
		}
		changes = append(changes, fmt.Sprintf("%s from %.100s to %.100s", labels[name], was, is))
		if describeField(r.PostForm[name]) == was {
			r.PostForm[name] = current[name]
		}
	}
	if len(changes) == 0 {
		return nil
	}
	return problem.New(api.Conflict, "nothing was saved, because these changed after you opened the page: %s", strings.Join(changes, "; ")).
		WithHint("the form now has those changes and yours; check it and save again")
}

func describeField(values []string) string {
	return cmp.Or(strings.Join(slices.Sorted(slices.Values(values)), ", "), "unset")
}
