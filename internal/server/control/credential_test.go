//go:build integration

package control_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"golang.org/x/oauth2/google"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/federation"
	"github.com/assize-iac/assize/internal/server/federation/federationtest"
	"github.com/assize-iac/assize/internal/server/httpapi"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/workload"
)

// A cloudWorld serves the issuer's documents to fake clouds.
type cloudWorld struct {
	runWorld
	cloud      *federationtest.Cloud
	plain, tls *httptest.Server // of cloud
	options    control.IssuerOptions
	name       string // of the organisation
}

func newCloudWorld(t *testing.T) cloudWorld {
	w := cloudWorld{runWorld: newRunWorld(t), cloud: &federationtest.Cloud{}}
	issuer := httptest.NewServer(httpapi.Handler(w.Control, func(_ *http.Request, err error) { t.Error(err) }))
	w.plain, w.tls = httptest.NewServer(w.cloud), httptest.NewTLSServer(w.cloud)
	for _, server := range []*httptest.Server{issuer, w.plain, w.tls} {
		t.Cleanup(server.Close)
	}
	url := w.plain.URL
	w.options = control.IssuerOptions{URL: issuer.URL, Rotation: 100 * time.Hour, Endpoints: federation.Endpoints{AWS: url, Azure: url, GoogleSTS: url, GoogleIAM: url}}
	w.ConfigureIssuer(w.options)
	w.must(w.cloud.Register(issuer.Client(), issuer.URL))
	o, err := control.Read(t.Context(), w.Control, w.owner, (*postgres.View).HomeOf, w.org)
	w.must(err)
	w.name = o.Name
	return w
}

// The identities of the phases differ in one digit: 0 is speculative, 1 plan and 2 apply.
func cloudIdentity(cloud, digit string) string {
	return map[string]string{"aws": "arn:aws:iam::123456789012:role/r" + digit, "azure": "aaaaaaaa-0000-0000-0000-00000000000" + digit,
		"gcp": "run" + digit + "@shop.iam.gserviceaccount.com"}[cloud]
}

func profileSettings(cloud string) v1.CredentialSettings {
	return v1.CredentialSettings{Name: cloud, Cloud: cloud, Speculative: cloudIdentity(cloud, "0"), Plan: cloudIdentity(cloud, "1"), Apply: cloudIdentity(cloud, "2"),
		Tenant:   map[string]string{"azure": cloudIdentity(cloud, "f")}[cloud],
		Provider: map[string]string{"gcp": "projects/1/locations/global/workloadIdentityPools/pool/providers/assize"}[cloud]}
}

// saveProfile stores a profile and installs its trust policies.
func (w cloudWorld) saveProfile(s v1.CredentialSettings) v1.CredentialProfile {
	w.t.Helper()
	p, err := w.SaveCredentialProfile(w.t.Context(), w.owner, v1.SaveCredentialProfile{Organisation: w.name, CredentialSettings: s, Replace: true})
	w.must(err)
	for _, t := range p.Trust {
		w.cloud.Trust(t.Identity, t.Document)
	}
	return p
}

func (w cloudWorld) verifyProfile(p v1.CredentialProfile) error {
	_, err := w.VerifyCredentialProfile(w.t.Context(), w.owner, v1.VerifyCredentialProfile{Organisation: w.name, Profile: p.Name})
	return err
}

func (w cloudWorld) issueCredentials(s session) []attempt.Credential {
	w.t.Helper()
	credentials, err := w.IssueCredentials(w.t.Context(), s.Attempt)
	w.must(err)
	return credentials
}

// signIn has each cloud's own library exchange the attempt's token. The credential types
// are explicit, so that none looks for a metadata service.
func (w cloudWorld) signIn(s session, digit string) {
	w.t.Helper()
	ctx, layout := w.t.Context(), workload.Arrange(w.issueCredentials(s), s.Run, w.t.TempDir(), "..")
	for file, content := range layout.Files {
		w.must(os.WriteFile(file, []byte(content), 0o600))
	}
	env := layout.Env

	shared, err := config.LoadSharedConfigProfile(ctx, "default", func(o *config.LoadSharedConfigOptions) {
		o.ConfigFiles, o.CredentialsFiles = []string{env["AWS_CONFIG_FILE"]}, []string{}
	})
	w.must(err)
	aws, err := stscreds.NewWebIdentityRoleProvider(sts.New(sts.Options{Region: "us-east-1", BaseEndpoint: &w.plain.URL}),
		shared.RoleARN, stscreds.IdentityTokenFile(shared.WebIdentityTokenFile)).Retrieve(ctx)
	w.must(err)

	options := azidentity.WorkloadIdentityCredentialOptions{ClientID: env["ARM_CLIENT_ID"], TenantID: env["ARM_TENANT_ID"],
		TokenFilePath: env["ARM_OIDC_TOKEN_FILE_PATH"], DisableInstanceDiscovery: true}
	options.Cloud.ActiveDirectoryAuthorityHost, options.Transport = w.tls.URL, w.tls.Client()
	entra, err := azidentity.NewWorkloadIdentityCredential(&options)
	w.must(err)
	azure, err := entra.GetToken(ctx, policy.TokenRequestOptions{Scopes: []string{"test/.default"}})
	w.must(err)

	account, err := google.CredentialsFromJSONWithType(ctx, []byte(layout.Files[env["GOOGLE_APPLICATION_CREDENTIALS"]]), google.ExternalAccount, "test")
	w.must(err)
	gcp, err := account.TokenSource.Token()
	w.must(err)

	for cloud, got := range map[string]string{"aws": aws.SessionToken, "azure": azure.Token, "gcp": gcp.AccessToken} {
		if want := cloudIdentity(cloud, digit); got != want {
			w.t.Errorf("signed in as %s, want %s", got, want)
		}
	}
}

func TestCredentialsByPhase(t *testing.T) {
	w, ctx := newCloudWorld(t), t.Context()
	alias := profileSettings("aws")
	alias.Name, alias.Alias = "second", "EAST"
	for _, s := range []v1.CredentialSettings{alias, profileSettings("aws"), profileSettings("azure"), profileSettings("gcp")} {
		w.must(w.verifyProfile(w.saveProfile(s)))
	}
	w.startRun(run.Request{PlanOnly: true, Commit: strings.Repeat("a", 40), Repository: "acme/infra"})
	s := w.claimAttempt(run.PhasePlan)
	w.signIn(s, "0")
	w.succeedAttempt(s, run.FileDependencies, run.FilePlan)
	s = w.claimAttempt(run.PhasePolicy)
	w.expectCode(api.Forbidden)(w.IssueCredentials(ctx, s.Attempt))
	w.succeedAttempt(s, run.FilePlanJSON)

	w.startRun(run.Request{AutoApply: new(true)})
	plan := w.claimAttempt(run.PhasePlan)
	w.signIn(plan, "1")
	w.succeedAttempt(plan, run.FileDependencies, run.FilePlan)
	w.succeedAttempt(w.claimAttempt(run.PhasePolicy), run.FilePlanJSON)
	s = w.claimAttempt(run.PhaseApply)
	w.signIn(s, "1")
	w.must(w.GrantApply(ctx, s.Attempt))
	w.signIn(s, "2")
	w.expectCode(api.Unauthenticated)(w.IssueCredentials(ctx, plan.Attempt))

	var audited int
	w.must(w.conn.QueryRow(ctx, `SELECT count(*) FROM audit_entries WHERE action = 'run:token_issued'`).Scan(&audited))
	if audited != 16 {
		t.Errorf("%d tokens were audited, want 16", audited)
	}
}

func TestCredentialVerification(t *testing.T) {
	w := newCloudWorld(t)
	refused := func(p v1.CredentialProfile, want string) {
		t.Helper()
		if err := w.verifyProfile(p); err == nil || !strings.Contains(err.Error(), want) || w.saveProfile(p.CredentialSettings).Verified {
			t.Errorf("%s: got %v, want %q and an unverified profile", p.Name, err, want)
		}
	}
	var p v1.CredentialProfile
	for _, cloud := range []string{"azure", "gcp", "aws"} {
		p = w.saveProfile(profileSettings(cloud))
		w.must(w.verifyProfile(p))
		w.cloud.Trust(p.Apply)
		refused(p, "denies apply tokens")
		w.cloud.Trust(p.Plan, p.Trust[0].Document, p.Trust[2].Document)
		refused(p, "also accepts speculative tokens")
	}
	w.cloud.Trust(p.Apply, strings.Replace(p.Trust[1].Document, "run_phase:apply", "*", 1))
	refused(p, "also accepts plan tokens")
	w.cloud.Trust(p.Apply, strings.Replace(p.Trust[1].Document, "organization:"+w.name, "*", 1))
	refused(p, "also accepts another organisation's tokens")
	w.cloud.Trust(p.Apply, strings.Replace(p.Trust[1].Document, "workspace:*", "workspace:only", 1))
	refused(p, "denies apply tokens")
	narrow := w.saveProfile(v1.CredentialSettings{Name: "narrow", Cloud: "aws", Stack: w.stack, Plan: cloudIdentity("aws", "3"), Apply: cloudIdentity("aws", "4")})
	w.cloud.Trust(narrow.Apply, p.Trust[1].Document)
	refused(narrow, "also accepts another stack's tokens")
	w.expectCode(api.Forbidden)(w.VerifyCredentialProfile(t.Context(), w.other, v1.VerifyCredentialProfile{Organisation: w.name, Profile: p.Name}))

	w.must(w.verifyProfile(p))
	w.plain.Close()
	w.expectCode(api.Conflict)(w.verifyProfile(p))
	if !w.saveProfile(p.CredentialSettings).Verified {
		t.Error("an outage undid the verification")
	}
}

func TestCredentialProfileChanges(t *testing.T) {
	w, ctx := newCloudWorld(t), t.Context()
	w.must(w.verifyProfile(w.saveProfile(profileSettings("aws"))))
	own := v1.CredentialSettings{Name: "own", Cloud: "aws", Stack: w.stack, Plan: cloudIdentity("aws", "3"), Apply: cloudIdentity("aws", "4")}
	p := w.saveProfile(own)
	w.startRun(run.Request{AutoApply: new(true)})
	w.runPlanPhases()
	s := w.claimAttempt(run.PhaseApply)
	w.expectCode(api.Refused)(w.IssueCredentials(ctx, s.Attempt)) // and no fallback to the wider profile
	w.must(w.verifyProfile(p))
	if got := w.issueCredentials(s); len(got) != 1 || got[0].Identity != own.Plan {
		t.Errorf("got %+v, want the stack's profile", got)
	}
	w.startRun(run.Request{PlanOnly: true, Commit: strings.Repeat("a", 40), Repository: "acme/infra"})
	if w.issueCredentials(w.claimAttempt(run.PhasePlan))[0].Token != "" {
		t.Error("a speculative plan got a token by default")
	}

	own.Apply = cloudIdentity("aws", "5")
	if p = w.saveProfile(own); p.Verified {
		t.Error("a changed profile is still verified")
	}
	w.must(w.verifyProfile(p))
	w.expectCode(api.Stale)(w.IssueCredentials(ctx, s.Attempt))
	w.must(w.DeleteCredentialProfile(ctx, w.owner, v1.DeleteCredentialProfile{Organisation: w.name, Profile: "OWN"}))
	w.expectCode(api.Stale)(w.IssueCredentials(ctx, s.Attempt))
}
