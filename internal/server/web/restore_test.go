//go:build integration

package web

import "testing"

func TestRestoredServerSaysSo(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.owner.get(network).expectAbsent("restored from a backup")

	f.execSQL("INSERT INTO launch_controls VALUES (true, false, false, '{}', '{}', '', true)")
	f.owner.get(network).expectHas(200, "restored from a backup", "assize run resume")
}
