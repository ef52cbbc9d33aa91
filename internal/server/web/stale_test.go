//go:build integration

package web

import (
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
)

// editedForm returns what the page's form with an action submits after the given fields are changed.
// An empty value clears a field.
func (r response) editedForm(action string, fields ...string) (all []string) {
	r.t.Helper()
	loaded := html.UnescapeString(r.findSubmatch(`action="` + regexp.QuoteMeta(action) + `"(?s:.*?)name="loaded" value="([^"]*)"`))
	values, err := url.ParseQuery(loaded)
	if err != nil {
		r.t.Fatal(err)
	}
	values.Set(loadedField, loaded)
	for pair := range slices.Chunk(fields, 2) {
		values.Set(pair[0], pair[1])
	}
	for name := range values {
		for _, value := range values[name] {
			if value != "" {
				all = append(all, name, value)
			}
		}
	}
	return all
}

// editForm opens a page, changes fields of one form and saves it.
func (v visitor) editForm(page, action string, fields ...string) response {
	v.f.t.Helper()
	return v.submitForm(action, v.get(page).editedForm(action, fields...)...)
}

func TestOldPagesLoseNoChange(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	ids := f.seedPages()
	pool, _ := f.seedAgentPool()
	pool = acme + "/agent-pools/" + pool
	variable := f.owner.submitForm(network+"/variables/save", "key", "size", "category", "env", "value", "small").findSubmatch(`href="([^"]+)"><code>size`)
	set, project, team := acme+"/variable-sets/"+ids["varset"], acme+"/projects/"+ids["project"], acme+"/teams/"+ids["team"]
	notification, profile := network+"/notifications/"+ids["notification"], acme+"/credentials/prod"
	for _, c := range []struct {
		page, action string
		theirs, mine []string
	}{
		{network + "/settings", network + "/settings", []string{"required", "2"}, []string{"drift", "on"}},
		{network + "/settings", network + "/details", []string{"tags", "tier=gold"}, []string{"description", "Shared"}},
		{network + "/settings", network + "/link", []string{"repository", "acme/app", "directory", "vpc"}, []string{"repository", "acme/app", "branch", "next"}},
		{network + "/sharing", network + "/sharing", []string{"project", "on"}, []string{"organisation", "on"}},
		{variable, variable + "/save", []string{"value", "large"}, []string{"description", "Mine"}},
		{notification, notification + "/save", []string{"triggers", "run:created"}, []string{"enabled", "on"}},
		{set, set + "/settings", []string{"stacks", "network"}, []string{"priority", "on"}},
		{project, project + "/save", []string{"tags", "tier=gold"}, []string{"name", "renamed"}},
		{profile, profile + "/save", []string{"speculative", roleARN + "pr"}, []string{"alias", "second"}},
		{pool, pool + "/scope", []string{"excluded", "network"}, []string{"projects", ids["project"]}},
		{team, team + "/group", []string{"group", "sre"}, nil},
	} {
		old := f.owner.get(c.page).editedForm(c.action, c.mine...)
		f.owner.editForm(c.page, c.action, c.theirs...)
		theirs := c.theirs[len(c.theirs)-2:]
		refused := f.owner.post(c.action, old...).expectHas(http.StatusConflict, "Nothing was saved", "Changed after you opened the page")
		if saved := f.owner.get(c.page).editedForm(c.action); !containsPair(saved, theirs) {
			t.Errorf("%s: the old page has overwritten %v: %v", c.action, theirs, saved)
		}
		for pair := range slices.Chunk(slices.Concat(theirs, c.mine), 2) {
			name, value := regexp.QuoteMeta(pair[0]), regexp.QuoteMeta(pair[1])
			refused.findSubmatch(fmt.Sprintf(`(name="%s"([^>]* value="%[2]s"| checked|[^>]*>\n?%[2]s<)|value="%[2]s" selected)`, name, value))
		}
		f.owner.submitForm(c.action, refused.editedForm(c.action, c.mine...)...)
	}
}

func containsPair(fields, pair []string) bool {
	return slices.ContainsFunc(slices.Collect(slices.Chunk(fields, 2)), func(other []string) bool { return slices.Equal(other, pair) })
}

func TestConcurrentSavesHaveOneWinner(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for action, field := range map[string]string{network + "/settings": "required", network + "/details": "description"} {
		page := f.owner.get(network + "/settings")
		var saves sync.WaitGroup
		var saved atomic.Int32
		for i := range 6 {
			fields := page.editedForm(action, field, fmt.Sprint(i+1))
			saves.Go(func() {
				if f.owner.post(action, fields...).Code == http.StatusSeeOther {
					saved.Add(1)
				}
			})
		}
		saves.Wait()
		if saved.Load() != 1 {
			t.Errorf("%s: %d saves of the same page succeeded, want 1", action, saved.Load())
		}
	}
}

func TestOldSettingsPage(t *testing.T) {
	t.Parallel()
	f, settings := newFixture(t), network+"/settings"
	old := f.owner.get(settings)
	f.owner.editForm(settings, settings, "required", "2")
	f.owner.submitForm(settings, old.editedForm(settings, "required", "2")...) // as by a double click

	// An invalid form must not make the next save blind to the change.
	f.owner.post(settings, old.editedForm(settings, "version", "newest")...).expectHas(422, `value="newest"`, "from <code>0</code> to <code>2</code>", `min="0" value="2"`)
	f.owner.post(settings, old.editedForm(settings, "required", "1")...).expectHas(409, "with your <code>1</code>", `min="0" value="1"`)
	f.owner.post(settings, "mode", "remote", "required", "0").expectHas(409)

	f.owner.editForm(settings, network+"/details", "name", "renamed")
	f.owner.post(network+"/details", old.editedForm(network+"/details", "stack_id", f.stack.ID, "description", "Mine")...).expectHas(409, `value="renamed"`, ">Mine<")
}

func TestOldPagesShowNoSecret(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	page := f.owner.submitForm(network+"/variables/save", "key", "token", "category", "env", "value", "was-plain", "readable", "on").findSubmatch(`href="([^"]+)"><code>token`)
	save, plain := page+"/save", f.owner.get(page)
	f.owner.editForm(page, save, "sensitive", "on")
	f.owner.post(save, plain.editedForm(save, "value", canary)...).expectHas(409, "Enter the value again", `name="sensitive" checked`).expectAbsent("was-plain")
	f.owner.post(save, plain.editedForm(save, "description", "mine")...).expectHas(409, "Nothing was saved", "Leave empty to keep").
		expectAbsent("was-plain", "<li>Value: from", "non-sensitive")

	old := f.owner.get(page)
	f.owner.editForm(page, save, "value", "theirs")
	f.owner.post(save, old.editedForm(save, "value", canary, "revision", "")...).expectHas(409, "Sensitive value: from").expectAbsent("theirs")
}

func TestExpiredSessionSaysSo(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	cookies := visitor{f: f}.post(network+"/settings", "mode", "local").expectHas(http.StatusSeeOther).Result().Cookies()
	if len(cookies) != 1 || cookies[0].Name != noticeCookie || !regexp.MustCompile(`nothing.was.saved`).MatchString(cookies[0].Value) {
		t.Errorf("got the cookies %v", cookies)
	}
}

func TestOldPageReportsChangesToDisabledFields(t *testing.T) {
	t.Parallel()
	f, settings := newFixture(t), network+"/settings"
	bob := f.newMember(f.org, "bob", identity.Maintainer)
	f.owner.editForm(settings, settings, "required", "2")
	old := bob.get(settings)
	bob.post(settings, old.editedForm(settings, "version", "newest", "required", "")...).expectHas(422, `min="0" value="2"`)
	f.owner.editForm(settings, settings, "required", "0")
	mine := []string{"auto_apply", "on", "required", ""}
	refused := bob.post(settings, old.editedForm(settings, mine...)...).expectHas(409, "from <code>2</code> to <code>0</code>", `min="0" value="0"`)
	bob.submitForm(settings, refused.editedForm(settings, mine...)...)
	f.owner.get(acme+"/audit").expectHas(200, "bob changed the settings of stack network: auto-apply to on.")
}
