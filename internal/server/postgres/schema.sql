-- The schema after all migrations. Written by: go test -tags integration ./internal/server/postgres -run TestSchema -update

TABLE agent_pool_projects
  organisation text NOT NULL
  pool text NOT NULL
  project text NOT NULL
  CONSTRAINT agent_pool_projects_pkey PRIMARY KEY (pool, project)
  CONSTRAINT agent_pool_projects_pool FOREIGN KEY (organisation, pool) REFERENCES agent_pools(organisation, id) ON DELETE CASCADE
  CONSTRAINT agent_pool_projects_project FOREIGN KEY (organisation, project) REFERENCES projects(organisation, id) ON DELETE CASCADE
  CREATE INDEX agent_pool_projects_by_project ON public.agent_pool_projects USING btree (project)
TABLE agent_pool_stacks
  organisation text NOT NULL
  pool text NOT NULL
  stack text NOT NULL
  excluded boolean NOT NULL
  CONSTRAINT agent_pool_stacks_pkey PRIMARY KEY (pool, stack, excluded)
  CONSTRAINT agent_pool_stacks_pool FOREIGN KEY (organisation, pool) REFERENCES agent_pools(organisation, id) ON DELETE CASCADE
  CONSTRAINT agent_pool_stacks_stack FOREIGN KEY (organisation, stack) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CREATE INDEX agent_pool_stacks_by_stack ON public.agent_pool_stacks USING btree (stack)
TABLE agent_pools
  id text NOT NULL
  organisation text NOT NULL
  name text NOT NULL
  for_all boolean NOT NULL
  created_at timestamp with time zone NOT NULL
  CONSTRAINT agent_pools_id_check CHECK ((id ~ '^pool_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT agent_pools_in_organisation UNIQUE (organisation, id)
  CONSTRAINT agent_pools_name_check CHECK ((name ~ '^[^[:cntrl:]]{1,90}$'::text))
  CONSTRAINT agent_pools_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT agent_pools_pkey PRIMARY KEY (id)
  CREATE UNIQUE INDEX agent_pools_name ON public.agent_pools USING btree (organisation, lower(name))
TABLE agent_tokens
  id text NOT NULL
  organisation text NOT NULL
  pool text NOT NULL
  description text NOT NULL
  digest text NOT NULL
  created_by text NOT NULL
  created_at timestamp with time zone NOT NULL
  first_creator text
  expires_at timestamp with time zone
  CONSTRAINT agent_tokens_description_check CHECK ((length(description) <= 255))
  CONSTRAINT agent_tokens_digest_check CHECK ((digest ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT agent_tokens_digest_key UNIQUE (digest)
  CONSTRAINT agent_tokens_id_check CHECK ((id ~ '^agt_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT agent_tokens_pkey PRIMARY KEY (id)
  CONSTRAINT agent_tokens_pool FOREIGN KEY (organisation, pool) REFERENCES agent_pools(organisation, id) ON DELETE CASCADE
  CREATE INDEX agent_tokens_by_pool ON public.agent_tokens USING btree (pool)
TABLE agents
  id text NOT NULL
  pool text NOT NULL
  process text NOT NULL
  name text NOT NULL
  version text NOT NULL
  host text NOT NULL
  placement text NOT NULL
  capacity integer NOT NULL
  status text NOT NULL
  seen_at timestamp with time zone NOT NULL
  CONSTRAINT agents_pkey PRIMARY KEY (id)
  CONSTRAINT agents_pool_fkey FOREIGN KEY (pool) REFERENCES agent_pools(id) ON DELETE CASCADE
  CONSTRAINT agents_process UNIQUE (pool, process)
  CONSTRAINT agents_status_check CHECK ((status = ANY (ARRAY['active'::text, 'draining'::text, 'exited'::text])))
TABLE approval_rules
  stack text NOT NULL
  rule jsonb NOT NULL
  CONSTRAINT approval_rules_pkey PRIMARY KEY (stack)
  CONSTRAINT approval_rules_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
TABLE artifact_deletions
  kind text NOT NULL
  owner text NOT NULL
  digest text NOT NULL
  holder text
  marked_at timestamp with time zone NOT NULL
  CONSTRAINT artifact_deletions_pkey PRIMARY KEY (kind, owner, digest)
TABLE artifact_references
  holder text NOT NULL
  kind text NOT NULL
  owner text NOT NULL
  scope text
  digest text NOT NULL
  stack text GENERATED 
CASE
    WHEN starts_with(COALESCE(scope, owner), 'stk_'::text) THEN COALESCE(scope, owner)
    ELSE NULL::text
END
  organisation text GENERATED 
CASE
    WHEN starts_with(COALESCE(scope, owner), 'org_'::text) THEN COALESCE(scope, owner)
    ELSE NULL::text
END
  CONSTRAINT artifact_references_check CHECK ((COALESCE(scope, owner) ~ '^(stk|org)_'::text))
  CONSTRAINT artifact_references_digest_check CHECK ((digest ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT artifact_references_holder_check CHECK ((holder <> ''::text))
  CONSTRAINT artifact_references_kind_check CHECK ((kind ~ '^[a-z][a-z0-9_]{0,31}$'::text))
  CONSTRAINT artifact_references_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT artifact_references_pkey PRIMARY KEY (holder, kind, owner, digest)
  CONSTRAINT artifact_references_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
  CREATE INDEX artifact_references_artifact ON public.artifact_references USING btree (owner, kind, digest)
  CREATE INDEX artifact_references_organisation ON public.artifact_references USING btree (organisation) WHERE (organisation IS NOT NULL)
  CREATE INDEX artifact_references_stack ON public.artifact_references USING btree (stack) WHERE (stack IS NOT NULL)
  CREATE TRIGGER artifact_release AFTER DELETE ON public.artifact_references FOR EACH ROW EXECUTE FUNCTION artifact_release()
TABLE artifact_releases
  id bigint NOT NULL
  kind text NOT NULL
  owner text NOT NULL
  digest text NOT NULL
  CONSTRAINT artifact_releases_pkey PRIMARY KEY (id)
TABLE audit_entries
  chain text NOT NULL
  sequence bigint NOT NULL
  at timestamp with time zone NOT NULL
  principal_kind text NOT NULL
  principal_id text NOT NULL
  principal_name text NOT NULL
  principal_organisation text NOT NULL
  scope_organisation text NOT NULL
  scope_project text NOT NULL
  scope_stack text NOT NULL
  action text NOT NULL
  object text NOT NULL
  outcome text NOT NULL
  detail jsonb NOT NULL
  previous text NOT NULL
  digest text NOT NULL
  follows bigint GENERATED NULLIF((sequence - 1), 0)
  CONSTRAINT audit_entries_action_check CHECK ((action <> ''::text))
  CONSTRAINT audit_entries_chain FOREIGN KEY (chain, follows, previous) REFERENCES audit_entries(chain, sequence, digest)
  CONSTRAINT audit_entries_detail_check CHECK ((jsonb_typeof(detail) = 'object'::text))
  CONSTRAINT audit_entries_digest UNIQUE (chain, sequence, digest)
  CONSTRAINT audit_entries_digest_check CHECK (((length(digest) = 71) AND (digest ~ '^sha256:[0-9a-f]+$'::text))) NOT VALID
  CONSTRAINT audit_entries_first CHECK (((sequence = 1) = (previous = ''::text)))
  CONSTRAINT audit_entries_outcome_check CHECK ((outcome <> ''::text))
  CONSTRAINT audit_entries_pkey PRIMARY KEY (chain, sequence)
  CONSTRAINT audit_entries_sequence_check CHECK ((sequence >= 1))
  CREATE TRIGGER audit_append_only BEFORE DELETE OR UPDATE ON public.audit_entries FOR EACH ROW EXECUTE FUNCTION audit_append_only()
  CREATE TRIGGER audit_no_truncate BEFORE TRUNCATE ON public.audit_entries FOR EACH STATEMENT EXECUTE FUNCTION audit_append_only()
TABLE audit_heads
  chain text NOT NULL
  sequence bigint
  digest text
  previous text
  CONSTRAINT audit_heads_both CHECK (((sequence IS NULL) = (digest IS NULL)))
  CONSTRAINT audit_heads_entry FOREIGN KEY (chain, sequence, digest) REFERENCES audit_entries(chain, sequence, digest)
  CONSTRAINT audit_heads_pkey PRIMARY KEY (chain)
TABLE browser_sessions
  digest text NOT NULL
  user_id text NOT NULL
  token_id text
  link boolean NOT NULL
  created_at timestamp with time zone NOT NULL
  active_at timestamp with time zone NOT NULL
  expires_at timestamp with time zone NOT NULL
  CONSTRAINT browser_sessions_digest_check CHECK ((digest ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT browser_sessions_pkey PRIMARY KEY (digest)
  CONSTRAINT browser_sessions_token_id_fkey FOREIGN KEY (token_id) REFERENCES tokens(id) ON DELETE CASCADE
  CONSTRAINT browser_sessions_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
  CREATE INDEX browser_sessions_expires ON public.browser_sessions USING btree (expires_at)
  CREATE INDEX browser_sessions_token ON public.browser_sessions USING btree (token_id)
  CREATE INDEX browser_sessions_user ON public.browser_sessions USING btree (user_id)
TABLE commit_graphs
  repository text NOT NULL
  commit text NOT NULL
  graph json NOT NULL
  created_at timestamp with time zone NOT NULL DEFAULT now()
  CONSTRAINT commit_graphs_pkey PRIMARY KEY (repository, commit)
  CONSTRAINT commit_graphs_repository_fkey FOREIGN KEY (repository) REFERENCES repositories(id) ON DELETE CASCADE
TABLE configurations
  id text NOT NULL
  organisation text NOT NULL
  stack text NOT NULL
  speculative boolean NOT NULL
  provisional boolean NOT NULL
  auto_queue_runs boolean NOT NULL
  source text NOT NULL
  creator_kind text NOT NULL
  creator_id text NOT NULL
  creator_name text NOT NULL
  creator_organisation text NOT NULL
  upload_digest text NOT NULL
  status text NOT NULL
  digest text
  size bigint
  created_at timestamp with time zone NOT NULL
  uploaded_at timestamp with time zone
  archived_at timestamp with time zone
  promoted_at timestamp with time zone
  earlier_source boolean NOT NULL DEFAULT false
  upload_run text
  CONSTRAINT configurations_digest_check CHECK ((digest ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT configurations_id_check CHECK ((id ~ '^cfg_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT configurations_pkey PRIMARY KEY (id)
  CONSTRAINT configurations_size_check CHECK ((size > 0))
  CONSTRAINT configurations_source_check CHECK ((source = ANY (ARRAY['tfe-api'::text, 'terraform'::text])))
  CONSTRAINT configurations_stack FOREIGN KEY (organisation, stack) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CONSTRAINT configurations_status CHECK (
CASE status
    WHEN 'pending'::text THEN (num_nonnulls(digest, size, uploaded_at, archived_at) = 0)
    WHEN 'uploaded'::text THEN ((num_nonnulls(digest, size, uploaded_at) = 3) AND (archived_at IS NULL))
    ELSE ((num_nonnulls(digest, size) = 0) AND (num_nonnulls(uploaded_at, archived_at) = 2))
END)
  CONSTRAINT configurations_status_check CHECK ((status = ANY (ARRAY['pending'::text, 'uploaded'::text, 'archived'::text])))
  CONSTRAINT configurations_upload_digest_check CHECK ((upload_digest ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT configurations_upload_digest_key UNIQUE (upload_digest)
  CREATE INDEX configurations_by_digest ON public.configurations USING btree (stack, digest)
  CREATE INDEX configurations_by_stack ON public.configurations USING btree (stack, created_at DESC)
  CREATE INDEX configurations_current ON public.configurations USING btree (stack, COALESCE(promoted_at, created_at) DESC)
TABLE credential_profiles
  id text NOT NULL
  organisation text NOT NULL
  project text
  stack text
  settings jsonb NOT NULL
  verified text NOT NULL DEFAULT ''::text
  CONSTRAINT credential_profiles_id_check CHECK ((id ~ '^crp_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT credential_profiles_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT credential_profiles_pkey PRIMARY KEY (id)
  CONSTRAINT credential_profiles_project FOREIGN KEY (organisation, project) REFERENCES projects(organisation, id) ON DELETE CASCADE
  CONSTRAINT credential_profiles_stack FOREIGN KEY (organisation, stack) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CREATE INDEX credential_profiles_by_project ON public.credential_profiles USING btree (organisation, project)
  CREATE INDEX credential_profiles_by_stack ON public.credential_profiles USING btree (organisation, stack)
  CREATE UNIQUE INDEX credential_profiles_name ON public.credential_profiles USING btree (organisation, lower((settings ->> 'name'::text)))
TABLE deposit_links
  organisation text NOT NULL
  deposit text NOT NULL
  relation text NOT NULL
  other text
  project text
  stack text
  user_id text
  membership text
  leads_to text NOT NULL GENERATED COALESCE(other, project, stack, user_id, membership)
  added bigint NOT NULL
  CONSTRAINT deposit_links_membership FOREIGN KEY (organisation, membership) REFERENCES memberships(organisation, id) ON DELETE CASCADE
  CONSTRAINT deposit_links_of FOREIGN KEY (organisation, deposit) REFERENCES deposits(organisation, id) ON DELETE CASCADE
  CONSTRAINT deposit_links_other FOREIGN KEY (organisation, other) REFERENCES deposits(organisation, id) ON DELETE CASCADE
  CONSTRAINT deposit_links_pkey PRIMARY KEY (deposit, relation, leads_to)
  CONSTRAINT deposit_links_project FOREIGN KEY (organisation, project) REFERENCES projects(organisation, id) ON DELETE CASCADE
  CONSTRAINT deposit_links_relation_check CHECK ((relation ~ '^[a-z_]{1,32}$'::text))
  CONSTRAINT deposit_links_stack FOREIGN KEY (organisation, stack) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CONSTRAINT deposit_links_to_one CHECK ((num_nonnulls(other, project, stack, user_id, membership) = 1))
  CONSTRAINT deposit_links_user FOREIGN KEY (organisation, user_id) REFERENCES memberships(organisation, user_id) ON DELETE CASCADE
  CREATE INDEX deposit_links_membership ON public.deposit_links USING btree (organisation, membership) WHERE (membership IS NOT NULL)
  CREATE INDEX deposit_links_other ON public.deposit_links USING btree (organisation, other) WHERE (other IS NOT NULL)
  CREATE INDEX deposit_links_project ON public.deposit_links USING btree (organisation, project) WHERE (project IS NOT NULL)
  CREATE INDEX deposit_links_stack ON public.deposit_links USING btree (organisation, stack) WHERE (stack IS NOT NULL)
  CREATE INDEX deposit_links_to ON public.deposit_links USING btree (leads_to)
  CREATE INDEX deposit_links_user ON public.deposit_links USING btree (organisation, user_id) WHERE (user_id IS NOT NULL)
TABLE deposit_secrets
  id text NOT NULL
  deposit text NOT NULL
  value bytea NOT NULL
  CONSTRAINT deposit_secrets_check CHECK ((id ~~ (deposit || '.%'::text)))
  CONSTRAINT deposit_secrets_deposit_fkey FOREIGN KEY (deposit) REFERENCES deposits(id) ON DELETE CASCADE
  CONSTRAINT deposit_secrets_pkey PRIMARY KEY (id)
  CONSTRAINT deposit_secrets_value_check CHECK ((SUBSTRING(value FROM 1 FOR 7) = '\x5345414c454400'::bytea))
  CREATE INDEX deposit_secrets_of ON public.deposit_secrets USING btree (deposit)
TABLE deposits
  id text NOT NULL
  kind text NOT NULL GENERATED split_part(id, '_'::text, 1)
  organisation text NOT NULL
  parent text
  project text
  stack text
  team text
  place text NOT NULL GENERATED COALESCE(parent, project, stack, team, organisation)
  name text
  settings jsonb NOT NULL
  digest text
  size bigint
  created_at timestamp with time zone NOT NULL
  updated_at timestamp with time zone NOT NULL
  CONSTRAINT deposits_artifact CHECK (((digest IS NULL) = (size IS NULL)))
  CONSTRAINT deposits_digest_check CHECK ((digest ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT deposits_id_check CHECK ((id ~ '^(pol|pset|par|psv|oac|ntf|mod|mver)_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT deposits_in_one CHECK ((num_nonnulls(parent, project, stack, team) <= 1))
  CONSTRAINT deposits_in_organisation UNIQUE (organisation, id)
  CONSTRAINT deposits_name_check CHECK ((name ~ '^[^[:cntrl:]]{1,255}$'::text))
  CONSTRAINT deposits_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT deposits_parent FOREIGN KEY (organisation, parent) REFERENCES deposits(organisation, id) ON DELETE CASCADE
  CONSTRAINT deposits_pkey PRIMARY KEY (id)
  CONSTRAINT deposits_project FOREIGN KEY (organisation, project) REFERENCES projects(organisation, id) ON DELETE CASCADE
  CONSTRAINT deposits_settings_check CHECK ((jsonb_typeof(settings) = 'object'::text))
  CONSTRAINT deposits_size_check CHECK ((size >= 0))
  CONSTRAINT deposits_stack FOREIGN KEY (organisation, stack) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CONSTRAINT deposits_team FOREIGN KEY (organisation, team) REFERENCES teams(organisation, id) ON DELETE CASCADE
  CREATE INDEX deposits_by_place ON public.deposits USING btree (place, kind, created_at)
  CREATE UNIQUE INDEX deposits_name ON public.deposits USING btree (place, kind, lower(name))
TABLE disconnected_repositories
  organisation text NOT NULL
  origin text NOT NULL
  id text NOT NULL
  project text NOT NULL
  withholds_secrets boolean NOT NULL
  CONSTRAINT disconnected_repositories_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT disconnected_repositories_pkey PRIMARY KEY (organisation, origin)
TABLE dispatches
  id text NOT NULL
  repository text NOT NULL
  commit text NOT NULL
  mode text NOT NULL
  wave integer NOT NULL
  environment text NOT NULL
  ref text NOT NULL DEFAULT ''::text
  sent boolean NOT NULL DEFAULT false
  workflow_run bigint
  created_at timestamp with time zone NOT NULL DEFAULT now()
  due_at timestamp with time zone NOT NULL DEFAULT now()
  CONSTRAINT dispatches_mode_check CHECK ((mode = ANY (ARRAY['plan'::text, 'apply'::text, 'drift'::text])))
  CONSTRAINT dispatches_pkey PRIMARY KEY (id)
  CONSTRAINT dispatches_workflow_run UNIQUE (repository, workflow_run)
  CREATE INDEX dispatches_by_age ON public.dispatches USING btree (created_at)
TABLE drift_ignores
  stack text NOT NULL
  cause text NOT NULL
  type text NOT NULL
  attribute text NOT NULL
  action text NOT NULL
  addresses text[] NOT NULL
  reason text NOT NULL
  created_by text NOT NULL
  created_at timestamp with time zone NOT NULL
  expires_at timestamp with time zone NOT NULL
  CONSTRAINT drift_ignores_pkey PRIMARY KEY (stack, cause, type, attribute, action)
  CONSTRAINT drift_ignores_reason_check CHECK ((reason <> ''::text))
  CONSTRAINT drift_ignores_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
TABLE execution_mode_changes
  stack text NOT NULL
  mode text NOT NULL
  agent_pool text
  logged boolean NOT NULL DEFAULT false
  CONSTRAINT execution_mode_changes_pkey PRIMARY KEY (stack)
  CONSTRAINT execution_mode_changes_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
TABLE explorer_changes
  event text NOT NULL
  position integer NOT NULL
  address text NOT NULL
  moved_from text NOT NULL
  action text NOT NULL
  result text NOT NULL
  address_search text NOT NULL
  id text NOT NULL
  search text NOT NULL
  imported boolean NOT NULL DEFAULT false
  forgotten boolean NOT NULL DEFAULT false
  CONSTRAINT explorer_changes_event_fkey FOREIGN KEY (event) REFERENCES explorer_events(id) ON DELETE CASCADE
  CONSTRAINT explorer_changes_pkey PRIMARY KEY (event, "position")
TABLE explorer_deleted_stacks
  stack text NOT NULL
  organisation text NOT NULL
  project text NOT NULL
  name text NOT NULL
  key text NOT NULL
  tags jsonb NOT NULL DEFAULT '{}'::jsonb
  CONSTRAINT explorer_deleted_stacks_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT explorer_deleted_stacks_pkey PRIMARY KEY (stack)
  CREATE INDEX explorer_deleted_stacks_by_project ON public.explorer_deleted_stacks USING btree (organisation, project)
  CREATE TRIGGER explorer_delete_events AFTER DELETE ON public.explorer_deleted_stacks FOR EACH ROW EXECUTE FUNCTION explorer_delete_events()
TABLE explorer_duplicates
  organisation text NOT NULL
  object text NOT NULL
  CONSTRAINT explorer_duplicates_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT explorer_duplicates_pkey PRIMARY KEY (organisation, object)
TABLE explorer_events
  id text NOT NULL
  stack text NOT NULL
  organisation text NOT NULL
  at timestamp with time zone NOT NULL
  changes integer NOT NULL
  keys integer[] NOT NULL
  record jsonb NOT NULL
  CONSTRAINT explorer_events_pkey PRIMARY KEY (id)
  CREATE INDEX explorer_events_by_stack ON public.explorer_events USING btree (stack)
  CREATE INDEX explorer_events_by_time ON public.explorer_events USING btree (organisation, at, id) WHERE (changes > 0)
  CREATE INDEX explorer_events_search ON public.explorer_events USING gin (keys) WITH (fastupdate=off) WHERE (changes > 0)
TABLE explorer_keys
  stack text NOT NULL
  keys integer[] NOT NULL
  CONSTRAINT explorer_keys_pkey PRIMARY KEY (stack)
  CONSTRAINT explorer_keys_stack_fkey FOREIGN KEY (stack) REFERENCES explorer_stacks(stack) ON DELETE CASCADE
  CREATE INDEX explorer_keys_search ON public.explorer_keys USING gin (keys) WITH (fastupdate=off)
TABLE explorer_queue
  id bigint NOT NULL
  stack text NOT NULL
  backlog boolean NOT NULL DEFAULT false
  queued_at timestamp with time zone NOT NULL DEFAULT now()
  CONSTRAINT explorer_queue_pkey PRIMARY KEY (id)
  CONSTRAINT explorer_queue_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
  CREATE INDEX explorer_queue_by_stack ON public.explorer_queue USING btree (stack)
  CREATE INDEX explorer_queue_order ON public.explorer_queue USING btree (backlog, queued_at)
TABLE explorer_resources
  stack text NOT NULL
  position integer NOT NULL
  object text
  search text NOT NULL
  resource json NOT NULL
  CONSTRAINT explorer_resources_pkey PRIMARY KEY (stack, "position")
  CONSTRAINT explorer_resources_stack_fkey FOREIGN KEY (stack) REFERENCES explorer_stacks(stack) ON DELETE CASCADE
  CREATE INDEX explorer_resources_by_object ON public.explorer_resources USING btree (object) WHERE (object IS NOT NULL)
TABLE explorer_stacks
  stack text NOT NULL
  organisation text NOT NULL
  lease text
  leased_until timestamp with time zone NOT NULL DEFAULT '-infinity'::timestamp with time zone
  failures integer NOT NULL DEFAULT 0
  inputs text NOT NULL DEFAULT ''::text
  contents text NOT NULL DEFAULT ''::text
  observed jsonb NOT NULL DEFAULT '{}'::jsonb
  gap text NOT NULL DEFAULT ''::text
  CONSTRAINT explorer_stacks_pkey PRIMARY KEY (stack)
  CONSTRAINT explorer_stacks_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
  CREATE INDEX explorer_stacks_by_organisation ON public.explorer_stacks USING btree (organisation)
  CREATE INDEX explorer_stacks_incomplete ON public.explorer_stacks USING btree (organisation) WHERE ((gap <> ''::text) OR (failures > 0))
  CREATE TRIGGER explorer_delete_events AFTER DELETE ON public.explorer_stacks FOR EACH ROW EXECUTE FUNCTION explorer_delete_events()
TABLE explorer_versions
  stack text NOT NULL
  organisation text NOT NULL
  kind text NOT NULL
  name text NOT NULL
  version text NOT NULL
  search text NOT NULL
  observed jsonb NOT NULL
  CONSTRAINT explorer_versions_stack_fkey FOREIGN KEY (stack) REFERENCES explorer_stacks(stack) ON DELETE CASCADE
  CREATE INDEX explorer_versions_by_name ON public.explorer_versions USING btree (organisation, name, version)
  CREATE INDEX explorer_versions_by_stack ON public.explorer_versions USING btree (stack)
TABLE forge_connections
  id text NOT NULL
  organisation text NOT NULL
  name text NOT NULL
  kind text NOT NULL
  url text NOT NULL
  app_id bigint NOT NULL
  account text NOT NULL
  sign_in boolean NOT NULL
  value bytea NOT NULL
  CONSTRAINT forge_connections_id_check CHECK ((id ~ '^frg_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT forge_connections_in_organisation UNIQUE (organisation, id)
  CONSTRAINT forge_connections_kind_check CHECK ((kind ~ '^[a-z]{1,20}$'::text))
  CONSTRAINT forge_connections_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT forge_connections_pkey PRIMARY KEY (id)
  CREATE INDEX forge_connections_by_app ON public.forge_connections USING btree (app_id)
  CREATE UNIQUE INDEX forge_connections_name ON public.forge_connections USING btree (organisation, lower(name))
  CREATE UNIQUE INDEX forge_connections_sign_in ON public.forge_connections USING btree (sign_in) WHERE sign_in
TABLE former_stack_names
  organisation text NOT NULL
  name text NOT NULL
  stack text NOT NULL
  CONSTRAINT former_stack_names_pkey PRIMARY KEY (organisation, name)
  CONSTRAINT former_stack_names_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
  CREATE INDEX former_stack_names_by_stack ON public.former_stack_names USING btree (stack)
TABLE grants
  user_id text
  team_id text
  token_id text
  role text
  organisation text NOT NULL
  project text
  stack text
  id text NOT NULL
  level text
  flags jsonb
  permissions text[]
  CONSTRAINT grants_flags CHECK (((flags IS NOT NULL) = (NOT (level IS DISTINCT FROM 'custom'::text))))
  CONSTRAINT grants_flags_check CHECK ((jsonb_typeof(flags) = 'object'::text))
  CONSTRAINT grants_id_check CHECK ((id ~ '^grt_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT grants_level CHECK (((team_id IS NOT NULL) OR (num_nulls(level, flags) = 2)))
  CONSTRAINT grants_level_check CHECK ((level = ANY (ARRAY['read'::text, 'plan'::text, 'write'::text, 'maintain'::text, 'admin'::text, 'custom'::text])))
  CONSTRAINT grants_member FOREIGN KEY (organisation, user_id) REFERENCES memberships(organisation, user_id) ON DELETE CASCADE
  CONSTRAINT grants_one UNIQUE NULLS NOT DISTINCT (user_id, team_id, token_id, organisation, project, stack)
  CONSTRAINT grants_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id)
  CONSTRAINT grants_pkey PRIMARY KEY (id)
  CONSTRAINT grants_project FOREIGN KEY (organisation, project) REFERENCES projects(organisation, id) ON DELETE CASCADE
  CONSTRAINT grants_role_check CHECK ((role = ANY (ARRAY['reader'::text, 'state-reader'::text, 'planner'::text, 'applier'::text, 'maintainer'::text, 'owner'::text])))
  CONSTRAINT grants_scope CHECK (((stack IS NULL) OR (project IS NOT NULL)))
  CONSTRAINT grants_something CHECK (((role IS NOT NULL) OR (flags IS NOT NULL)))
  CONSTRAINT grants_stack FOREIGN KEY (organisation, project, stack) REFERENCES stacks(organisation, project, id) ON UPDATE CASCADE ON DELETE CASCADE
  CONSTRAINT grants_stack_check CHECK ((stack ~ '^stk_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT grants_team FOREIGN KEY (organisation, team_id) REFERENCES teams(organisation, id) ON DELETE CASCADE
  CONSTRAINT grants_to_one CHECK ((num_nonnulls(user_id, team_id, token_id) = 1))
  CONSTRAINT grants_token FOREIGN KEY (organisation, token_id) REFERENCES tokens(organisation, id) ON DELETE CASCADE
  CONSTRAINT grants_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
  CREATE INDEX grants_place ON public.grants USING btree (organisation, project)
  CREATE INDEX grants_team ON public.grants USING btree (team_id)
  CREATE INDEX grants_token ON public.grants USING btree (token_id)
  CREATE TRIGGER clear_permissions BEFORE UPDATE OF role ON public.grants FOR EACH ROW EXECUTE FUNCTION clear_permissions()
TABLE installation
  one boolean NOT NULL DEFAULT true
  administrator text NOT NULL
  created_at timestamp with time zone NOT NULL
  initialised boolean NOT NULL DEFAULT false
  CONSTRAINT installation_administrator_fkey FOREIGN KEY (administrator) REFERENCES users(id)
  CONSTRAINT installation_one_check CHECK (one)
  CONSTRAINT installation_pkey PRIMARY KEY (one)
TABLE issuer_keys
  id text NOT NULL
  jwk jsonb NOT NULL
  activates_at timestamp with time zone NOT NULL
  CONSTRAINT issuer_keys_id_fkey FOREIGN KEY (id) REFERENCES signing_keys(id) ON DELETE CASCADE
  CONSTRAINT issuer_keys_pkey PRIMARY KEY (id)
TABLE launch_controls
  singleton boolean NOT NULL
  pause_runs boolean NOT NULL
  pause_applies boolean NOT NULL
  only_stacks text[] NOT NULL
  suspended text[] NOT NULL
  reason text NOT NULL
  restored boolean NOT NULL DEFAULT false
  backup_at timestamp with time zone
  resumed_at timestamp with time zone
  restore_ids text[] NOT NULL DEFAULT '{}'::text[]
  set_by text NOT NULL DEFAULT ''::text
  set_at timestamp with time zone
  CONSTRAINT launch_controls_pkey PRIMARY KEY (singleton)
  CONSTRAINT launch_controls_singleton_check CHECK (singleton)
TABLE login_codes
  digest text NOT NULL
  user_id text NOT NULL
  client text NOT NULL
  redirect text NOT NULL
  challenge text NOT NULL
  expires_at timestamp with time zone NOT NULL
  CONSTRAINT login_codes_challenge_check CHECK ((challenge ~ '^[0-9A-Za-z_-]{43}$'::text))
  CONSTRAINT login_codes_client_check CHECK ((client <> ''::text))
  CONSTRAINT login_codes_digest_check CHECK ((digest ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT login_codes_pkey PRIMARY KEY (digest)
  CONSTRAINT login_codes_redirect_check CHECK ((redirect ~ '^http://localhost:[0-9]{4,5}/login$'::text))
  CONSTRAINT login_codes_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
  CREATE INDEX login_codes_expires ON public.login_codes USING btree (expires_at)
  CREATE INDEX login_codes_user ON public.login_codes USING btree (user_id)
TABLE maintenance_lease
  single boolean NOT NULL DEFAULT true
  holder text NOT NULL
  expires_at timestamp with time zone NOT NULL
  CONSTRAINT maintenance_lease_pkey PRIMARY KEY (single)
  CONSTRAINT maintenance_lease_single_check CHECK (single)
TABLE memberships
  id text NOT NULL
  organisation text NOT NULL
  user_id text
  email text
  created_at timestamp with time zone NOT NULL
  CONSTRAINT memberships_email_check CHECK ((email ~ '^[^@[:cntrl:][:space:]]{1,64}@[^@[:cntrl:][:space:]]{1,255}$'::text))
  CONSTRAINT memberships_id_check CHECK ((id ~ '^mem_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT memberships_in_organisation UNIQUE (organisation, id)
  CONSTRAINT memberships_of_somebody CHECK ((num_nonnulls(user_id, email) >= 1))
  CONSTRAINT memberships_once UNIQUE (organisation, user_id)
  CONSTRAINT memberships_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT memberships_pkey PRIMARY KEY (id)
  CONSTRAINT memberships_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
  CREATE INDEX memberships_address ON public.memberships USING btree (lower(email)) WHERE (user_id IS NULL)
  CREATE UNIQUE INDEX memberships_invited ON public.memberships USING btree (organisation, lower(email)) WHERE (user_id IS NULL)
  CREATE INDEX memberships_user ON public.memberships USING btree (user_id)
TABLE migration_copies
  organisation text NOT NULL
  key text NOT NULL
  object text NOT NULL
  CONSTRAINT migration_copies_key_check CHECK ((key ~ '^[0-9a-f]{64}$'::text))
  CONSTRAINT migration_copies_object_check CHECK ((length(object) <= 100))
  CONSTRAINT migration_copies_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT migration_copies_pkey PRIMARY KEY (organisation, key)
TABLE named_checks
  repository text NOT NULL
  commit text NOT NULL
  key text NOT NULL
  name text NOT NULL
  status text NOT NULL
  summary text NOT NULL
  url text NOT NULL
  details text NOT NULL DEFAULT ''::text
  run text NOT NULL DEFAULT ''::text
  pull_request bigint NOT NULL DEFAULT 0
  CONSTRAINT named_checks_pkey PRIMARY KEY (repository, commit, pull_request, key, name)
  CONSTRAINT named_checks_repository_fkey FOREIGN KEY (repository) REFERENCES repositories(id) ON DELETE CASCADE
  CONSTRAINT named_checks_status_check CHECK ((status = ANY (ARRAY['pass'::text, 'warn'::text, 'fail'::text])))
TABLE notification_responses
  notification text NOT NULL
  response jsonb NOT NULL
  CONSTRAINT notification_responses_notification_fkey FOREIGN KEY (notification) REFERENCES deposits(id) ON DELETE CASCADE
  CONSTRAINT notification_responses_pkey PRIMARY KEY (notification)
  CONSTRAINT notification_responses_response_check CHECK ((jsonb_typeof(response) = 'object'::text))
TABLE organisations
  id text NOT NULL
  name text NOT NULL
  created_at timestamp with time zone NOT NULL
  settings jsonb NOT NULL DEFAULT '{}'::jsonb
  user_tokens boolean NOT NULL DEFAULT true
  project text NOT NULL
  CONSTRAINT organisations_id_check CHECK ((id ~ '^org_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT organisations_name_check CHECK ((name ~ '^[0-9A-Za-z_][0-9A-Za-z_-]{0,39}$'::text))
  CONSTRAINT organisations_pkey PRIMARY KEY (id)
  CONSTRAINT organisations_project FOREIGN KEY (id, project) REFERENCES projects(organisation, id) DEFERRABLE INITIALLY DEFERRED
  CONSTRAINT organisations_settings_check CHECK ((jsonb_typeof(settings) = 'object'::text))
  CREATE UNIQUE INDEX organisations_name ON public.organisations USING btree (lower(name))
  CREATE INDEX organisations_of_project ON public.organisations USING btree (project)
TABLE pause_members
  pause text NOT NULL
  identity text NOT NULL
  CONSTRAINT pause_members_pause_fkey FOREIGN KEY (pause) REFERENCES pauses(id) ON DELETE CASCADE
  CONSTRAINT pause_members_pkey PRIMARY KEY (pause, identity)
TABLE pauses
  id text NOT NULL
  pause_runs boolean NOT NULL
  pause_applies boolean NOT NULL
  only_stacks text[] NOT NULL
  suspended text[] NOT NULL
  reason text NOT NULL
  set_by text NOT NULL
  set_at timestamp with time zone NOT NULL
  selection jsonb
  CONSTRAINT pauses_id_check CHECK ((id ~ '^pau_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT pauses_pkey PRIMARY KEY (id)
TABLE policy_attachments
  id text NOT NULL
  organisation text NOT NULL
  project text
  stack text
  target text NOT NULL GENERATED COALESCE(stack, project, organisation)
  policy_set text NOT NULL
  version text NOT NULL
  enforcement text NOT NULL
  forbid_auto_override boolean NOT NULL
  created_at timestamp with time zone NOT NULL
  CONSTRAINT policy_attachments_enforcement_check CHECK ((enforcement = ANY (ARRAY['advisory'::text, 'soft_mandatory'::text, 'hard_mandatory'::text])))
  CONSTRAINT policy_attachments_id_check CHECK ((id ~ '^pla_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT policy_attachments_once UNIQUE (policy_set, target)
  CONSTRAINT policy_attachments_one_scope CHECK ((num_nonnulls(project, stack) <= 1))
  CONSTRAINT policy_attachments_pkey PRIMARY KEY (id)
  CONSTRAINT policy_attachments_project FOREIGN KEY (organisation, project) REFERENCES projects(organisation, id) ON DELETE CASCADE
  CONSTRAINT policy_attachments_set FOREIGN KEY (organisation, policy_set) REFERENCES policy_sets(organisation, id) ON DELETE CASCADE
  CONSTRAINT policy_attachments_stack FOREIGN KEY (organisation, stack) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CONSTRAINT policy_attachments_version FOREIGN KEY (policy_set, version) REFERENCES policy_versions(policy_set, id) ON DELETE CASCADE
  CREATE INDEX policy_attachments_by_project ON public.policy_attachments USING btree (organisation, project)
  CREATE INDEX policy_attachments_by_stack ON public.policy_attachments USING btree (organisation, stack)
TABLE policy_requests
  principal text NOT NULL
  key text NOT NULL
  fingerprint text NOT NULL
  response json NOT NULL
  created_at timestamp with time zone NOT NULL
  CONSTRAINT policy_requests_pkey PRIMARY KEY (principal, key)
  CREATE INDEX policy_requests_by_age ON public.policy_requests USING btree (created_at)
TABLE policy_sets
  id text NOT NULL
  organisation text NOT NULL
  name text NOT NULL
  created_at timestamp with time zone NOT NULL
  CONSTRAINT policy_sets_id_check CHECK ((id ~ '^pls_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT policy_sets_in_organisation UNIQUE (organisation, id)
  CONSTRAINT policy_sets_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT policy_sets_pkey PRIMARY KEY (id)
  CREATE UNIQUE INDEX policy_sets_name ON public.policy_sets USING btree (organisation, lower(name))
TABLE policy_versions
  id text NOT NULL
  policy_set text NOT NULL
  number integer NOT NULL
  status text NOT NULL
  source_digest text NOT NULL
  build jsonb NOT NULL DEFAULT '{}'::jsonb
  created_by text NOT NULL
  created_at timestamp with time zone NOT NULL
  CONSTRAINT policy_versions_bundle CHECK (((status = 'published'::text) = (build ? 'bundle_digest'::text)))
  CONSTRAINT policy_versions_id_check CHECK ((id ~ '^plv_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT policy_versions_in_set UNIQUE (policy_set, id)
  CONSTRAINT policy_versions_number UNIQUE (policy_set, number)
  CONSTRAINT policy_versions_number_check CHECK ((number > 0))
  CONSTRAINT policy_versions_pkey PRIMARY KEY (id)
  CONSTRAINT policy_versions_policy_set_fkey FOREIGN KEY (policy_set) REFERENCES policy_sets(id) ON DELETE CASCADE
  CONSTRAINT policy_versions_source_digest_check CHECK ((source_digest ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT policy_versions_status_check CHECK ((status = ANY (ARRAY['pending'::text, 'published'::text, 'failed'::text])))
  CREATE TRIGGER policy_versions_immutable BEFORE UPDATE ON public.policy_versions FOR EACH ROW WHEN ((old.status <> 'pending'::text)) EXECUTE FUNCTION policy_version_is_immutable()
TABLE projects
  id text NOT NULL
  organisation text NOT NULL
  name text NOT NULL
  created_at timestamp with time zone NOT NULL
  settings jsonb NOT NULL DEFAULT '{}'::jsonb
  stacks bigint NOT NULL DEFAULT 0
  CONSTRAINT projects_id_check CHECK ((id ~ '^prj_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT projects_in_organisation UNIQUE (organisation, id)
  CONSTRAINT projects_name_check CHECK ((name ~ '^[0-9A-Za-z_][0-9A-Za-z_ -]{0,39}$'::text))
  CONSTRAINT projects_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id)
  CONSTRAINT projects_pkey PRIMARY KEY (id)
  CONSTRAINT projects_settings_check CHECK ((jsonb_typeof(settings) = 'object'::text))
  CONSTRAINT projects_stacks_check CHECK ((stacks >= 0))
  CREATE UNIQUE INDEX projects_name ON public.projects USING btree (organisation, lower(name))
TABLE provider_schemas
  organisation text NOT NULL
  digest text NOT NULL
  queue text NOT NULL
  content bytea NOT NULL
  checksum bytea NOT NULL
  created_at timestamp with time zone NOT NULL DEFAULT now()
  CONSTRAINT provider_schemas_pkey PRIMARY KEY (organisation, digest, queue)
TABLE removed_members
  user_id text NOT NULL
  organisation text NOT NULL
  CONSTRAINT removed_members_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT removed_members_pkey PRIMARY KEY (user_id, organisation)
  CONSTRAINT removed_members_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
  CREATE INDEX removed_members_organisation ON public.removed_members USING btree (organisation)
TABLE repositories
  id text NOT NULL
  organisation text NOT NULL
  project text NOT NULL
  connection text NOT NULL
  name text NOT NULL
  url text NOT NULL
  executor text NOT NULL
  remote_id bigint NOT NULL
  installation bigint NOT NULL
  inaccessible boolean NOT NULL DEFAULT false
  sources text[] NOT NULL DEFAULT '{}'::text[]
  withholds_secrets boolean NOT NULL DEFAULT false
  plan_only boolean NOT NULL DEFAULT false
  shares_secrets boolean NOT NULL DEFAULT false
  CONSTRAINT repositories_executor_check CHECK ((executor = ANY (ARRAY['sandbox'::text, 'actions'::text])))
  CONSTRAINT repositories_id_check CHECK ((id ~ '^rep_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT repositories_on_forge UNIQUE (connection, remote_id)
  CONSTRAINT repositories_organisation_connection_fkey FOREIGN KEY (organisation, connection) REFERENCES forge_connections(organisation, id)
  CONSTRAINT repositories_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT repositories_organisation_project_fkey FOREIGN KEY (organisation, project) REFERENCES projects(organisation, id)
  CONSTRAINT repositories_pkey PRIMARY KEY (id)
  CREATE INDEX repositories_by_connection ON public.repositories USING btree (organisation, connection)
  CREATE INDEX repositories_by_project ON public.repositories USING btree (organisation, project)
  CREATE UNIQUE INDEX repositories_name ON public.repositories USING btree (organisation, lower(name))
TABLE repository_graphs
  repository text NOT NULL
  commit text NOT NULL
  graph jsonb NOT NULL
  CONSTRAINT repository_graphs_pkey PRIMARY KEY (repository)
  CONSTRAINT repository_graphs_repository_fkey FOREIGN KEY (repository) REFERENCES repositories(id) ON DELETE CASCADE
  CREATE TRIGGER index_environments AFTER INSERT OR UPDATE OF graph ON public.repository_graphs FOR EACH ROW EXECUTE FUNCTION index_environments()
TABLE repository_stacks
  repository text NOT NULL
  key text NOT NULL
  stack text NOT NULL
  locked_by integer NOT NULL DEFAULT 0
  applied boolean NOT NULL DEFAULT false
  unlocks integer NOT NULL DEFAULT 0
  drifted boolean NOT NULL DEFAULT false
  unmerged jsonb NOT NULL DEFAULT '{}'::jsonb
  state jsonb
  CONSTRAINT repository_stacks_pkey PRIMARY KEY (repository, key)
  CONSTRAINT repository_stacks_repository_fkey FOREIGN KEY (repository) REFERENCES repositories(id) ON DELETE CASCADE
  CONSTRAINT repository_stacks_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
  CONSTRAINT repository_stacks_stack_key UNIQUE (stack)
  CREATE INDEX repository_stacks_state ON public.repository_stacks USING hash (state)
  CREATE TRIGGER record_pause_members BEFORE INSERT OR DELETE OR UPDATE OF key, state ON public.repository_stacks FOR EACH ROW EXECUTE FUNCTION record_pause_members()
TABLE rollout_subjects
  repository text NOT NULL
  name text NOT NULL
  record jsonb NOT NULL DEFAULT '{}'::jsonb
  rollout text NOT NULL DEFAULT ''::text
  commands jsonb NOT NULL DEFAULT '[]'::jsonb
  hinted boolean NOT NULL DEFAULT true
  due_at timestamp with time zone DEFAULT now()
  lease text
  leased_until timestamp with time zone
  failures integer NOT NULL DEFAULT 0
  error text NOT NULL DEFAULT ''::text
  CONSTRAINT rollout_subjects_pkey PRIMARY KEY (repository, name)
  CONSTRAINT rollout_subjects_repository_fkey FOREIGN KEY (repository) REFERENCES repositories(id) ON DELETE CASCADE
  CREATE INDEX rollout_subjects_due ON public.rollout_subjects USING btree (COALESCE(leased_until, due_at))
  CREATE INDEX rollout_subjects_rollout ON public.rollout_subjects USING btree (rollout)
TABLE rollouts
  id text NOT NULL
  number bigint NOT NULL
  repository text NOT NULL
  record jsonb NOT NULL
  members jsonb NOT NULL
  touches text[] NOT NULL
  updated_at timestamp with time zone NOT NULL
  retired boolean NOT NULL GENERATED (COALESCE((record ->> 'status'::text), ''::text) = ANY (ARRAY['superseded'::text, 'closed'::text]))
  pull_request_title text GENERATED (record #>> '{pull_request,title}'::text[])
  merged boolean GENERATED ((record #>> '{pull_request,merged}'::text[]) = 'true'::text)
  CONSTRAINT rollouts_pkey PRIMARY KEY (id)
  CONSTRAINT rollouts_repository_fkey FOREIGN KEY (repository) REFERENCES repositories(id) ON DELETE CASCADE
  CREATE INDEX rollouts_by_head ON public.rollouts USING btree (repository, ((record ->> 'head'::text)))
  CREATE INDEX rollouts_by_repository ON public.rollouts USING btree (repository, number)
  CREATE INDEX rollouts_open ON public.rollouts USING btree (repository) WHERE (touches <> '{}'::text[])
  CREATE TRIGGER rollout_release AFTER DELETE ON public.rollouts FOR EACH ROW EXECUTE FUNCTION rollout_release()
TABLE run_attempts
  id text NOT NULL
  run text
  organisation text NOT NULL
  stack text NOT NULL
  phase text NOT NULL
  status text NOT NULL DEFAULT 'queued'::text
  canceled boolean NOT NULL DEFAULT false
  host text
  slot integer
  bootstrap_digest text
  session_digest text
  tool_digest text
  log_sequence bigint NOT NULL DEFAULT 0
  log_digest text NOT NULL DEFAULT ''::text
  log_size bigint NOT NULL
  created_at timestamp with time zone NOT NULL DEFAULT clock_timestamp()
  started_at timestamp with time zone
  seen_at timestamp with time zone
  deadline timestamp with time zone
  dispatch text
  check_run text
  queue text NOT NULL DEFAULT ''::text
  placement text NOT NULL DEFAULT ''::text
  owner text
  owned_at timestamp with time zone
  stopped boolean NOT NULL DEFAULT false
  sandbox text NOT NULL DEFAULT ''::text
  ran_on text NOT NULL DEFAULT ''::text
  agent text NOT NULL DEFAULT ''::text
  server_version text NOT NULL DEFAULT ''::text
  runner_version text NOT NULL DEFAULT ''::text
  outcome text NOT NULL DEFAULT ''::text
  opened_at timestamp with time zone
  granted_at timestamp with time zone
  cleaned_at timestamp with time zone
  extracts text
  CONSTRAINT run_attempts_bootstrap_digest_key UNIQUE (bootstrap_digest)
  CONSTRAINT run_attempts_dispatch_fkey FOREIGN KEY (dispatch) REFERENCES dispatches(id) ON DELETE SET NULL
  CONSTRAINT run_attempts_id_check CHECK ((id ~ '^att_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT run_attempts_lease UNIQUE (host, slot)
  CONSTRAINT run_attempts_phase_check CHECK ((phase = ANY (ARRAY['plan'::text, 'policy'::text, 'check'::text, 'apply'::text])))
  CONSTRAINT run_attempts_pkey PRIMARY KEY (id)
  CONSTRAINT run_attempts_run_fkey FOREIGN KEY (run) REFERENCES runs(id) ON DELETE SET NULL
  CONSTRAINT run_attempts_session_digest_key UNIQUE (session_digest)
  CONSTRAINT run_attempts_status_check CHECK ((status = ANY (ARRAY['queued'::text, 'running'::text, 'ended'::text])))
  CONSTRAINT run_attempts_tool_digest_key UNIQUE (tool_digest)
  CREATE UNIQUE INDEX run_attempts_active ON public.run_attempts USING btree (run) WHERE (status <> 'ended'::text)
  CREATE INDEX run_attempts_by_dispatch ON public.run_attempts USING btree (dispatch) WHERE (dispatch IS NOT NULL)
  CREATE INDEX run_attempts_by_run ON public.run_attempts USING btree (run)
  CREATE INDEX run_attempts_queued ON public.run_attempts USING btree (queue, organisation, ((phase = 'plan'::text)), created_at) WHERE (status = 'queued'::text)
  CREATE INDEX run_attempts_running ON public.run_attempts USING btree (queue, organisation) WHERE (status = 'running'::text)
TABLE run_logs
  id text NOT NULL
  run text NOT NULL
  phase text NOT NULL
  start bigint NOT NULL
  finish bigint NOT NULL
  value bytea
  artifact text
  CONSTRAINT run_logs_check CHECK ((finish > start))
  CONSTRAINT run_logs_content CHECK ((num_nonnulls(value, artifact) = 1))
  CONSTRAINT run_logs_order UNIQUE (run, phase, finish)
  CONSTRAINT run_logs_phase_check CHECK ((phase = ANY (ARRAY['plan'::text, 'apply'::text])))
  CONSTRAINT run_logs_pkey PRIMARY KEY (id)
  CONSTRAINT run_logs_run_fkey FOREIGN KEY (run) REFERENCES runs(id) ON DELETE CASCADE
  CONSTRAINT run_logs_start_check CHECK ((start >= 0))
  CONSTRAINT run_logs_value_check CHECK ((SUBSTRING(value FROM 1 FOR 7) = '\x5345414c454400'::bytea))
TABLE run_providers
  run text NOT NULL
  organisation text NOT NULL
  digest text NOT NULL
  kind text NOT NULL DEFAULT 'provider'::text
  artifact text
  CONSTRAINT run_providers_digest_check CHECK ((digest ~ '^[0-9a-f]{64}$'::text))
  CONSTRAINT run_providers_kind_check CHECK ((kind = 'provider'::text))
  CONSTRAINT run_providers_pkey PRIMARY KEY (run, digest)
  CONSTRAINT run_providers_reference FOREIGN KEY (run, kind, organisation, artifact) REFERENCES artifact_references(holder, kind, owner, digest) ON DELETE CASCADE
  CONSTRAINT run_providers_run_fkey FOREIGN KEY (run) REFERENCES runs(id) ON DELETE CASCADE
  CREATE INDEX run_providers_by_digest ON public.run_providers USING btree (organisation, digest)
  CREATE INDEX run_providers_unstored ON public.run_providers USING btree (run) WHERE (artifact IS NULL)
  CREATE TRIGGER run_provider_release AFTER DELETE ON public.run_providers FOR EACH ROW EXECUTE FUNCTION run_provider_release()
TABLE run_triggers
  id text NOT NULL
  organisation text NOT NULL
  stack text NOT NULL
  source text NOT NULL
  created_at timestamp with time zone NOT NULL
  CONSTRAINT run_triggers_check CHECK ((source <> stack))
  CONSTRAINT run_triggers_id_check CHECK ((id ~ '^trg_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT run_triggers_once UNIQUE (stack, source)
  CONSTRAINT run_triggers_pkey PRIMARY KEY (id)
  CONSTRAINT run_triggers_source FOREIGN KEY (organisation, source) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CONSTRAINT run_triggers_stack FOREIGN KEY (organisation, stack) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CREATE INDEX run_triggers_by_source ON public.run_triggers USING btree (source)
TABLE runs
  id text NOT NULL
  position bigint NOT NULL
  organisation text NOT NULL
  stack text NOT NULL
  operation text NOT NULL
  source text NOT NULL
  stage text NOT NULL
  waiting boolean NOT NULL
  accepted boolean NOT NULL
  expired boolean NOT NULL
  record jsonb NOT NULL
  created_at timestamp with time zone NOT NULL
  reconsider_at timestamp with time zone
  ended_at timestamp with time zone
  rollout text GENERATED (record #>> '{rollout,id}'::text[])
  CONSTRAINT runs_id_check CHECK ((id ~ '^run_[0-9a-f]{32}$'::text))
  CONSTRAINT runs_pkey PRIMARY KEY (id)
  CONSTRAINT runs_stack FOREIGN KEY (organisation, stack) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CREATE INDEX runs_active ON public.runs USING btree (stack, "position") WHERE (ended_at IS NULL)
  CREATE INDEX runs_by_organisation ON public.runs USING btree (organisation, "position")
  CREATE INDEX runs_by_rollout ON public.runs USING btree (rollout) WHERE (rollout IS NOT NULL)
  CREATE INDEX runs_by_stack ON public.runs USING btree (stack, "position")
  CREATE INDEX runs_drift_checks ON public.runs USING btree (stack, "position") WHERE (source = 'drift'::text)
  CREATE UNIQUE INDEX runs_one_apply ON public.runs USING btree (stack) WHERE (stage = ANY (ARRAY['applying'::text, 'uncertain'::text]))
  CREATE INDEX runs_retained ON public.runs USING btree (ended_at) WHERE (NOT expired)
  CREATE TRIGGER explorer_enqueue AFTER UPDATE OF stage ON public.runs FOR EACH ROW WHEN (((new.stage <> old.stage) AND ((new.ended_at IS NOT NULL) OR (new.stage = ANY (ARRAY['needs_override'::text, 'needs_approval'::text, 'uncertain'::text]))))) EXECUTE FUNCTION explorer_enqueue()
TABLE sign_ins
  issuer text NOT NULL
  subject text NOT NULL
  user_id text NOT NULL
  created_at timestamp with time zone NOT NULL
  CONSTRAINT sign_ins_issuer_check CHECK (((issuer ~ '^https?://[^[:cntrl:][:space:]]+$'::text) AND (length(issuer) <= 1000)))
  CONSTRAINT sign_ins_pkey PRIMARY KEY (issuer, subject)
  CONSTRAINT sign_ins_subject_check CHECK ((subject ~ '^[^[:cntrl:]]{1,255}$'::text))
  CONSTRAINT sign_ins_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
  CREATE INDEX sign_ins_user ON public.sign_ins USING btree (user_id)
TABLE signing_keys
  id text NOT NULL
  value bytea NOT NULL
  CONSTRAINT signing_keys_pkey PRIMARY KEY (id)
  CONSTRAINT signing_keys_value_check CHECK ((SUBSTRING(value FROM 1 FOR 7) = '\x5345414c454400'::bytea))
TABLE ssh_keys
  id text NOT NULL
  organisation text NOT NULL
  name text NOT NULL
  value bytea NOT NULL
  created_at timestamp with time zone NOT NULL
  pull_requests boolean NOT NULL DEFAULT false
  CONSTRAINT ssh_keys_id_check CHECK ((id ~ '^ssh_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT ssh_keys_name_check CHECK ((name ~ '^[^[:cntrl:]]{1,90}$'::text))
  CONSTRAINT ssh_keys_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT ssh_keys_pkey PRIMARY KEY (id)
  CONSTRAINT ssh_keys_value_check CHECK ((SUBSTRING(value FROM 1 FOR 7) = '\x5345414c454400'::bytea))
  CREATE UNIQUE INDEX ssh_keys_name ON public.ssh_keys USING btree (organisation, lower(name))
TABLE stack_environments
  repository text NOT NULL
  key text NOT NULL
  environment text NOT NULL
  position integer NOT NULL
  component text NOT NULL
  CONSTRAINT stack_environments_pkey PRIMARY KEY (repository, key)
  CONSTRAINT stack_environments_repository_fkey FOREIGN KEY (repository) REFERENCES repositories(id) ON DELETE CASCADE
  CREATE TRIGGER record_pause_members BEFORE INSERT OR DELETE OR UPDATE OF environment ON public.stack_environments FOR EACH ROW EXECUTE FUNCTION record_pause_members()
TABLE stack_reservations
  stack text NOT NULL
  id text NOT NULL
  holder_kind text NOT NULL
  holder_id text NOT NULL
  holder_name text NOT NULL
  holder_organisation text NOT NULL
  reason text NOT NULL
  created_at timestamp with time zone NOT NULL
  expires_at timestamp with time zone NOT NULL
  CONSTRAINT stack_reservations_holder_id_check CHECK ((holder_id <> ''::text))
  CONSTRAINT stack_reservations_pkey PRIMARY KEY (stack)
  CONSTRAINT stack_reservations_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
TABLE stacks
  id text NOT NULL
  organisation text NOT NULL
  project text NOT NULL
  name text NOT NULL
  settings jsonb NOT NULL
  created_at timestamp with time zone NOT NULL
  updated_at timestamp with time zone NOT NULL
  CONSTRAINT stacks_id_check CHECK ((id ~ '^stk_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT stacks_in_organisation UNIQUE (organisation, id)
  CONSTRAINT stacks_in_project UNIQUE (organisation, project, id)
  CONSTRAINT stacks_name_check CHECK ((name ~ '^[0-9A-Za-z_][0-9A-Za-z_-]{0,89}$'::text))
  CONSTRAINT stacks_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id)
  CONSTRAINT stacks_pkey PRIMARY KEY (id)
  CONSTRAINT stacks_project FOREIGN KEY (organisation, project) REFERENCES projects(organisation, id)
  CONSTRAINT stacks_settings_check CHECK ((jsonb_typeof(settings) = 'object'::text))
  CREATE INDEX stacks_by_part ON public.stacks USING gin (trigrams(name)) WITH (fastupdate=off)
  CREATE INDEX stacks_by_project ON public.stacks USING btree (project, lower(name)) INCLUDE (name, organisation, id)
  CREATE UNIQUE INDEX stacks_name ON public.stacks USING btree (organisation, lower(name)) INCLUDE (name, project, id)
  CREATE INDEX stacks_sharing_state ON public.stacks USING btree (organisation) WHERE ((settings @> '{"global-remote-state": true}'::jsonb) OR (settings @> '{"project-remote-state": true}'::jsonb))
  CREATE TRIGGER count_stacks AFTER INSERT OR DELETE OR UPDATE OF project ON public.stacks FOR EACH ROW EXECUTE FUNCTION count_stacks()
  CREATE TRIGGER keep_former_stack_name AFTER UPDATE OF name ON public.stacks FOR EACH ROW WHEN ((lower(new.name) <> lower(old.name))) EXECUTE FUNCTION keep_former_stack_name()
  CREATE TRIGGER record_deleted_pause_members BEFORE DELETE ON public.stacks FOR EACH ROW EXECUTE FUNCTION record_pause_members()
  CREATE TRIGGER record_pause_members BEFORE UPDATE OF name, project ON public.stacks FOR EACH ROW WHEN (((new.name <> old.name) OR (new.project <> old.project))) EXECUTE FUNCTION record_pause_members()
  CREATE TRIGGER state_bury BEFORE DELETE ON public.stacks FOR EACH ROW EXECUTE FUNCTION state_bury()
TABLE state_broken_locks
  stack text NOT NULL
  id text NOT NULL
  holder_id text NOT NULL
  session text NOT NULL
  serial bigint NOT NULL
  broken_at timestamp with time zone NOT NULL
  CONSTRAINT state_broken_locks_pkey PRIMARY KEY (stack, id)
  CONSTRAINT state_broken_locks_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
TABLE state_consumers
  organisation text NOT NULL
  stack text NOT NULL
  consumer text NOT NULL
  CONSTRAINT state_consumers_consumer FOREIGN KEY (organisation, consumer) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CONSTRAINT state_consumers_pkey PRIMARY KEY (stack, consumer)
  CONSTRAINT state_consumers_stack FOREIGN KEY (organisation, stack) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CREATE INDEX state_consumers_consumer ON public.state_consumers USING btree (consumer)
TABLE state_graves
  stack text NOT NULL
  organisation text NOT NULL
  name text NOT NULL
  serial bigint NOT NULL
  lineage text NOT NULL
  artifact text NOT NULL
  size bigint NOT NULL
  deleted_at timestamp with time zone NOT NULL
  CONSTRAINT state_graves_pkey PRIMARY KEY (stack)
  CREATE INDEX state_graves_organisation ON public.state_graves USING btree (organisation)
TABLE state_imports
  stack text NOT NULL
  version text NOT NULL
  CONSTRAINT state_imports_pkey PRIMARY KEY (stack, version)
  CONSTRAINT state_imports_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
TABLE state_locks
  stack text NOT NULL
  id text NOT NULL
  holder_kind text NOT NULL
  holder_id text NOT NULL
  holder_name text NOT NULL
  holder_organisation text NOT NULL
  reason text NOT NULL
  document jsonb
  seen text
  created_at timestamp with time zone NOT NULL
  session text NOT NULL DEFAULT ''::text
  CONSTRAINT state_locks_document_check CHECK ((jsonb_typeof(document) = 'object'::text))
  CONSTRAINT state_locks_holder_id_check CHECK ((holder_id <> ''::text))
  CONSTRAINT state_locks_id_check CHECK ((id ~ '^lck_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT state_locks_id_key UNIQUE (id)
  CONSTRAINT state_locks_pkey PRIMARY KEY (stack)
  CONSTRAINT state_locks_reason_check CHECK ((length(reason) <= 1000))
  CONSTRAINT state_locks_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
TABLE state_quarantine
  id text NOT NULL
  stack text NOT NULL
  artifact text NOT NULL
  size bigint NOT NULL
  serial bigint
  lineage text NOT NULL
  md5 text NOT NULL
  reason text NOT NULL
  created_at timestamp with time zone NOT NULL
  writer_kind text NOT NULL
  writer_id text NOT NULL
  writer_name text NOT NULL
  writer_organisation text NOT NULL
  CONSTRAINT state_quarantine_artifact_check CHECK ((artifact ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT state_quarantine_id_check CHECK ((id ~ '^qua_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT state_quarantine_lineage_check CHECK ((length(lineage) <= 255))
  CONSTRAINT state_quarantine_pkey PRIMARY KEY (id)
  CONSTRAINT state_quarantine_reason_check CHECK ((reason <> ''::text))
  CONSTRAINT state_quarantine_size_check CHECK ((size >= 0))
  CONSTRAINT state_quarantine_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
  CREATE INDEX state_quarantine_stack ON public.state_quarantine USING btree (stack, created_at, id)
TABLE state_secrets
  id text NOT NULL
  stack text NOT NULL
  version text
  value bytea
  input text
  withheld boolean NOT NULL DEFAULT false
  source text NOT NULL DEFAULT ''::text
  CONSTRAINT state_secrets_pkey PRIMARY KEY (id)
  CONSTRAINT state_secrets_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
  CONSTRAINT state_secrets_value_check CHECK ((SUBSTRING(value FROM 1 FOR 7) = '\x5345414c454400'::bytea))
  CONSTRAINT state_secrets_version_fkey FOREIGN KEY (version) REFERENCES state_versions(id) ON DELETE CASCADE
  CONSTRAINT state_secrets_version_key UNIQUE (version)
  CREATE INDEX state_secrets_by_stack ON public.state_secrets USING btree (stack, version)
  CREATE INDEX state_secrets_withheld ON public.state_secrets USING btree (stack) WHERE withheld
TABLE state_uploads
  digest text NOT NULL
  stack text NOT NULL
  version text NOT NULL
  body text NOT NULL
  expires_at timestamp with time zone NOT NULL
  CONSTRAINT state_uploads_body_check CHECK ((body = ANY (ARRAY['state'::text, 'json'::text])))
  CONSTRAINT state_uploads_digest_check CHECK (((length(digest) = 71) AND (digest ~ '^sha256:[0-9a-f]+$'::text))) NOT VALID
  CONSTRAINT state_uploads_pkey PRIMARY KEY (digest)
  CONSTRAINT state_uploads_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
  CONSTRAINT state_uploads_version_fkey FOREIGN KEY (version) REFERENCES state_versions(id) ON DELETE CASCADE
  CREATE INDEX state_uploads_old ON public.state_uploads USING btree (stack, expires_at)
  CREATE INDEX state_uploads_version ON public.state_uploads USING btree (version)
TABLE state_versions
  id text NOT NULL
  stack text NOT NULL
  status text NOT NULL
  serial bigint NOT NULL
  lineage text NOT NULL
  md5 text NOT NULL
  forced text NOT NULL
  intermediate boolean NOT NULL
  copy_of text
  lock text NOT NULL
  created_at timestamp with time zone NOT NULL
  writer_kind text NOT NULL
  writer_id text NOT NULL
  writer_name text NOT NULL
  writer_organisation text NOT NULL
  finalized_at timestamp with time zone
  sequence bigint
  artifact text
  size bigint
  details text
  json text
  outputs integer NOT NULL
  resources integer NOT NULL
  format integer NOT NULL
  tool text NOT NULL
  encrypted boolean NOT NULL
  previous bigint GENERATED NULLIF((sequence - 1), 0)
  previous_serial bigint
  previous_lineage text
  deleted_at timestamp with time zone
  CONSTRAINT state_versions_artifact_check CHECK (((length(artifact) = 71) AND (artifact ~ '^sha256:[0-9a-f]+$'::text))) NOT VALID
  CONSTRAINT state_versions_details_check CHECK ((details ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT state_versions_final CHECK ((((status = 'finalized'::text) = (sequence IS NOT NULL)) AND ((status = 'finalized'::text) = (finalized_at IS NOT NULL)) AND ((status = 'finalized'::text) = (artifact IS NOT NULL)) AND ((status = 'finalized'::text) = (size IS NOT NULL))))
  CONSTRAINT state_versions_first CHECK ((((previous IS NULL) = (previous_serial IS NULL)) AND ((previous IS NULL) = (previous_lineage IS NULL))))
  CONSTRAINT state_versions_forced_check CHECK ((forced = ANY (ARRAY[''::text, 'serial'::text, 'lineage'::text])))
  CONSTRAINT state_versions_id_check CHECK ((id ~ '^sv_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT state_versions_json_check CHECK ((json ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT state_versions_lineage CHECK (((forced = 'lineage'::text) OR (previous_lineage IS NULL) OR (previous_lineage = ''::text) OR (lineage = previous_lineage)))
  CONSTRAINT state_versions_lineage_check CHECK ((length(lineage) <= 255))
  CONSTRAINT state_versions_lock_check CHECK ((lock ~ '^lck_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT state_versions_md5_check CHECK ((md5 ~ '^[0-9a-f]{32}$'::text))
  CONSTRAINT state_versions_outputs_check CHECK ((outputs >= 0))
  CONSTRAINT state_versions_pkey PRIMARY KEY (id)
  CONSTRAINT state_versions_previous FOREIGN KEY (stack, previous, previous_serial, previous_lineage) REFERENCES state_versions(stack, sequence, serial, lineage)
  CONSTRAINT state_versions_resources_check CHECK ((resources >= 0))
  CONSTRAINT state_versions_sequence_check CHECK ((sequence >= 1))
  CONSTRAINT state_versions_serial CHECK (((forced <> ''::text) OR (previous_serial IS NULL) OR (serial > previous_serial)))
  CONSTRAINT state_versions_serial_check CHECK ((serial >= 0))
  CONSTRAINT state_versions_size_check CHECK ((size >= 0))
  CONSTRAINT state_versions_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
  CONSTRAINT state_versions_stack_sequence_key UNIQUE (stack, sequence)
  CONSTRAINT state_versions_stack_sequence_serial_lineage_key UNIQUE (stack, sequence, serial, lineage)
  CONSTRAINT state_versions_status_check CHECK ((status = ANY (ARRAY['pending'::text, 'finalized'::text, 'discarded'::text])))
  CONSTRAINT state_versions_tool_check CHECK ((length(tool) <= 100))
  CONSTRAINT state_versions_writer_id_check CHECK ((writer_id <> ''::text))
  CREATE INDEX state_versions_artifact ON public.state_versions USING btree (stack, artifact)
  CREATE INDEX state_versions_current ON public.state_versions USING btree (stack, COALESCE(sequence, (0)::bigint)) WHERE (COALESCE(sequence, (0)::bigint) > 0)
  CREATE INDEX state_versions_made ON public.state_versions USING btree (stack, created_at, id)
  CREATE UNIQUE INDEX state_versions_pending ON public.state_versions USING btree (stack) WHERE (status = 'pending'::text)
  CREATE TRIGGER explorer_enqueue AFTER UPDATE ON public.state_versions FOR EACH ROW WHEN ((new.status = 'finalized'::text)) EXECUTE FUNCTION explorer_enqueue()
  CREATE TRIGGER state_append_only BEFORE DELETE OR UPDATE ON public.state_versions FOR EACH ROW EXECUTE FUNCTION state_append_only()
  CREATE TRIGGER state_no_truncate BEFORE TRUNCATE ON public.state_versions FOR EACH STATEMENT EXECUTE FUNCTION state_append_only()
TABLE store_claim
  single boolean NOT NULL DEFAULT true
  id text NOT NULL DEFAULT (gen_random_uuid())::text
  generation bigint NOT NULL DEFAULT 0
  renewals bigint NOT NULL DEFAULT 0
  replaces bytea NOT NULL DEFAULT '\x'::bytea
  CONSTRAINT store_claim_pkey PRIMARY KEY (single)
  CONSTRAINT store_claim_single_check CHECK (single)
TABLE surviving_states
  id text NOT NULL
  owner text NOT NULL
  artifact text NOT NULL
  organisation text NOT NULL
  organisation_name text NOT NULL
  stack_name text NOT NULL
  renamed boolean NOT NULL
  readable boolean NOT NULL
  serial bigint NOT NULL
  lineage text NOT NULL
  resources integer NOT NULL
  written_at timestamp with time zone NOT NULL
  decided_at timestamp with time zone
  changed_at timestamp with time zone
  CONSTRAINT surviving_states_artifact_check CHECK ((artifact ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT surviving_states_id_check CHECK ((id ~ '^sur_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT surviving_states_owner_artifact_key UNIQUE (owner, artifact)
  CONSTRAINT surviving_states_pkey PRIMARY KEY (id)
  CREATE INDEX surviving_states_named ON public.surviving_states USING btree (lower(stack_name)) WHERE (decided_at IS NULL)
  CREATE INDEX surviving_states_undecided ON public.surviving_states USING btree (owner) WHERE (decided_at IS NULL)
TABLE tagged
  organisation text NOT NULL
  tag text NOT NULL
  project text
  stack text
  value text NOT NULL
  position bigint NOT NULL
  flat boolean NOT NULL DEFAULT true
  bound boolean NOT NULL DEFAULT true
  CONSTRAINT tagged_one UNIQUE NULLS NOT DISTINCT (tag, project, stack)
  CONSTRAINT tagged_project FOREIGN KEY (organisation, project) REFERENCES projects(organisation, id) ON DELETE CASCADE
  CONSTRAINT tagged_stack FOREIGN KEY (organisation, stack) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CONSTRAINT tagged_tag FOREIGN KEY (organisation, tag) REFERENCES tags(organisation, id) ON DELETE CASCADE
  CONSTRAINT tagged_thing CHECK ((num_nonnulls(project, stack) = 1))
  CONSTRAINT tagged_value_check CHECK ((length(value) <= 256))
  CREATE INDEX tagged_by_project ON public.tagged USING btree (project, "position")
  CREATE INDEX tagged_by_stack ON public.tagged USING btree (stack, "position")
  CREATE TRIGGER record_pause_members BEFORE INSERT OR DELETE OR UPDATE ON public.tagged FOR EACH ROW EXECUTE FUNCTION record_pause_members()
TABLE tags
  id text NOT NULL
  organisation text NOT NULL
  key text NOT NULL
  created_at timestamp with time zone NOT NULL
  CONSTRAINT tags_id_check CHECK ((id ~ '^tag_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT tags_in_organisation UNIQUE (organisation, id)
  CONSTRAINT tags_key UNIQUE (organisation, key)
  CONSTRAINT tags_key_check CHECK (((length(key) >= 1) AND (length(key) <= 128)))
  CONSTRAINT tags_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT tags_pkey PRIMARY KEY (id)
  CREATE TRIGGER record_pause_members BEFORE DELETE ON public.tags FOR EACH ROW EXECUTE FUNCTION record_pause_members()
TABLE takeovers
  stack text NOT NULL
  origin text NOT NULL
  repository text
  key text NOT NULL
  status text NOT NULL
  CONSTRAINT takeovers_pkey PRIMARY KEY (stack, origin)
  CONSTRAINT takeovers_repository_fkey FOREIGN KEY (repository) REFERENCES repositories(id) ON DELETE SET NULL
  CONSTRAINT takeovers_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
  CONSTRAINT takeovers_status_check CHECK ((status = ANY (ARRAY['requested'::text, 'allowed'::text, 'created'::text])))
  CREATE INDEX takeovers_by_repository ON public.takeovers USING btree (repository, status)
TABLE team_memberships
  organisation text NOT NULL
  team_id text NOT NULL
  membership text NOT NULL
  from_group boolean NOT NULL DEFAULT false
  CONSTRAINT team_memberships_member FOREIGN KEY (organisation, membership) REFERENCES memberships(organisation, id) ON DELETE CASCADE
  CONSTRAINT team_memberships_pkey PRIMARY KEY (team_id, membership)
  CONSTRAINT team_memberships_team FOREIGN KEY (organisation, team_id) REFERENCES teams(organisation, id) ON DELETE CASCADE
  CREATE INDEX team_memberships_membership ON public.team_memberships USING btree (membership)
TABLE teams
  id text NOT NULL
  organisation text NOT NULL
  name text NOT NULL
  created_at timestamp with time zone NOT NULL
  settings jsonb NOT NULL DEFAULT '{}'::jsonb
  CONSTRAINT teams_id_check CHECK ((id ~ '^team_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT teams_in_organisation UNIQUE (organisation, id)
  CONSTRAINT teams_name_check CHECK ((name ~ '^[0-9A-Za-z_][0-9A-Za-z_ -]{0,89}$'::text))
  CONSTRAINT teams_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id)
  CONSTRAINT teams_pkey PRIMARY KEY (id)
  CONSTRAINT teams_settings_check CHECK ((jsonb_typeof(settings) = 'object'::text))
  CREATE UNIQUE INDEX teams_name ON public.teams USING btree (organisation, lower(name))
TABLE token_policy
  single boolean NOT NULL DEFAULT true
  max_seconds bigint NOT NULL
  CONSTRAINT token_policy_max_seconds_check CHECK ((max_seconds >= 0))
  CONSTRAINT token_policy_pkey PRIMARY KEY (single)
  CONSTRAINT token_policy_single_check CHECK (single)
TABLE tokens
  id text NOT NULL
  kind text NOT NULL
  user_id text
  team_id text
  organisation text
  description text NOT NULL
  digest text NOT NULL
  created_at timestamp with time zone NOT NULL
  expires_at timestamp with time zone
  single boolean NOT NULL DEFAULT false
  created_by text NOT NULL DEFAULT ''::text
  last_used_at timestamp with time zone
  first_creator text
  CONSTRAINT tokens_check CHECK ((expires_at > created_at))
  CONSTRAINT tokens_description_check CHECK ((length(description) <= 255))
  CONSTRAINT tokens_digest_check CHECK ((digest ~ '^sha256:[0-9a-f]{64}$'::text))
  CONSTRAINT tokens_digest_key UNIQUE (digest)
  CONSTRAINT tokens_id_check CHECK ((id ~ '^tok_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT tokens_in_organisation UNIQUE (organisation, id)
  CONSTRAINT tokens_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id)
  CONSTRAINT tokens_owner CHECK (
CASE kind
    WHEN 'user'::text THEN ((user_id IS NOT NULL) AND (team_id IS NULL) AND (organisation IS NULL))
    WHEN 'team'::text THEN ((user_id IS NULL) AND (team_id IS NOT NULL) AND (organisation IS NOT NULL))
    WHEN 'organisation'::text THEN ((user_id IS NULL) AND (team_id IS NULL) AND (organisation IS NOT NULL))
    ELSE false
END)
  CONSTRAINT tokens_pkey PRIMARY KEY (id)
  CONSTRAINT tokens_team FOREIGN KEY (organisation, team_id) REFERENCES teams(organisation, id) ON DELETE CASCADE
  CONSTRAINT tokens_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
  CREATE INDEX tokens_creator ON public.tokens USING btree (created_by)
  CREATE UNIQUE INDEX tokens_described ON public.tokens USING btree (team_id, description) WHERE ((team_id IS NOT NULL) AND (description <> ''::text))
  CREATE INDEX tokens_first_creator ON public.tokens USING btree (first_creator)
  CREATE INDEX tokens_of ON public.tokens USING btree (COALESCE(user_id, team_id, organisation))
  CREATE UNIQUE INDEX tokens_single ON public.tokens USING btree (COALESCE(team_id, organisation)) WHERE single
  CREATE INDEX tokens_team ON public.tokens USING btree (team_id)
  CREATE INDEX tokens_user ON public.tokens USING btree (user_id)
TABLE tool_pins
  release text NOT NULL
  digest text NOT NULL
  CONSTRAINT tool_pins_pkey PRIMARY KEY (release)
TABLE unlinked_stacks
  stack text NOT NULL
  CONSTRAINT unlinked_stacks_pkey PRIMARY KEY (stack)
  CONSTRAINT unlinked_stacks_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
TABLE used_job_tokens
  id text NOT NULL
  used_at timestamp with time zone NOT NULL DEFAULT now()
  CONSTRAINT used_job_tokens_pkey PRIMARY KEY (id)
  CREATE INDEX used_job_tokens_by_age ON public.used_job_tokens USING btree (used_at)
TABLE users
  id text NOT NULL
  name text NOT NULL
  created_at timestamp with time zone NOT NULL
  email text
  unconfirmed_email text
  site_admin boolean NOT NULL DEFAULT false
  disabled_at timestamp with time zone
  CONSTRAINT users_email_check CHECK ((email ~ '^[^@[:cntrl:][:space:]]{1,64}@[^@[:cntrl:][:space:]]{1,255}$'::text))
  CONSTRAINT users_id_check CHECK ((id ~ '^usr_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT users_name_check CHECK ((name ~ '^[^[:cntrl:]]{1,255}$'::text))
  CONSTRAINT users_pkey PRIMARY KEY (id)
  CONSTRAINT users_unconfirmed_email_check CHECK ((unconfirmed_email ~ '^[^@[:cntrl:][:space:]]{1,64}@[^@[:cntrl:][:space:]]{1,255}$'::text))
  CREATE UNIQUE INDEX users_name ON public.users USING btree (lower(name))
TABLE variable_set_projects
  organisation text NOT NULL
  variable_set text NOT NULL
  project text NOT NULL
  CONSTRAINT variable_set_projects_pkey PRIMARY KEY (variable_set, project)
  CONSTRAINT variable_set_projects_project FOREIGN KEY (organisation, project) REFERENCES projects(organisation, id) ON DELETE CASCADE
  CONSTRAINT variable_set_projects_set FOREIGN KEY (organisation, variable_set) REFERENCES variable_sets(organisation, id) ON DELETE CASCADE
  CREATE INDEX variable_set_projects_by_project ON public.variable_set_projects USING btree (project)
TABLE variable_set_stacks
  organisation text NOT NULL
  variable_set text NOT NULL
  stack text NOT NULL
  CONSTRAINT variable_set_stacks_pkey PRIMARY KEY (variable_set, stack)
  CONSTRAINT variable_set_stacks_set FOREIGN KEY (organisation, variable_set) REFERENCES variable_sets(organisation, id) ON DELETE CASCADE
  CONSTRAINT variable_set_stacks_stack FOREIGN KEY (organisation, stack) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CREATE INDEX variable_set_stacks_by_stack ON public.variable_set_stacks USING btree (stack)
TABLE variable_sets
  id text NOT NULL
  organisation text NOT NULL
  project text
  name text NOT NULL
  description text NOT NULL
  global boolean NOT NULL
  priority boolean NOT NULL
  created_at timestamp with time zone NOT NULL
  legacy_order boolean NOT NULL DEFAULT false
  CONSTRAINT variable_sets_description_check CHECK ((length(description) <= 512))
  CONSTRAINT variable_sets_id_check CHECK ((id ~ '^vset_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT variable_sets_in_organisation UNIQUE (organisation, id)
  CONSTRAINT variable_sets_name_check CHECK ((name ~ '^[^[:cntrl:]]{1,90}$'::text))
  CONSTRAINT variable_sets_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT variable_sets_pkey PRIMARY KEY (id)
  CONSTRAINT variable_sets_project FOREIGN KEY (organisation, project) REFERENCES projects(organisation, id) ON DELETE CASCADE
  CREATE INDEX variable_sets_by_project ON public.variable_sets USING btree (organisation, project)
  CREATE UNIQUE INDEX variable_sets_name ON public.variable_sets USING btree (organisation, lower(name))
TABLE variables
  id text NOT NULL
  organisation text NOT NULL
  stack text
  variable_set text
  category text NOT NULL
  key text NOT NULL
  description text NOT NULL
  hcl boolean NOT NULL
  sensitive boolean NOT NULL
  value bytea NOT NULL
  version bigint NOT NULL
  created_at timestamp with time zone NOT NULL
  project text
  repository text
  pattern text NOT NULL DEFAULT ''::text
  apply_only boolean NOT NULL DEFAULT false
  missing boolean NOT NULL DEFAULT false
  pull_requests boolean NOT NULL DEFAULT false
  CONSTRAINT variables_category_check CHECK ((category = ANY (ARRAY['terraform'::text, 'env'::text])))
  CONSTRAINT variables_description_check CHECK ((length(description) <= 512))
  CONSTRAINT variables_id_check CHECK ((id ~ '^var_[0-9A-Za-z]{22}$'::text))
  CONSTRAINT variables_key UNIQUE NULLS NOT DISTINCT (stack, variable_set, project, repository, pattern, category, key, apply_only)
  CONSTRAINT variables_key_check CHECK ((key ~ '^[^[:cntrl:][:space:]=]{1,255}$'::text))
  CONSTRAINT variables_of_one CHECK ((num_nonnulls(stack, variable_set, project, repository) = 1))
  CONSTRAINT variables_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT variables_pattern CHECK (((pattern = ''::text) OR (repository IS NOT NULL)))
  CONSTRAINT variables_pkey PRIMARY KEY (id)
  CONSTRAINT variables_project FOREIGN KEY (organisation, project) REFERENCES projects(organisation, id) ON DELETE CASCADE
  CONSTRAINT variables_set FOREIGN KEY (organisation, variable_set) REFERENCES variable_sets(organisation, id) ON DELETE CASCADE
  CONSTRAINT variables_stack FOREIGN KEY (organisation, stack) REFERENCES stacks(organisation, id) ON DELETE CASCADE
  CONSTRAINT variables_value_check CHECK ((SUBSTRING(value FROM 1 FOR 7) = '\x5345414c454400'::bytea))
  CONSTRAINT variables_version_check CHECK ((version >= 1))
  CREATE INDEX variables_by_either ON public.variables USING btree (COALESCE(stack, variable_set), created_at, id)
  CREATE INDEX variables_by_project ON public.variables USING btree (project)
  CREATE INDEX variables_by_repository ON public.variables USING btree (repository, pattern)
  CREATE INDEX variables_by_set ON public.variables USING btree (variable_set)
  CREATE INDEX variables_withheld ON public.variables USING btree (organisation) WHERE (sensitive AND (NOT pull_requests) AND (NOT apply_only))
  CREATE TRIGGER explorer_enqueue AFTER INSERT OR UPDATE OF sensitive, value, pull_requests ON public.variables FOR EACH ROW WHEN (new.sensitive) EXECUTE FUNCTION explorer_enqueue_variable()
TABLE vcs_links
  target text NOT NULL
  organisation text NOT NULL
  stack text
  deposit text
  policy_set text
  spec jsonb NOT NULL
  projects text[]
  repository text
  progress jsonb NOT NULL DEFAULT '{}'::jsonb
  revision bigint NOT NULL DEFAULT 0
  CONSTRAINT vcs_links_deposit_fkey FOREIGN KEY (deposit) REFERENCES deposits(id) ON DELETE CASCADE
  CONSTRAINT vcs_links_deposit_key UNIQUE (deposit)
  CONSTRAINT vcs_links_of_one CHECK (((num_nonnulls(stack, deposit, policy_set) = 1) AND (target = COALESCE(stack, deposit, policy_set))))
  CONSTRAINT vcs_links_organisation_fkey FOREIGN KEY (organisation) REFERENCES organisations(id) ON DELETE CASCADE
  CONSTRAINT vcs_links_pkey PRIMARY KEY (target)
  CONSTRAINT vcs_links_policy_set_fkey FOREIGN KEY (policy_set) REFERENCES policy_sets(id) ON DELETE CASCADE
  CONSTRAINT vcs_links_policy_set_key UNIQUE (policy_set)
  CONSTRAINT vcs_links_repository_fkey FOREIGN KEY (repository) REFERENCES repositories(id) ON DELETE SET NULL
  CONSTRAINT vcs_links_stack_fkey FOREIGN KEY (stack) REFERENCES stacks(id) ON DELETE CASCADE
  CONSTRAINT vcs_links_stack_key UNIQUE (stack)
  CREATE INDEX vcs_links_by_organisation ON public.vcs_links USING btree (organisation)
  CREATE INDEX vcs_links_by_repository ON public.vcs_links USING btree (repository)
TABLE webhook_deliveries
  connection text NOT NULL
  id text NOT NULL
  received_at timestamp with time zone NOT NULL DEFAULT now()
  CONSTRAINT webhook_deliveries_connection_fkey FOREIGN KEY (connection) REFERENCES forge_connections(id) ON DELETE CASCADE
  CONSTRAINT webhook_deliveries_pkey PRIMARY KEY (connection, id)
  CREATE INDEX webhook_deliveries_by_age ON public.webhook_deliveries USING btree (received_at)
TABLE webhook_statuses
  repository text NOT NULL
  server text NOT NULL DEFAULT ''::text
  setup_error text NOT NULL DEFAULT ''::text
  disabled boolean NOT NULL DEFAULT false
  received_at timestamp with time zone
  failure text NOT NULL DEFAULT ''::text
  CONSTRAINT webhook_statuses_pkey PRIMARY KEY (repository)
  CONSTRAINT webhook_statuses_repository_fkey FOREIGN KEY (repository) REFERENCES repositories(id) ON DELETE CASCADE
CREATE OR REPLACE FUNCTION public.artifact_release()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	INSERT INTO artifact_releases (kind, owner, digest) VALUES (OLD.kind, OLD.owner, OLD.digest);
	RETURN NULL;
END $function$

CREATE OR REPLACE FUNCTION public.audit_append_only()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	RAISE EXCEPTION 'the audit log is append-only: no % of it', TG_OP USING ERRCODE = 'insufficient_privilege';
END $function$

CREATE OR REPLACE FUNCTION public.blocking_pauses(organisation text, stack text, phase text)
 RETURNS SETOF all_pauses
 LANGUAGE sql
 STABLE
AS $function$
	SELECT * FROM all_pauses WHERE (pause_runs AND phase = 'plan' OR pause_applies AND phase = 'apply'
			OR organisation = ANY (suspended) OR cardinality(only_stacks) > 0 AND stack <> ALL (only_stacks))
		AND (selection IS NULL OR pause_covers(id, selection, stack))
$function$

CREATE OR REPLACE FUNCTION public.clear_permissions()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	NEW.permissions := NULL;
	RETURN NEW;
END $function$

CREATE OR REPLACE FUNCTION public.compatible_schemas()
 RETURNS int8range
 LANGUAGE sql
 STABLE
AS $function$ SELECT int8range(64, 74, '[]') $function$

CREATE OR REPLACE FUNCTION public.count_stacks()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	IF TG_OP = 'UPDATE' AND OLD.project = NEW.project THEN
		RETURN NULL;
	END IF;
	IF TG_OP <> 'INSERT' THEN
		UPDATE projects SET stacks = stacks - 1 WHERE id = OLD.project;
	END IF;
	IF TG_OP <> 'DELETE' THEN
		UPDATE projects SET stacks = stacks + 1 WHERE id = NEW.project;
	END IF;
	RETURN NULL;
END $function$

CREATE OR REPLACE FUNCTION public.environment_of(stack_id text)
 RETURNS text
 LANGUAGE sql
 STABLE
AS $function$
	SELECT coalesce(
		(SELECT value FROM stack_tags WHERE stack = stack_id AND key = 'environment' AND value <> '' LIMIT 1),
		(SELECT e.environment FROM repository_stacks l JOIN stack_environments e USING (repository, key) WHERE l.stack = stack_id),
		(SELECT record #>> '{rollout,environment}' FROM runs WHERE stack = stack_id AND rollout IS NOT NULL ORDER BY position DESC LIMIT 1))
$function$

CREATE OR REPLACE FUNCTION public.explorer_delete_events()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	DELETE FROM explorer_events WHERE stack = OLD.stack
		AND (changes = 0 OR NOT EXISTS (SELECT FROM explorer_deleted_stacks WHERE stack = OLD.stack));
	RETURN NULL;
END $function$

CREATE OR REPLACE FUNCTION public.explorer_enqueue()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	INSERT INTO explorer_queue (stack) VALUES (NEW.stack);
	RETURN NULL;
END $function$

CREATE OR REPLACE FUNCTION public.explorer_enqueue_variable()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	IF NEW.stack IS NOT NULL THEN
		INSERT INTO explorer_queue (stack) VALUES (NEW.stack);
	ELSE
		INSERT INTO explorer_queue (stack, backlog) SELECT id, true FROM stacks WHERE organisation = NEW.organisation;
	END IF;
	RETURN NULL;
END $function$

CREATE OR REPLACE FUNCTION public.graph_environments(graph jsonb)
 RETURNS TABLE(key text, environment text, "position" integer, component text)
 LANGUAGE sql
 IMMUTABLE
AS $function$
	SELECT DISTINCT ON (1) s->>'key', s->>'environment', coalesce((s->>'environment_order')::integer, 0), coalesce(s->>'component', '')
	FROM jsonb_path_query(graph, '$.stacks[*]') s WHERE s->>'environment' <> '' AND s ? 'key'
$function$

CREATE OR REPLACE FUNCTION public.index_environments()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	DELETE FROM stack_environments WHERE repository = NEW.repository AND key IN (
		SELECT key FROM stack_environments WHERE repository = NEW.repository EXCEPT SELECT key FROM graph_environments(NEW.graph));
	INSERT INTO stack_environments
	SELECT NEW.repository, * FROM graph_environments(NEW.graph) EXCEPT SELECT * FROM stack_environments WHERE repository = NEW.repository
	ON CONFLICT (repository, key) DO UPDATE SET environment = excluded.environment, position = excluded.position, component = excluded.component;
	RETURN NEW;
END $function$

CREATE OR REPLACE FUNCTION public.keep_former_stack_name()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	INSERT INTO former_stack_names VALUES (OLD.organisation, lower(OLD.name), OLD.id)
	ON CONFLICT (organisation, name) DO UPDATE SET stack = excluded.stack;
	RETURN NULL;
END $function$

CREATE OR REPLACE FUNCTION public.launch_blocked(organisation text, stack text, phase text)
 RETURNS boolean
 LANGUAGE plpgsql
 STABLE
AS $function$
BEGIN
	RETURN stack_held(stack) OR EXISTS (SELECT FROM blocking_pauses(organisation, stack, phase));
END $function$

CREATE OR REPLACE FUNCTION public.pause_covers(pause_id text, chosen jsonb, stack_id text)
 RETURNS boolean
 LANGUAGE plpgsql
 STABLE STRICT
AS $function$
BEGIN
	RETURN EXISTS (SELECT FROM pause_members WHERE pause = pause_id AND identity = ANY (array(SELECT * FROM stack_identities(stack_id))))
		OR EXISTS (SELECT FROM selected_stacks(chosen) WHERE id = stack_id);
END $function$

CREATE OR REPLACE FUNCTION public.policy_version_is_immutable()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	RAISE EXCEPTION 'a built policy version cannot be changed';
END $function$

CREATE OR REPLACE FUNCTION public.record_pause_members()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
DECLARE
	pause_id text;
	chosen jsonb;
BEGIN
	IF current_setting('assize.pause_members_recorded', true) IS DISTINCT FROM 'on' THEN
		PERFORM set_config('assize.pause_members_recorded', 'on', true);
		FOR pause_id, chosen IN SELECT id, selection FROM pauses WHERE selection IS NOT NULL ORDER BY id FOR KEY SHARE LOOP
			INSERT INTO pause_members SELECT pause_id, i.identity FROM selected_stacks(chosen) s JOIN stacks USING (id), stack_identities(s.id) i
			EXCEPT SELECT pause, identity FROM pause_members WHERE pause = pause_id
			ORDER BY 2 ON CONFLICT DO NOTHING;
		END LOOP;
	END IF;
	RETURN coalesce(NEW, OLD);
END $function$

CREATE OR REPLACE FUNCTION public.repository_origin(repository text)
 RETURNS text
 LANGUAGE sql
 STABLE
AS $function$
	SELECT c.url || '#' || r.remote_id FROM repositories r JOIN forge_connections c ON c.id = r.connection WHERE r.id = repository
$function$

CREATE OR REPLACE FUNCTION public.restore_paused()
 RETURNS boolean
 LANGUAGE sql
 STABLE
AS $function$
	SELECT EXISTS (SELECT FROM launch_controls WHERE restored)
$function$

CREATE OR REPLACE FUNCTION public.rollout_release()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	DELETE FROM artifact_references WHERE holder = OLD.id;
	RETURN NULL;
END $function$

CREATE OR REPLACE FUNCTION public.run_provider_release()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	DELETE FROM artifact_references WHERE (holder, kind, owner, digest) = (OLD.run, OLD.kind, OLD.organisation, OLD.artifact);
	RETURN NULL;
END $function$

CREATE OR REPLACE FUNCTION public.selected_stacks(selection jsonb)
 RETURNS TABLE(id text)
 LANGUAGE sql
 STABLE
AS $function$
	SELECT s.id FROM selectable_stacks s
	WHERE s.organisation = selection->>'organisation'
		AND (selection->>'project' IS NULL OR s.project = selection->>'project')
		AND (selection->>'regexp' IS NULL OR s.name ~* (selection->>'regexp') OR s.key ~* (selection->>'regexp'))
		AND (selection->>'environment' IS NULL OR environment_of(s.id) = selection->>'environment')
		AND (selection->'tags' IS NULL OR EXISTS (SELECT FROM (
			SELECT t.stack FROM selectable_tags t, jsonb_array_elements_text(selection->'tags') AS wanted
			WHERE t.organisation = selection->>'organisation'
				AND lower(wanted) IN (lower(t.key), lower(t.key || '=' || t.value), lower(t.key || ':' || t.value), lower(t.key || ': ' || t.value))
			GROUP BY t.stack HAVING count(DISTINCT wanted) = jsonb_array_length(selection->'tags')) matching WHERE matching.stack = s.id))
$function$

CREATE OR REPLACE FUNCTION public.stack_held(stack_id text)
 RETURNS boolean
 LANGUAGE plpgsql
 STABLE
AS $function$
BEGIN
	IF NOT EXISTS (SELECT FROM surviving_states WHERE decided_at IS NULL) THEN
		RETURN false;
	END IF;
	RETURN EXISTS (SELECT FROM state_holds WHERE stack = stack_id);
END $function$

CREATE OR REPLACE FUNCTION public.stack_identities(stack_id text)
 RETURNS TABLE(identity text)
 LANGUAGE sql
 STABLE
AS $function$
	SELECT stack_id
	UNION ALL SELECT repository || '//' || key FROM repository_stacks WHERE stack = stack_id
	UNION ALL SELECT repository || ' ' || encode(sha256(convert_to(state::text, 'UTF8')), 'hex') FROM repository_stacks WHERE stack = stack_id AND state IS NOT NULL
$function$

CREATE OR REPLACE FUNCTION public.state_append_only()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
DECLARE
	later text[] := ARRAY['status', 'finalized_at', 'sequence', 'previous', 'artifact', 'size', 'details', 'json',
		'outputs', 'resources', 'format', 'tool', 'encrypted', 'previous_serial', 'previous_lineage'];
BEGIN
	IF TG_OP = 'DELETE' AND NOT EXISTS (SELECT FROM stacks WHERE id = OLD.stack) THEN
		RETURN OLD;
	ELSIF TG_OP = 'UPDATE' AND OLD.status = 'pending' AND to_jsonb(NEW) - later = to_jsonb(OLD) - later THEN
		RETURN NEW;
	ELSIF TG_OP = 'UPDATE' AND OLD.status = 'finalized' AND OLD.json IS NULL
		AND to_jsonb(NEW) - ARRAY['json', 'previous'] = to_jsonb(OLD) - ARRAY['json', 'previous'] THEN
		RETURN NEW; -- it may come after the state
	ELSIF TG_OP = 'UPDATE' AND to_jsonb(NEW) - ARRAY['deleted_at', 'previous'] = to_jsonb(OLD) - ARRAY['deleted_at', 'previous']
		AND EXISTS (SELECT FROM replaced_states WHERE id = OLD.id) THEN
		RETURN NEW;
	END IF;
	RAISE EXCEPTION 'a version of a state is append-only: no % of it', TG_OP USING ERRCODE = 'insufficient_privilege';
END $function$

CREATE OR REPLACE FUNCTION public.state_bury()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
	INSERT INTO state_graves (stack, organisation, name, serial, lineage, artifact, size, deleted_at)
	SELECT OLD.id, OLD.organisation, OLD.name, v.serial, v.lineage, v.artifact, v.size, now()
	FROM state_versions v WHERE v.stack = OLD.id AND v.status = 'finalized' ORDER BY v.sequence DESC LIMIT 1;
	RETURN OLD;
END $function$

CREATE OR REPLACE FUNCTION public.trigrams(text)
 RETURNS text[]
 LANGUAGE sql
 IMMUTABLE PARALLEL SAFE STRICT
AS $function$
	SELECT array_agg(DISTINCT substr(name, place, 3))
	FROM lower(left($1, 100)) AS name, generate_series(1, length(name) - 2) AS place
	WHERE strpos(substr(name, place, 3), '*') = 0
$function$
