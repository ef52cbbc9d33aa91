//go:build integration

package web

import "testing"

func TestSecretsAreWithheldUnlessChosen(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	const chosen = "for unapproved pull requests too"
	f.owner.expectNotice("because it looks like a secret", network+"/variables/save", "key", "password", "category", "env", "value", canary)
	list := f.owner.get(network + "/variables")
	list.expectAbsent(canary, chosen)
	page := list.findSubmatch(`href="([^"]+)"><code>password`)
	f.owner.editForm(page, page+"/save", "pull_requests", "on").expectHas(200, chosen)
	f.owner.editForm(page, page+"/save", "description", "kept").expectHas(200, chosen)
	f.owner.editForm(page, page+"/save", "pull_requests", "").expectAbsent(chosen)

	keys := f.owner.submitForm(acme+"/ssh-keys", "name", "modules", "private_key", privateKey)
	keys.expectHas(200, "wait for an approval")
	choose := keys.findSubmatch(`action="([^"]+/choose)"`)
	f.owner.submitForm(choose, "pull_requests", "on").expectHas(200, "Unapproved pull requests get it")
	f.owner.submitForm(choose).expectHas(200, "wait for an approval")
}
