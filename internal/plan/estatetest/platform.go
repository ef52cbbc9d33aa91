package estatetest

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

// The directories of the platform, which is the root of a repository of its own, and of its stacks.
const (
	Platform = "platform"
	Cluster  = Platform + "/cluster"
	Roles    = Platform + "/roles"
	Releases = Platform + "/releases"
)

// The dummy credentials that the platform is given.
const (
	AdminToken = "Hn5wQe8rTz2xLc7vBk4m"
	JoinToken  = "k7f3qa.x4mv2c8nb6e9wd1p"

	appKey       = "0a1b2c3d4e5f60718293a4b5"
	bindPassword = "B1nd7Rw5Kq3Zt9"
	salt         = "Vd8sLq2Xn6Jf4Ty0"
	errorsKey    = "7c6d5e4f3a2b1908"
	queueToken   = "Ug6hPz1Ck9Ne3Sa7Wb"
)

// PlatformVariables returns the environment variables with the platform's credentials.
func PlatformVariables() []string {
	const values = "metrics:\n  appKey: " + appKey + "\n" +
		"directory:\n  host: ldap.shop.test\n  bindPW: " + bindPassword + "\n" +
		"sessions:\n  salt: " + salt + "\n" +
		"errors:\n  dsn: https://" + errorsKey + "@errors.shop.test/7\n"
	return []string{
		"TF_VAR_admin_token=" + AdminToken,
		"TF_VAR_join_token=" + JoinToken,
		"TF_VAR_private_values=" + values,
		"TF_VAR_worker_env=QUEUE_HOST=queue.shop.test\nQUEUE_TOKEN=" + queueToken + "\n",
	}
}

// IsPlatform reports whether the plan is of one of the platform's stacks.
func (r Recording) IsPlatform() bool { return strings.HasPrefix(r.Stack, Platform+"/") }

func listPlatformRecordings() []Recording {
	rotate := []Edit{Replace(Roles+"/main.tf", `"first"`, `"second"`)}
	retire := []Edit{Remove(Roles + "/billing.tf"), Remove(Releases + "/billing.tf")}
	return []Recording{
		{Name: "cluster-create", Stack: Cluster},
		{Name: "cluster-script", Stack: Cluster, Edits: []Edit{Replace(Platform+"/modules/node-group/start.sh", "262144", "524288")}},

		{Name: "roles-create", Stack: Roles},
		{Name: "roles-retire", Stack: Roles, Edits: retire},
		{Name: "roles-rotate", Stack: Roles, Edits: rotate},
		{Name: "roles-rotated", Stack: Roles, Edits: rotate},

		{Name: "releases-create", Stack: Releases},
		{Name: "releases-untouched", Stack: Releases},
		{Name: "releases-image", Stack: Releases, Edits: []Edit{Replace(Releases+"/main.tf", "1.4.0", "1.5.0")}},
		{Name: "releases-manifest", Stack: Releases, Edits: []Edit{Replace(Releases+"/worker.tf", `"info"`, `"debug"`)}},
		{Name: "releases-retire", Stack: Releases, Edits: retire},
		{Name: "releases-autoscaled", Stack: Releases},
		{Name: "releases-hand-edit", Stack: Releases},
		{Name: "releases-rotate", Stack: Releases, Edits: rotate},
	}
}

// PlatformCredentials returns the credentials that the platform is given, and those that it has generated in its
// recorded plans.
func PlatformCredentials(t testing.TB) []string {
	t.Helper()
	return ListCredentials(t, Plan(t, "cluster-script"), Plan(t, "roles-rotate"), Plan(t, "roles-rotated"))
}

// ListCredentials returns the credentials that the platform is given, and the generated ones in plans or states.
// It adds the forms that a credential has inside base64.
func ListCredentials(t testing.TB, documents ...[]byte) []string {
	t.Helper()
	credentials := []string{AdminToken, JoinToken, appKey, bindPassword, salt, errorsKey, queueToken}
	for _, text := range documents {
		var document any
		if err := json.Unmarshal(text, &document); err != nil {
			t.Fatal(err)
		}
		credentials = append(credentials, findGenerated(document)...)
	}

	for _, credential := range slices.Clone(credentials) {
		for offset := range 3 {
			rest := credential[offset:]
			credentials = append(credentials, base64.StdEncoding.EncodeToString([]byte(rest[:len(rest)/3*3])))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(credentials)))
}

// findGenerated returns the values of random_password and tls_private_key in a JSON value.
func findGenerated(value any) (found []string) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			found = append(found, findGenerated(element)...)
		}
	case map[string]any:
		for name, field := range value {
			text, isText := field.(string)
			switch {
			case !isText:
				found = append(found, findGenerated(field)...)
			case name == "result", name == "bcrypt_hash":
				found = append(found, text)
			case name == "private_key_pem": // without the lines that every key has
				found = append(found, strings.Split(text, "\n")[1])
			}
		}
	}
	return found
}
