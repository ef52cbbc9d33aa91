package workload

import (
	"encoding/json"
	"fmt"
	"net/url"
	"path"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
)

type object = map[string]any

func encodeJSON(o object) string {
	text, _ := json.MarshalIndent(o, "", "  ") // the object holds only strings, so it always encodes
	return string(text)
}

// Describe returns the profile with the trust policies that it needs.
func (p Profile) Describe(issuer string) v1.CredentialProfile {
	s := p.Source()
	d := v1.CredentialProfile{ID: p.ID, CredentialSettings: p.CredentialSettings, Scope: "all stacks", Verified: p.Verified == p.Fingerprint(issuer)}
	if p.Stack != "" {
		d.Scope = "stack " + p.Names.Stack
	} else if p.Project != "" {
		d.Scope = "project " + p.Names.Project
	}
	switch p.Cloud {
	case AWS:
		d.Setup = portWarning(issuer) + fmt.Sprintf("aws iam create-open-id-connect-provider --url '%s' --client-id-list %s", issuer, s.audienceClaim())
	// Map google.subject to the claim assize_run, because Google limits it to 127 bytes, which the sub claim can
	// exceed.
	case GCP:
		d.Setup = fmt.Sprintf("gcloud iam workload-identity-pools providers create-oidc %s \\\n"+
			"  --issuer-uri '%s' \\\n"+
			"  --attribute-mapping google.subject=assertion.assize_run,attribute.profile=assertion.assize_profile", p.Provider, issuer)
	}
	for _, phase := range []Phase{Plan, Apply, Speculative} {
		if s.Identities[phase] != "" {
			d.Trust = append(d.Trust, p.trustPolicy(issuer, phase))
		}
	}
	return d
}

// portWarning returns a shell comment if AWS would not accept the issuer.
func portWarning(issuer string) string {
	if u, err := url.Parse(issuer); err != nil || u.Port() == "" {
		return ""
	}
	return "# Warning: AWS does not support an issuer URL with a port. Serve Assize on port 443 and leave the port out of\n" +
		"# --public-url, or set --workload-issuer to a proxy on that port. Then show this profile again.\n"
}

// azureCommand is the shell script that adds a federated credential in Azure. It first looks up the client ID, because
// managed identities and applications need different commands.
const azureCommand = `identity=$(az identity list --query "[?clientId=='%[1]s'].name" --output tsv)
if [ -n "$identity" ]; then
  az identity federated-credential create --identity-name "$identity" \
    --resource-group "$(az identity list --query "[?clientId=='%[1]s'].resourceGroup" --output tsv)" \
    --name '%[2]s' --issuer '%[3]s' --subject '%[4]s' --audiences '%[5]s'
else
  az ad app federated-credential create --id %[1]s --parameters '%[6]s'
fi`

func (p Profile) trustPolicy(issuer string, phase Phase) v1.TrustPolicy {
	s, subject := p.Source(), p.Names.subjectClaim(phase)
	t := v1.TrustPolicy{Phase: string(phase), Identity: s.Identities[phase]}
	switch p.Cloud {
	case AWS:
		_, site, _ := strings.Cut(issuer, "://")
		t.Document = encodeJSON(object{"Version": "2012-10-17", "Statement": []object{{
			"Effect": "Allow", "Action": "sts:AssumeRoleWithWebIdentity",
			"Principal": object{"Federated": "arn:aws:iam::" + awsAccount(t.Identity) + ":oidc-provider/" + site},
			"Condition": object{"StringEquals": object{site + ":aud": s.audienceClaim()}, "StringLike": object{site + ":sub": subject}},
		}}})
		t.Command = fmt.Sprintf("# This replaces the current trust policy of the role.\naws iam update-assume-role-policy --role-name %s --policy-document '%s'", path.Base(t.Identity), t.Document)
	case Azure:
		name := "assize-" + p.Name + "-" + t.Phase
		t.Document = encodeJSON(object{"name": name, "issuer": issuer, "subject": subject, "audiences": []string{s.audienceClaim()}})
		t.Command = fmt.Sprintf(azureCommand, strings.ToLower(t.Identity), name, issuer, subject, s.audienceClaim(), t.Document)
	case GCP:
		t.Document = "principalSet://iam.googleapis.com/" + path.Dir(path.Dir(p.Provider)) + "/attribute.profile/" + p.phaseClaim(phase)
		t.Command = fmt.Sprintf("gcloud iam service-accounts add-iam-policy-binding %s \\\n  --role roles/iam.workloadIdentityUser --member %s", t.Identity, t.Document)
	}
	return t
}
