package workload

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/worker/attempt"
)

const (
	role     = "arn:aws:iam::123456789012:role/"
	client   = "aaaaaaaa-0000-0000-0000-000000000001"
	provider = "projects/1/locations/global/workloadIdentityPools/pool/providers/p"
	account  = "a@shop.iam.gserviceaccount.com"
)

func TestVariables(t *testing.T) {
	const aws, gcp = "AWS_PROVIDER_AUTH=true ", "GCP_PROVIDER_AUTH=true GCP_WORKLOAD_PROVIDER_NAME=" + provider
	for _, c := range [][2]string{
		{aws + "AWS_RUN_ROLE_ARN=@run AWS_APPLY_ROLE_ARN=@path/apply", "[aws. aws.workload.identity map[apply:@path/apply plan:@run]]"},
		{"AWS_PROVIDER_AUTH_EU_1=true AWS_PLAN_ROLE_ARN_EU_1=@eu DEFAULT_AWS_RUN_ROLE_ARN=@all DEFAULT_AWS_WORKLOAD_IDENTITY_AUDIENCE=x", "[aws.EU_1 x map[apply:@all plan:@eu]]"},
		{"AWS_PROVIDER_AUTH=false AWS_RUN_ROLE_ARN=@run OTHER=1", "[] <nil>"},
		{"AZURE_PROVIDER_AUTH=true AZURE_RUN_CLIENT_ID=" + client, "azure. api://AzureADTokenExchange map[apply:" + client},
		{"GCP_PROVIDER_AUTH=true GCP_PROJECT_NUMBER=1 GCP_WORKLOAD_POOL_ID=pool GCP_WORKLOAD_PROVIDER_ID=p GCP_RUN_SERVICE_ACCOUNT_EMAIL=" + account, provider + " map[apply:" + account},
		{gcp + " GCP_PROJECT_NUMBER=2 GCP_PRINCIPAL_TYPE=workload_pool", provider + " map[apply: plan:]"},
		{"WORKLOAD_IDENTITY_AUDIENCE=a WORKLOAD_IDENTITY_AUDIENCE_B=b", "[. a map[apply: plan:] .B b map[apply: plan:]]"},

		{aws + "AWS_PLAN_ROLE_ARN=@plan", "invalid TFC_AWS_APPLY_ROLE_ARN or TFC_AWS_RUN_ROLE_ARN"},
		{aws + "AWS_RUN_ROLE_ARN=arn:aws-cn:iam::123456789012:role/r", "only the aws partition"},
		{aws + "AWS_RUN_ROLE_ARN=@a\nregion=x", "must be a role ARN"},
		{aws + "AWS_RUN_ROLE_ARN=@a AWS_RUN_ROLE_ARN_B=@b", "requires TFC_AWS_PROVIDER_AUTH_B"},
		{"AWS_PROVIDER_AUTH=yes", "must be true or false"},
		{"AWS_PROVIDER_AUTH_TYPE=true", "reserved"},
		{"AWS_ROLE_ARN=@a", "not supported"},
		{"DEFAULT_AWS_PROVIDER_AUTH=true", "not supported"},
		{"HCP_PROVIDER_AUTH=true", "not supported"},
		{"WORKLOAD_IDENTITY_AUDIENCE=", "1 to 256"},
		{"GCP_PROVIDER_AUTH=true", "invalid TFC_GCP_WORKLOAD_PROVIDER_NAME"},
		{gcp + " GCP_PRINCIPAL_TYPE=user", "invalid TFC_GCP_PRINCIPAL_TYPE"},
	} {
		// Neither an input variable nor a run's own can configure anything.
		inputs := attempt.Inputs{Variables: []attempt.Variable{{Key: "TFC_AWS_A"}, {Key: "TFC_AWS_B", Env: true, OfRun: true}}}
		for entry := range strings.SplitSeq(strings.ReplaceAll(c[0], "=@", "="+role), " ") {
			name, value, _ := strings.Cut(entry, "=")
			inputs.Variables = append(inputs.Variables, attempt.Variable{Key: "TFC_" + name, Value: value, Env: true})
		}
		sources, err := Sources("", nil, VariablesOf(inputs))
		var summaries []string
		for _, s := range sources {
			summaries = append(summaries, fmt.Sprintf("%s.%s %s %v", s.Cloud, s.Alias, s.audienceClaim(), s.Identities))
		}
		if got := strings.ReplaceAll(fmt.Sprint(summaries, err), role, "@"); !strings.Contains(got, c[1]) {
			t.Errorf("%s:\ngot  %s\nwant %s", c[0], got, c[1])
		}
	}
}

func TestVariablesCannotReplaceProfile(t *testing.T) {
	var p Profile
	p.Cloud = AWS
	p.Verified = p.Fingerprint("")
	_, err := Sources("", []Profile{p}, Variables{"TFC_AWS_PROVIDER_AUTH": "true", "TFC_AWS_RUN_ROLE_ARN": role + "r"})
	if !strings.Contains(fmt.Sprint(err), "both credential profile") {
		t.Errorf("got %v", err)
	}
}
