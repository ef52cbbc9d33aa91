package control

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestURLToken checks that a URL token is limited to its purpose, object and hour, and acts as the
// principal that requested it (docs/reference/protocol.md#archives).
func TestURLToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keys, err := artifact.ParseRing(artifact.NewKey())
		if err != nil {
			t.Fatal(err)
		}
		c, ann := New(nil, nil, keys), identity.Principal{Kind: identity.Person, ID: "usr_ann", Name: "ann"}
		shown, err := c.IssueURLToken(t.Context(), ann, ToUpload, "mver_1")
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(shown, "/") || strings.Contains(shown, "ann") {
			t.Errorf("%s is not an opaque path segment", shown)
		}
		time.Sleep(urlTokenLifetime - time.Second)
		if who, err := c.RedeemURLToken(t.Context(), ToUpload, "mver_1", shown); err != nil || who != ann {
			t.Errorf("%+v, %v", who, err)
		}
		for name, redeem := range map[string]func() error{
			"another use":   func() error { _, err := c.RedeemURLToken(t.Context(), ToDownload, "mver_1", shown); return err },
			"another thing": func() error { _, err := c.RedeemURLToken(t.Context(), ToUpload, "mver_2", shown); return err },
			"cut":           func() error { _, err := c.RedeemURLToken(t.Context(), ToUpload, "mver_1", shown[:40]); return err },
			"none":          func() error { _, err := c.RedeemURLToken(t.Context(), ToUpload, "mver_1", ""); return err },
			"no ticket":     func() error { _, err := c.RedeemURLToken(t.Context(), ToUpload, "mver_1", "n.o"); return err },
			"after its hour": func() error {
				time.Sleep(time.Second)
				_, err := c.RedeemURLToken(t.Context(), ToUpload, "mver_1", shown)
				return err
			},
		} {
			if err := redeem(); problem.Code(err) != api.NotFound {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}
