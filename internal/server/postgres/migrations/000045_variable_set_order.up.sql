-- New sets rank as in HCP Terraform. Existing ones keep their order, so that no stack gets another value.
ALTER TABLE variable_sets ADD COLUMN legacy_order boolean NOT NULL DEFAULT true;
ALTER TABLE variable_sets ALTER COLUMN legacy_order SET DEFAULT false;
