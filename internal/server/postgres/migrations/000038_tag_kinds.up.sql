-- The Terraform Cloud API manages a workspace's flat tags and its tag bindings separately.
-- Existing tags are both.
ALTER TABLE tagged
	ADD COLUMN flat boolean NOT NULL DEFAULT true,
	ADD COLUMN bound boolean NOT NULL DEFAULT true;
