-- The stack's link has since been pointed at other files, so runs do not reuse these.
ALTER TABLE configurations ADD COLUMN earlier_source boolean NOT NULL DEFAULT false;
