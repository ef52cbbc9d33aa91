package hosted

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

func TestMissingCredentialsNeedNoPush(t *testing.T) {
	for summary, lacks := range map[string]bool{
		"No valid credential sources found": true,
		"No value for required variable":    true,
		"Attempted to load application default credentials since neither `credentials` nor `access_token` was set. No credentials loaded.": true,
		"storage.NewClient() failed: dialing: google: could not find default credentials":                                                  true,
		"unable to build authorizer for Resource Manager API: could not configure AzureCli Authorizer":                                     true,
		"Reference to undeclared input variable \"credentials\"":                                                                           false,
	} {
		m := &Member{RolloutStack: v1.RolloutStack{Key: "app", Status: api.StackFailed, Diagnostics: []api.Diagnostic{{Severity: api.SeverityError, Summary: summary}}}}
		r := &Rollout{Rollout: v1.Rollout{Kind: v1.RolloutPullRequest, PullRequest: &v1.PullRequest{}}, Members: Members{m}}
		r.Settle()
		if strings.Contains(r.NextStep, "runs inherit none") != lacks || strings.Contains(r.NextStep, "Push a fix") == lacks {
			t.Errorf("%s: got %q", summary, r.NextStep)
		}
	}
}
