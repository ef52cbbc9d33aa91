//go:build integration

package web

import "testing"

func TestSavingASecretNamesItsReaders(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.addRollout()
	const readers = " Everyone who can push a branch to acme/infra can read "
	secret := []string{"key", "password", "category", "env", "value", canary, "sensitive", "on"}

	f.owner.expectNotice("Variable added.</p>", network+"/variables/save", secret...)
	set := f.owner.submitForm(acme+"/variable-sets", "name", "keys").findSubmatch(`action="([^"]+)/variables/save"`)
	f.owner.expectNotice("Variable added.</p>", set+"/variables/save", secret...)
	f.owner.expectNotice("Variable set saved."+readers+"its sensitive variables", set+"/settings",
		f.owner.get(set).editedForm(set+"/settings", "global", "on")...)
	secret[1] = "token"
	f.owner.expectNotice("Variable added."+readers+"this variable", set+"/variables/save", secret...)
}
