-- A migrated sensitive variable awaits its value (docs/secrets.md).
ALTER TABLE variables ADD COLUMN missing boolean NOT NULL DEFAULT false;
