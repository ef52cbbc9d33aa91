package statemove

import (
	"strings"
	"testing"
)

// Each stack is KEY or KEY=ENVIRONMENT.
func TestMayShareEnvironment(t *testing.T) {
	siteOf := func(text string) site {
		key, environment, configured := strings.Cut(text, "=")
		if !configured {
			environment = unnamedEnvironment
		}
		return newSite(key, environment)
	}
	for want, pairs := range map[bool][]string{
		true: {
			"app data", "live/prod/app live/prod/data", "prod/app production/data", "app/prod data/prod", "app-prod data_prod",
			"services/orders/infra services/billing/infra", "network prod/network", "prod/app prod/test-runner", "device/app product/app",
			"envs/shared envs/prod", "envs/blue/app envs/blue/data", "app:prod=prod data:prod=prod", "shared prod/app=live",
			"sandbox/app=live prod/app=live", "prod/app=prod-eu prod/data",
		},
		false: {
			"live/dev/data live/prod/data", "live/dev/app live/prod/data", "data/Staging data/PRD", "data-dev data-prod", "dev1/app dev2/app",
			"pre-prod/app prod/app", "nonprod/dev/app nonprod/qa/app", "envs/blue envs/green", "environments/blue/app environments/prod/app",
			"app:dev=dev app:prod=prod", "app:eu=live app:us=live", "app data:prod=prod", "dev/app:eu=eu prod/app:eu=eu",
			"a=blue b=green", "a=production dev/b", "prod/a=live dev/b",
		},
	} {
		for _, pair := range pairs {
			a, b, _ := strings.Cut(pair, " ")
			if siteOf(a).mayShareEnvironment(siteOf(b)) != want || siteOf(b).mayShareEnvironment(siteOf(a)) != want {
				t.Errorf("%s: want %t", pair, want)
			}
		}
	}
}

func TestWrongSourceIsSoughtInOneEnvironment(t *testing.T) {
	entries := []Entry{{Source: "dev/ap", Destination: "dev/data", From: "t.a", To: "t.a"}}
	for key, want := range map[string]int{"dev/app": 1, "prod/app": 0} {
		if _, related := Select(key, entries); len(related) != want {
			t.Errorf("%s: got %+v", key, related)
		}
	}
}
