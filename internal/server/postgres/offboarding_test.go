package postgres

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Every credential that the server issues is stored as a digest. A new table of them must be
// revoked by sqlRevokeUserTokens, or explained here.
func TestOffboardingCoversEveryCredential(t *testing.T) {
	exempt := strings.Fields(
		// These act for their creator, whose permissions are checked on each use.
		"configurations state_uploads " +
			// These belong to one attempt of a run, and end with it.
			"run_attempts " +
			// These are digests of content.
			"artifact_deletions artifact_references artifact_releases audit_entries audit_heads deposits policy_versions provider_schemas run_providers tool_pins")
	schema, err := os.ReadFile("schema.sql")
	if err != nil {
		t.Fatal(err)
	}

	revoked, hasDigest := 0, regexp.MustCompile(`(?m)^  \w*(digest|hash|secret|token) (text|bytea)`)
	for table := range strings.SplitSeq(string(schema), "\nTABLE ") {
		name, columns, _ := strings.Cut(table, "\n")
		switch {
		case !hasDigest.MatchString(columns) || slices.Contains(exempt, name):
		case !strings.Contains(sqlRevokeUserTokens, "DELETE FROM "+name+" "):
			t.Errorf("disabling a user leaves their %s", name)
		case strings.Contains(columns, "  created_by ") && !strings.Contains(sqlTokensByCreator, "FROM "+name+" "):
			t.Errorf("the %s that a user has created are not listed", name)
		default:
			revoked++
		}
	}
	if revoked < 4 {
		t.Errorf("found only %d tables of credentials", revoked)
	}
}
