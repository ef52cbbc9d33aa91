-- The run whose plan a named check is about; empty until the stack has a plan.
ALTER TABLE named_checks ADD COLUMN run text NOT NULL DEFAULT '';
