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

func TestOverviewShowsPauses(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.execSQL("INSERT INTO pauses VALUES ('pau_0000000000000000000000', false, true, '{}', '{}', 'Year-end freeze', 'olga', now())")
	f.owner.get(acme).expectHas(200, "User olga paused applies", "Year-end freeze")
}
