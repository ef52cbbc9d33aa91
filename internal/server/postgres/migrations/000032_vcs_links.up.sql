-- Stacks, policy sets and modules that follow a repository (docs/vcs.md). The vcs-repo
-- settings of earlier releases get no row, so they stay without effect.
CREATE TABLE vcs_links (
	target       text PRIMARY KEY,
	organisation text NOT NULL REFERENCES organisations ON DELETE CASCADE,
	stack        text UNIQUE REFERENCES stacks ON DELETE CASCADE,
	deposit      text UNIQUE REFERENCES deposits ON DELETE CASCADE,
	policy_set   text UNIQUE REFERENCES policy_sets ON DELETE CASCADE,
	spec         jsonb NOT NULL, -- a vcs.Link
	projects     text[],         -- whose repositories its author could read; NULL is all
	repository   text REFERENCES repositories ON DELETE SET NULL, -- once connected; it survives a rename
	progress     jsonb NOT NULL DEFAULT '{}',
	revision     bigint NOT NULL DEFAULT 0, -- counts changes of progress
	CONSTRAINT vcs_links_of_one CHECK (num_nonnulls(stack, deposit, policy_set) = 1 AND target = coalesce(stack, deposit, policy_set))
);
CREATE INDEX vcs_links_by_organisation ON vcs_links (organisation);
CREATE INDEX vcs_links_by_repository ON vcs_links (repository);
