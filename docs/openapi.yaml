openapi: 3.1.0
info:
  description: The native API of an Assize server. See docs/reference/api.md for authentication, errors and pagination.
  title: Assize
  version: "1"
security:
  - token: []
paths:
  /v1/administrators:
    get:
      description: Needs the permission site:admin.
      operationId: listAdministrators
      parameters:
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PrincipalPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List site administrators
  /v1/administrators/{user}:
    delete:
      description: Needs the permission site:admin.
      operationId: dismissAdministrator
      parameters:
        - description: id of the user
          in: path
          name: user
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Remove a site administrator
    put:
      description: Needs the permission site:admin.
      operationId: appointAdministrator
      parameters:
        - description: id of the user
          in: path
          name: user
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Add a site administrator
  /v1/agent-pools/{pool}:
    delete:
      description: Needs the permission agent_pool:admin.
      operationId: deleteAgentPool
      parameters:
        - description: id of the agent pool
          in: path
          name: pool
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete an agent pool
  /v1/agent-pools/{pool}/agents:
    get:
      description: Needs the permission organisation:read.
      operationId: listAgents
      parameters:
        - description: id of the agent pool
          in: path
          name: pool
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AgentPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a pool's agents
  /v1/agent-pools/{pool}/scope:
    put:
      description: Needs the permission agent_pool:admin.
      operationId: setAgentPoolScope
      parameters:
        - description: id of the agent pool
          in: path
          name: pool
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                all_stacks:
                  type: boolean
                excluded:
                  description: ids of stacks that are never allowed
                  items:
                    type: string
                  type: array
                projects:
                  description: ids of allowed projects
                  items:
                    type: string
                  type: array
                stacks:
                  description: ids of allowed stacks
                  items:
                    type: string
                  type: array
              required:
                - all_stacks
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AgentPool'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Select the stacks that may use an agent pool
  /v1/agent-pools/{pool}/tokens:
    get:
      description: Needs the permission agent_pool:admin.
      operationId: listAgentTokens
      parameters:
        - description: id of the agent pool
          in: path
          name: pool
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AgentTokenPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a pool's tokens
    post:
      description: Needs the permission agent_pool:admin.
      operationId: createAgentToken
      parameters:
        - description: id of the agent pool
          in: path
          name: pool
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                description:
                  maxLength: 255
                  type: string
                expires:
                  description: expiry time; omit for a year, within the maximum lifetime
                  format: date-time
                  type: string
              type: object
        required: false
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AgentToken'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create an agent token
  /v1/agent-tokens/{token}:
    delete:
      description: Needs the permission agent_pool:admin.
      operationId: revokeAgentToken
      parameters:
        - description: id of the agent token
          in: path
          name: token
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Revoke an agent token
  /v1/deleted/{deleted}/state:
    get:
      description: Needs the permission organisation:admin.
      operationId: downloadDeleted
      parameters:
        - description: id of the deleted stack
          in: path
          name: deleted
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/octet-stream:
              schema: {}
          description: bytes
        default:
          $ref: '#/components/responses/Error'
      summary: Download a deleted stack's last state
  /v1/evidence-key:
    get:
      operationId: showEvidenceKey
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/EvidenceKey'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get the public key that verifies run evidence
    post:
      description: Needs the permission site:admin.
      operationId: replaceEvidenceKey
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/EvidenceKey'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Replace the key that signs run evidence
  /v1/issuer-keys:
    get:
      operationId: showIssuerKeys
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/IssuerKeys'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the keys that sign workload identity tokens
    post:
      description: Needs the permission site:admin.
      operationId: rotateIssuerKey
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                revoke:
                  description: delete all other keys and sign with the new one at once
                  type: boolean
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/IssuerKeys'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Rotate the key that signs workload identity tokens
  /v1/launch-controls:
    get:
      description: Needs the permission site:admin.
      operationId: showLaunchControls
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LaunchControls'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get the launch controls
    put:
      description: Needs the permission site:admin.
      operationId: setLaunchControls
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                only_stacks:
                  description: ids; pauses every other stack
                  items:
                    type: string
                  type: array
                pause_applies:
                  description: keep approved runs in the queue
                  type: boolean
                pause_runs:
                  description: refuse new runs
                  type: boolean
                reason:
                  maxLength: 255
                  type: string
                suspended:
                  description: ids of paused organisations
                  items:
                    type: string
                  type: array
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LaunchControls'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Pause or resume runs
  /v1/members/{member}:
    delete:
      description: Needs the permission member:admin.
      operationId: removeMember
      parameters:
        - description: id of the membership
          in: path
          name: member
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Remove a member or cancel an invitation
  /v1/notifications/{notification}:
    delete:
      description: Needs the permission stack:admin.
      operationId: deleteNotification
      parameters:
        - description: id of the notification
          in: path
          name: notification
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete a notification
    patch:
      description: Needs the permission stack:admin.
      operationId: changeNotification
      parameters:
        - description: id of the notification
          in: path
          name: notification
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                emails:
                  description: up to 50 addresses
                  items:
                    type: string
                  type: array
                enabled:
                  description: true for a new notification
                  type: boolean
                name:
                  description: renames it
                  type: string
                token:
                  description: signs generic requests; empty removes it
                  type: string
                triggers:
                  description: see docs/reference/notifications.md; a new notification gets those that need attention
                  items:
                    type: string
                  type: array
                url:
                  description: of the webhook
                  type: string
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Notification'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Change a notification
  /v1/notifications/{notification}/test:
    post:
      description: Needs the permission stack:admin.
      operationId: testNotification
      parameters:
        - description: id of the notification
          in: path
          name: notification
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Delivery'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Send a test message
  /v1/organisations:
    get:
      operationId: listOrganisations
      parameters:
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OrganisationPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the caller's organisations
    post:
      description: Needs the permission site:admin.
      operationId: createOrganisation
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                name:
                  description: 1 to 40 letters, digits, - and _
                  maxLength: 255
                  type: string
              required:
                - name
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Organisation'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create an organisation owned by the caller
  /v1/organisations/{organisation}:
    delete:
      description: Needs the permission organisation:admin.
      operationId: deleteOrganisation
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete an organisation and its contents; fails while a stack has state
    get:
      description: Needs the permission organisation:read.
      operationId: showOrganisation
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Organisation'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get an organisation by name
  /v1/organisations/{organisation}/agent-pools:
    get:
      description: Needs the permission organisation:read.
      operationId: listAgentPools
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AgentPoolPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List agent pools
    post:
      description: Needs the permission agent_pool:admin.
      operationId: createAgentPool
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                all_stacks:
                  type: boolean
                excluded:
                  description: ids of stacks that are never allowed
                  items:
                    type: string
                  type: array
                name:
                  description: 1 to 90 characters
                  maxLength: 255
                  type: string
                projects:
                  description: ids of allowed projects
                  items:
                    type: string
                  type: array
                stacks:
                  description: ids of allowed stacks
                  items:
                    type: string
                  type: array
              required:
                - all_stacks
                - name
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AgentPool'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create an agent pool
  /v1/organisations/{organisation}/audit:
    get:
      description: Needs the permission audit:read.
      operationId: listAudit
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AuditEntryPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List an organisation's audit entries, newest first
  /v1/organisations/{organisation}/audit/export:
    get:
      description: Needs the permission audit:read.
      operationId: exportAudit
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/jsonl:
              schema: {}
          description: bytes
        default:
          $ref: '#/components/responses/Error'
      summary: Export the audit log as JSON Lines, oldest first, for assize audit verify
  /v1/organisations/{organisation}/audit/head:
    get:
      description: Needs the permission audit:read.
      operationId: headAudit
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AuditHead'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get the newest audit entry, to record for later verification
  /v1/organisations/{organisation}/credential-profiles:
    get:
      description: Needs the permission organisation:read.
      operationId: listCredentialProfiles
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CredentialProfilePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List credential profiles by name
    post:
      description: Needs the permission organisation:admin.
      operationId: saveCredentialProfile
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                alias:
                  description: key in the aliases of the input variable tfc_CLOUD_dynamic_credentials
                  maxLength: 255
                  type: string
                apply:
                  description: the identity for approved applies
                  maxLength: 255
                  type: string
                cloud:
                  description: aws, azure or gcp
                  maxLength: 255
                  type: string
                name:
                  description: 1 to 90 letters, digits, - and _
                  maxLength: 255
                  type: string
                plan:
                  description: role ARN, client ID or service account email for plans
                  maxLength: 255
                  type: string
                project:
                  description: ID of the project that it covers
                  maxLength: 255
                  type: string
                provider:
                  description: 'gcp: full name of the workload identity provider'
                  maxLength: 255
                  type: string
                replace:
                  description: replace all settings of an existing profile with this name
                  type: boolean
                speculative:
                  description: the identity for plans of pull requests; they get none by default
                  maxLength: 255
                  type: string
                stack:
                  description: ID of the stack that it covers; without project or stack, it covers the organisation
                  maxLength: 255
                  type: string
                tenant:
                  description: 'azure: tenant ID'
                  maxLength: 255
                  type: string
              required:
                - apply
                - cloud
                - name
                - plan
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CredentialProfile'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Add or replace a credential profile
  /v1/organisations/{organisation}/credential-profiles/{profile}:
    delete:
      description: Needs the permission organisation:admin.
      operationId: deleteCredentialProfile
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: name of the profile
          in: path
          name: profile
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete a credential profile
    get:
      description: Needs the permission organisation:read.
      operationId: showCredentialProfile
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: name of the profile
          in: path
          name: profile
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CredentialProfile'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a credential profile and its trust policies
  /v1/organisations/{organisation}/credential-profiles/{profile}/verify:
    post:
      description: Needs the permission organisation:admin.
      operationId: verifyCredentialProfile
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: name of the profile
          in: path
          name: profile
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CredentialProfile'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Verify a credential profile with its cloud
  /v1/organisations/{organisation}/default-agent-pool:
    put:
      description: Needs the permission organisation:admin.
      operationId: setDefaultAgentPool
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                pool:
                  description: id; omit to remove the default
                  maxLength: 255
                  type: string
              type: object
        required: false
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Set the default agent pool
  /v1/organisations/{organisation}/deleted:
    get:
      description: Needs the permission organisation:admin.
      operationId: listDeleted
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeletedStackPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List deleted stacks that had state, newest first
  /v1/organisations/{organisation}/explorer/changes:
    get:
      description: Needs the permission run:read.
      operationId: searchChanges
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: terms that must all occur in the address or, with state:read, the ID, ARN, name or tags
          in: query
          name: q
          required: false
          schema:
            maxLength: 2048
            type: string
        - description: id of the only stack to search, or the name or key of deleted ones
          in: query
          name: stack
          required: false
          schema:
            maxLength: 255
            type: string
        - description: exact address of one resource
          in: query
          name: address
          required: false
          schema:
            maxLength: 2048
            type: string
        - description: a date in UTC, an RFC 3339 time, or an age such as 12h or 7d
          in: query
          name: since
          required: false
          schema:
            maxLength: 255
            type: string
        - description: like since; a date includes that day
          in: query
          name: until
          required: false
          schema:
            maxLength: 255
            type: string
        - description: id of a project
          in: query
          name: project
          required: false
          schema:
            maxLength: 255
            type: string
        - description: comma-separated KEY or KEY=VALUE, which must all match; quote a tag as in CSV
          in: query
          name: tags
          required: false
          schema:
            maxLength: 10240
            type: string
        - description: glob for the stack's name or its key in a repository
          in: query
          name: pattern
          required: false
          schema:
            maxLength: 255
            type: string
        - description: name of the stack's environment
          in: query
          name: environment
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ResourceChangePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List changes to resources, newest first
  /v1/organisations/{organisation}/explorer/duplicates:
    get:
      description: Needs the permission state:read.
      operationId: listDuplicates
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: id of a project
          in: query
          name: project
          required: false
          schema:
            maxLength: 255
            type: string
        - description: comma-separated KEY or KEY=VALUE, which must all match; quote a tag as in CSV
          in: query
          name: tags
          required: false
          schema:
            maxLength: 10240
            type: string
        - description: glob for the stack's name or its key in a repository
          in: query
          name: pattern
          required: false
          schema:
            maxLength: 255
            type: string
        - description: name of the stack's environment
          in: query
          name: environment
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DuplicatePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List cloud objects that several stacks manage
  /v1/organisations/{organisation}/explorer/resources:
    get:
      description: Needs the permission state:read.
      operationId: searchResources
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: terms that must all occur in the address, ID, ARN, name or tags
          in: query
          name: q
          required: false
          schema:
            maxLength: 2048
            type: string
        - description: id of the only stack to search
          in: query
          name: stack
          required: false
          schema:
            maxLength: 255
            type: string
        - description: id of a project
          in: query
          name: project
          required: false
          schema:
            maxLength: 255
            type: string
        - description: comma-separated KEY or KEY=VALUE, which must all match; quote a tag as in CSV
          in: query
          name: tags
          required: false
          schema:
            maxLength: 10240
            type: string
        - description: glob for the stack's name or its key in a repository
          in: query
          name: pattern
          required: false
          schema:
            maxLength: 255
            type: string
        - description: name of the stack's environment
          in: query
          name: environment
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/IndexedResourcePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Find resources by ID, ARN, name, tag or address
  /v1/organisations/{organisation}/explorer/status:
    get:
      description: Needs the permission run:read.
      operationId: showIndexStatus
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/IndexStatus'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get the stacks that the Explorer's answers can miss
  /v1/organisations/{organisation}/explorer/versions:
    get:
      description: Needs the permission run:read.
      operationId: searchVersions
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: terms that must all occur in the name or version
          in: query
          name: q
          required: false
          schema:
            maxLength: 2048
            type: string
        - description: provider, module or tool
          in: query
          name: kind
          required: false
          schema:
            maxLength: 255
            type: string
        - description: a version, or its first components such as 5 or 5.31
          in: query
          name: version
          required: false
          schema:
            maxLength: 255
            type: string
        - description: instead of the matches, list the uses whose version is unknown or cannot be compared
          in: query
          name: unknown_version
          required: false
          schema:
            type: boolean
        - description: id of the only stack to search
          in: query
          name: stack
          required: false
          schema:
            maxLength: 255
            type: string
        - description: id of a project
          in: query
          name: project
          required: false
          schema:
            maxLength: 255
            type: string
        - description: comma-separated KEY or KEY=VALUE, which must all match; quote a tag as in CSV
          in: query
          name: tags
          required: false
          schema:
            maxLength: 10240
            type: string
        - description: glob for the stack's name or its key in a repository
          in: query
          name: pattern
          required: false
          schema:
            maxLength: 255
            type: string
        - description: name of the stack's environment
          in: query
          name: environment
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VersionUsePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Find the stacks that use a provider, module or tool version
  /v1/organisations/{organisation}/forge-syncs:
    post:
      description: Needs the permission forge:admin.
      operationId: syncForge
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                forge:
                  description: name of the forge; optional if there is only one
                  maxLength: 255
                  type: string
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ForgeSync'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Sync a forge and list the repositories that it can access
  /v1/organisations/{organisation}/forges:
    get:
      description: Needs the permission forge:admin.
      operationId: listForges
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ForgePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List forges by name
    post:
      description: Needs the permission forge:admin.
      operationId: saveForge
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                app_id:
                  description: 'GitHub: App ID'
                  maximum: 255
                  minimum: 0
                  type: integer
                client_id:
                  description: of the OAuth client; enables sign-in; only for site administrators
                  maxLength: 255
                  type: string
                client_secret:
                  description: required with client_id
                  maxLength: 255
                  type: string
                disable_sign_in:
                  description: turns sign-in off
                  type: boolean
                kind:
                  description: github, gitlab or gitea
                  maxLength: 255
                  type: string
                name:
                  description: 1 to 90 letters, digits, - and _
                  maxLength: 255
                  type: string
                private_key:
                  description: 'GitHub: in PEM format'
                  maxLength: 16000
                  type: string
                token:
                  description: 'GitLab and Gitea: access token'
                  maxLength: 255
                  type: string
                trust_emails:
                  description: 'GitHub Enterprise Server, self-managed GitLab and Gitea: sign-in accepts unverified email addresses'
                  type: boolean
                url:
                  description: of the web interface; by default https://github.com or https://gitlab.com
                  maxLength: 255
                  type: string
                webhook_secret:
                  description: 'GitHub: webhook secret'
                  maxLength: 255
                  type: string
              required:
                - kind
                - name
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Forge'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Add a forge, or replace its credentials
  /v1/organisations/{organisation}/forges/{forge}:
    delete:
      description: Needs the permission forge:admin.
      operationId: deleteForge
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: name of the forge
          in: path
          name: forge
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete a forge that has no connected repositories
  /v1/organisations/{organisation}/grants:
    delete:
      description: Needs the permission stack:admin.
      operationId: takeGrant
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: role currently held in this scope
          in: query
          name: role
          required: false
          schema:
            maxLength: 255
            type: string
        - description: id of a user or a team
          in: query
          name: holder
          required: false
          schema:
            maxLength: 255
            type: string
        - description: id of a project of the organisation
          in: query
          name: project
          required: false
          schema:
            maxLength: 255
            type: string
        - description: id of a stack in the organisation
          in: query
          name: stack
          required: false
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Revoke a role; requires the same permissions as granting it
    get:
      description: Needs the permission stack:read.
      operationId: listGrants
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: id of a project in the organisation
          in: query
          name: project
          required: false
          schema:
            maxLength: 255
            type: string
        - description: id of a stack in the organisation
          in: query
          name: stack
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GrantPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the visible grants on an organisation, project or stack
    put:
      description: Needs the permission stack:admin.
      operationId: giveGrant
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                holder:
                  description: id of a user or a team
                  maxLength: 255
                  type: string
                project:
                  description: id of a project of the organisation
                  maxLength: 255
                  type: string
                role:
                  description: reader, state-reader, planner, applier, maintainer or owner, optionally with more permissions, as in applier+variable:write
                  maxLength: 255
                  type: string
                stack:
                  description: id of a stack in the organisation
                  maxLength: 255
                  type: string
              required:
                - holder
                - role
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Grant'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Grant a role no higher than the caller's; requires project:admin on a project and organisation:grant on the organisation
  /v1/organisations/{organisation}/links:
    delete:
      description: Needs the permission stack:admin.
      operationId: deleteLink
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: stack, policy-set or module
          in: query
          name: kind
          required: false
          schema:
            maxLength: 255
            type: string
        - description: for a module, NAME/PROVIDER
          in: query
          name: name
          required: false
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Unlink a stack, or with the owner role a policy set or module, from its repository
    get:
      description: Needs the permission stack:read.
      operationId: listLinks
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LinkPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the stacks, policy sets and modules that follow a repository
    put:
      description: Needs the permission stack:admin.
      operationId: saveLink
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                always_trigger:
                  type: boolean
                branch:
                  description: empty for the default branch
                  type: string
                directory:
                  type: string
                kind:
                  description: stack, policy-set or module
                  maxLength: 255
                  type: string
                name:
                  description: for a module, NAME/PROVIDER
                  maxLength: 255
                  type: string
                repository:
                  description: owner/name; it can be connected later
                  maxLength: 255
                  type: string
                skip_submodules:
                  description: leave the repository's submodules out
                  type: boolean
                tag_prefix:
                  description: precedes the version in a module's tags
                  type: string
                tags_regex:
                  description: a stack runs on matching tags instead of pushes
                  type: string
                trigger_patterns:
                  description: at most 200 globs; they replace the prefixes
                  items:
                    type: string
                  type: array
                trigger_prefixes:
                  description: at most 200 paths; they replace the patterns
                  items:
                    type: string
                  type: array
              required:
                - kind
                - name
                - repository
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Link'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Link a stack, or with the owner role a policy set or module, to a repository
  /v1/organisations/{organisation}/members:
    get:
      description: Needs the permission organisation:read.
      operationId: listMembers
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MemberPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List an organisation's members and invitations
    post:
      description: Needs the permission member:admin.
      operationId: inviteMember
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                email:
                  description: ASCII email address, verified by the identity provider at sign-in
                  maxLength: 255
                  type: string
                teams:
                  description: ids of the teams to join
                  items:
                    type: string
                  type: array
              required:
                - email
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Member'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Invite a user by email address
  /v1/organisations/{organisation}/migration-copies:
    get:
      description: Needs the permission stack:create.
      operationId: listMigrationCopies
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MigrationCopyPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List what migrations have copied
    patch:
      description: Needs the permission stack:create.
      operationId: saveMigrationCopies
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                copies:
                  items:
                    $ref: '#/components/schemas/MigrationCopy'
                  type: array
              required:
                - copies
              type: object
        required: true
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Record what a migration has copied
  /v1/organisations/{organisation}/modules:
    get:
      description: Needs the permission run:read.
      operationId: listModules
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: part of the module's key
          in: query
          name: q
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ModulePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List modules and their consumers
  /v1/organisations/{organisation}/overview:
    get:
      description: Needs the permission run:read.
      operationId: showOverview
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Overview'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List waiting, failed and drifted runs and locked stacks
  /v1/organisations/{organisation}/policy-attachments:
    get:
      description: Needs the permission policy:read.
      operationId: listPolicyAttachments
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: only those that cover this project or one of its stacks
          in: query
          name: project
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PolicyAttachmentPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the policy attachments in an organisation
    post:
      description: Needs the permission policy:admin.
      operationId: attachPolicy
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: makes the request safe to repeat for 24 hours
          in: header
          name: Idempotency-Key
          required: false
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                enforcement_mode:
                  description: advisory, soft_mandatory or hard_mandatory
                  maxLength: 255
                  type: string
                forbid_auto_override:
                  description: 'has no effect: -auto-approve never overrides'
                  type: boolean
                policy_set_id:
                  description: if given, must be the version's set
                  maxLength: 255
                  type: string
                policy_version_id:
                  maxLength: 255
                  type: string
                project:
                  description: id of a project; omit for the whole organisation
                  maxLength: 255
                  type: string
                replace:
                  description: atomically replace the set's attachment to the same target
                  type: boolean
              required:
                - enforcement_mode
                - policy_version_id
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PolicyAttachment'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Attach a policy version to an organisation or project
  /v1/organisations/{organisation}/policy-sets:
    get:
      description: Needs the permission policy:read.
      operationId: listPolicySets
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PolicySetPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List policy sets by name
    post:
      description: Needs the permission policy:admin.
      operationId: createPolicySet
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: makes the request safe to repeat for 24 hours
          in: header
          name: Idempotency-Key
          required: false
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                name:
                  description: 1 to 90 letters, digits, - and _
                  maxLength: 255
                  type: string
              required:
                - name
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PolicySet'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create a policy set
  /v1/organisations/{organisation}/projects:
    get:
      description: Needs the permission project:read.
      operationId: listProjects
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ProjectPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the projects visible to the caller
    post:
      description: Needs the permission project:admin.
      operationId: createProject
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                name:
                  description: 1 to 40 letters, digits, -, _ and single spaces between words
                  maxLength: 255
                  type: string
              required:
                - name
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Project'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create a project
  /v1/organisations/{organisation}/registry-modules:
    get:
      description: Needs the permission module:read.
      operationId: listRegistryModules
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RegistryModulePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List private modules
  /v1/organisations/{organisation}/registry-modules/{module}/{provider}:
    delete:
      description: Needs the permission module:admin.
      operationId: deleteModule
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: name of the module
          in: path
          name: module
          required: true
          schema:
            maxLength: 255
            type: string
        - description: its main provider, such as aws
          in: path
          name: provider
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete a module
  /v1/organisations/{organisation}/registry-modules/{module}/{provider}/{version}:
    delete:
      description: Needs the permission module:admin.
      operationId: deleteModuleVersion
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: name of the module
          in: path
          name: module
          required: true
          schema:
            maxLength: 255
            type: string
        - description: its main provider, such as aws
          in: path
          name: provider
          required: true
          schema:
            maxLength: 255
            type: string
        - description: semantic version, such as 1.2.3
          in: path
          name: version
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete a version of a module
    put:
      description: Needs the permission module:admin.
      operationId: publishModule
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: name of the module
          in: path
          name: module
          required: true
          schema:
            maxLength: 255
            type: string
        - description: its main provider, such as aws
          in: path
          name: provider
          required: true
          schema:
            maxLength: 255
            type: string
        - description: semantic version, such as 1.2.3
          in: path
          name: version
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/gzip:
            schema: {}
        description: tar.gz of the module's directory
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RegistryModule'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Publish a version of a module
  /v1/organisations/{organisation}/releases:
    get:
      description: Needs the permission run:read.
      operationId: listReleases
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/WaitingReleases'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the releases that wait for a promotion
  /v1/organisations/{organisation}/repositories:
    get:
      description: Needs the permission run:read.
      operationId: listRepositories
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RepositoryPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List connected repositories by name
    post:
      description: Needs the permission organisation:admin.
      operationId: connectRepository
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                executor:
                  description: sandbox (the default) or actions
                  maxLength: 255
                  type: string
                forge:
                  description: name of the forge; optional if there is only one
                  maxLength: 255
                  type: string
                name:
                  description: owner/name
                  maxLength: 255
                  type: string
                plan_only:
                  description: true only plans a new repository, and false turns its applies on; if omitted, it keeps its value
                  type: boolean
                project:
                  description: ID of a project; the default project if omitted
                  maxLength: 255
                  type: string
                secrets:
                  description: chosen (the default), always or after-approval; if omitted, a connected repository keeps its value
                  maxLength: 255
                  type: string
              required:
                - name
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Repository'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Connect a repository to a project
  /v1/organisations/{organisation}/runs:
    get:
      description: Needs the permission run:read.
      operationId: listOrganisationRuns
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: comma-separated statuses
          in: query
          name: status
          required: false
          schema:
            maxLength: 255
            type: string
        - description: id of a project
          in: query
          name: project
          required: false
          schema:
            maxLength: 255
            type: string
        - description: comma-separated KEY or KEY=VALUE, which must all match; quote a tag as in CSV
          in: query
          name: tags
          required: false
          schema:
            maxLength: 10240
            type: string
        - description: glob for the stack's name or its key in a repository
          in: query
          name: pattern
          required: false
          schema:
            maxLength: 255
            type: string
        - description: name of the stack's environment
          in: query
          name: environment
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RunPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List an organisation's runs
  /v1/organisations/{organisation}/ssh-keys:
    get:
      description: Needs the permission ssh_key:read.
      operationId: listSSHKeys
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SSHKeyPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List SSH keys
    post:
      description: Needs the permission ssh_key:admin.
      operationId: createSSHKey
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                name:
                  maxLength: 255
                  type: string
                pull_requests:
                  description: the plans of unapproved pull requests get it
                  type: boolean
                value:
                  description: private key in OpenSSH or PEM format, without a passphrase
                  maxLength: 65536
                  type: string
              required:
                - name
                - value
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SSHKey'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Store an SSH key
  /v1/organisations/{organisation}/stacks:
    get:
      description: Needs the permission stack:read.
      operationId: listStacks
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: case-insensitive substring of the name
          in: query
          name: search
          required: false
          schema:
            maxLength: 255
            type: string
        - description: id of a project
          in: query
          name: project
          required: false
          schema:
            maxLength: 255
            type: string
        - description: comma-separated KEY or KEY=VALUE, which must all match; quote a tag as in CSV
          in: query
          name: tags
          required: false
          schema:
            maxLength: 10240
            type: string
        - description: glob for the stack's name or its key in a repository
          in: query
          name: pattern
          required: false
          schema:
            maxLength: 255
            type: string
        - description: name of the stack's environment
          in: query
          name: environment
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StackPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the stacks visible to the caller, sorted by name
    post:
      description: Needs the permission stack:create.
      operationId: createStack
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                execution_mode:
                  description: local or remote; omit for the default
                  maxLength: 255
                  type: string
                name:
                  description: 1 to 90 letters, digits, - and _
                  maxLength: 255
                  type: string
                project:
                  description: id of the project; omit for the default project
                  maxLength: 255
                  type: string
              required:
                - name
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Stack'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create a stack
  /v1/organisations/{organisation}/stacks/{name}:
    get:
      description: Needs the permission stack:read.
      operationId: findStack
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: 'name of the stack, or its key: PATH[:INSTANCE] or OWNER/NAME//PATH[:INSTANCE], with each slash as %2F'
          in: path
          name: name
          required: true
          schema:
            maxLength: 1000
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Stack'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a stack by name or key
  /v1/organisations/{organisation}/takeovers:
    get:
      description: Needs the permission stack:read.
      operationId: listTakeovers
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TakeoverPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the existing stacks that repositories ask to take over
  /v1/organisations/{organisation}/teams:
    get:
      description: Needs the permission organisation:read.
      operationId: listTeams
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TeamPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List an organisation's teams
    post:
      description: Needs the permission team:admin.
      operationId: createTeam
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                name:
                  description: 1 to 90 letters, digits, -, _ and single spaces between words
                  maxLength: 255
                  type: string
              required:
                - name
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Team'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create a team
  /v1/organisations/{organisation}/unenforced-stacks:
    get:
      description: Needs the permission policy:read.
      operationId: listUnenforcedStacks
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UnenforcedStacks'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the local stacks that a mandatory policy or required approvals cover
  /v1/organisations/{organisation}/users:
    post:
      description: Needs the permission organisation:admin.
      operationId: createMember
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                expires:
                  description: token expiry time; omit for 90 days
                  format: date-time
                  type: string
                name:
                  description: user name, without @
                  maxLength: 255
                  type: string
                teams:
                  description: ids of the teams to join
                  items:
                    type: string
                  type: array
              required:
                - name
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Member'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create a user without single sign-on; also requires site:admin, and returns the first token once
  /v1/organisations/{organisation}/variable-sets:
    get:
      description: Needs the permission variable_set:read.
      operationId: listVariableSets
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VariableSetPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List variable sets
    post:
      description: Needs the permission variable_set:write.
      operationId: createVariableSet
      parameters:
        - description: name of the organisation
          in: path
          name: organisation
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                description:
                  maxLength: 4096
                  type: string
                global:
                  description: all stacks of its owner get it
                  type: boolean
                name:
                  maxLength: 255
                  type: string
                priority:
                  description: its values win over those of a stack
                  type: boolean
                project:
                  description: id of the project that owns it; omit for the organisation
                  maxLength: 255
                  type: string
                projects:
                  description: ids of projects
                  items:
                    type: string
                  type: array
                stacks:
                  description: ids of stacks
                  items:
                    type: string
                  type: array
              required:
                - name
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VariableSet'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create a variable set
  /v1/pauses:
    get:
      operationId: listPauses
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Pauses'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the pauses in force
    post:
      description: Needs the permission site:admin.
      operationId: createPause
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                only_stacks:
                  description: ids; pauses every other stack
                  items:
                    type: string
                  type: array
                pause_applies:
                  description: keep approved runs in the queue
                  type: boolean
                pause_runs:
                  description: refuse new runs
                  type: boolean
                reason:
                  maxLength: 255
                  type: string
                selection:
                  $ref: '#/components/schemas/PauseSelection'
                  description: limits pause_runs and pause_applies to these stacks
                suspended:
                  description: ids of paused organisations
                  items:
                    type: string
                  type: array
              type: object
        required: false
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Pause'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Add a pause
  /v1/pauses/{pause}:
    delete:
      description: Needs the permission site:admin.
      operationId: endPause
      parameters:
        - description: id of the pause
          in: path
          name: pause
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: End one pause
  /v1/policy-attachments/{attachment}:
    delete:
      description: Needs the permission policy:admin.
      operationId: detachPolicy
      parameters:
        - description: id of the attachment
          in: path
          name: attachment
          required: true
          schema:
            maxLength: 255
            type: string
        - description: makes the request safe to repeat for 24 hours
          in: header
          name: Idempotency-Key
          required: false
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Remove a policy attachment
  /v1/policy-sets/{set}:
    delete:
      description: Needs the permission policy:admin.
      operationId: deletePolicySet
      parameters:
        - description: id of the policy set
          in: path
          name: set
          required: true
          schema:
            maxLength: 255
            type: string
        - description: makes the request safe to repeat for 24 hours
          in: header
          name: Idempotency-Key
          required: false
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete a policy set that is not attached
  /v1/policy-sets/{set}/versions:
    get:
      description: Needs the permission policy:read.
      operationId: listPolicyVersions
      parameters:
        - description: id of the policy set
          in: path
          name: set
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PolicyVersionPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a policy set's versions, newest first
    post:
      description: Needs the permission policy:admin.
      operationId: publishPolicyVersion
      parameters:
        - description: id of the policy set
          in: path
          name: set
          required: true
          schema:
            maxLength: 255
            type: string
        - description: makes the request safe to repeat for 24 hours
          in: header
          name: Idempotency-Key
          required: false
          schema:
            maxLength: 255
            type: string
        - description: set by the HTTP client
          in: header
          name: Content-Length
          required: false
          schema:
            maximum: 9007199254740991
            minimum: 0
            type: integer
      requestBody:
        content:
          application/gzip:
            schema: {}
        description: a .tar.gz of at most 100 MiB; see docs/guides/policy-sets.md
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PolicyVersion'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Upload a new version of a policy set and queue its build
  /v1/policy-versions/{version}:
    get:
      description: Needs the permission policy:read.
      operationId: showPolicyVersion
      parameters:
        - description: id of the policy version
          in: path
          name: version
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PolicyVersion'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a policy version and the result of its build
  /v1/policy-versions/{version}/artifacts/{name}:
    get:
      description: Needs the permission policy:admin.
      operationId: downloadPolicyArtifact
      parameters:
        - description: id of the policy version
          in: path
          name: version
          required: true
          schema:
            maxLength: 255
            type: string
        - description: source or tests
          in: path
          name: name
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/octet-stream:
              schema: {}
          description: bytes
        default:
          $ref: '#/components/responses/Error'
      summary: Download a policy version's source archive or test results
  /v1/policy-versions/{version}/replay:
    get:
      description: Needs the permission policy:admin.
      operationId: replayPolicyVersion
      parameters:
        - description: id of the policy version
          in: path
          name: version
          required: true
          schema:
            maxLength: 255
            type: string
        - description: id of a stack; omit for the whole organisation
          in: query
          name: stack
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplayedPlanPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Evaluate a policy version against stored plans; a page can be short or empty
  /v1/projects/{project}:
    delete:
      description: Needs the permission project:delete.
      operationId: deleteProject
      parameters:
        - description: id of the project
          in: path
          name: project
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete an empty project
  /v1/projects/{project}/notifications:
    get:
      description: Needs the permission stack:admin.
      operationId: listProjectNotifications
      parameters:
        - description: id of the project
          in: path
          name: project
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/NotificationPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a project's notifications
    post:
      description: Needs the permission stack:admin.
      operationId: createProjectNotification
      parameters:
        - description: id of the project
          in: path
          name: project
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                emails:
                  description: up to 50 addresses
                  items:
                    type: string
                  type: array
                enabled:
                  description: true for a new notification
                  type: boolean
                name:
                  maxLength: 255
                  type: string
                token:
                  description: signs generic requests; empty removes it
                  type: string
                triggers:
                  description: see docs/reference/notifications.md; a new notification gets those that need attention
                  items:
                    type: string
                  type: array
                type:
                  description: generic, slack, microsoft-teams or email
                  maxLength: 255
                  type: string
                url:
                  description: of the webhook
                  type: string
              required:
                - name
                - type
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Notification'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create a notification for a project
  /v1/projects/{project}/variables:
    get:
      description: Needs the permission variable:read.
      operationId: listProjectVariables
      parameters:
        - description: id of the project
          in: path
          name: project
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VariablePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a project's variables
    patch:
      description: Needs the permission variable:write.
      operationId: changeProjectVariables
      parameters:
        - description: id of the project
          in: path
          name: project
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                allow:
                  description: sensitive variables to give to the plans of unapproved pull requests
                  items:
                    $ref: '#/components/schemas/VariableName'
                  type: array
                delete:
                  items:
                    $ref: '#/components/schemas/VariableName'
                  type: array
                disallow:
                  description: sensitive variables to withhold from those plans
                  items:
                    $ref: '#/components/schemas/VariableName'
                  type: array
                set:
                  items:
                    $ref: '#/components/schemas/VariableValue'
                  type: array
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChangedVariables'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Set and delete variables of a project
  /v1/quarantine/{quarantined}:
    get:
      description: Needs the permission state:recover.
      operationId: showQuarantined
      parameters:
        - description: id of the quarantined upload
          in: path
          name: quarantined
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Quarantined'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a quarantined upload's metadata
  /v1/quarantine/{quarantined}/import:
    post:
      description: Needs the permission state:recover.
      operationId: importQuarantined
      parameters:
        - description: id of the quarantined upload
          in: path
          name: quarantined
          required: true
          schema:
            maxLength: 255
            type: string
        - description: lock key, if the lock has one
          in: query
          name: key
          required: false
          schema:
            maxLength: 255
            type: string
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StateVersion'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Import a quarantined upload as the current state; the caller must hold the lock
  /v1/quarantine/{quarantined}/state:
    get:
      description: Needs the permission state:recover.
      operationId: downloadQuarantined
      parameters:
        - description: id of the quarantined upload
          in: path
          name: quarantined
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/octet-stream:
              schema: {}
          description: bytes
        default:
          $ref: '#/components/responses/Error'
      summary: Download a quarantined upload
  /v1/repositories/{repository}:
    delete:
      description: Needs the permission organisation:admin.
      operationId: disconnectRepository
      parameters:
        - description: ID of the repository
          in: path
          name: repository
          required: true
          schema:
            maxLength: 255
            type: string
        - description: also if pull requests hold locks
          in: query
          name: force
          required: false
          schema:
            type: boolean
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Disconnect a repository and delete its rollouts
  /v1/repositories/{repository}/drift:
    post:
      description: Needs the permission run:plan.
      operationId: startDrift
      parameters:
        - description: id of the repository
          in: path
          name: repository
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Check a repository for drift
  /v1/repositories/{repository}/graph:
    get:
      description: Needs the permission run:read.
      operationId: showRepositoryGraph
      parameters:
        - description: id of the repository
          in: path
          name: repository
          required: true
          schema:
            maxLength: 255
            type: string
        - description: 7 to 40 digits of one of the last 100 planned commits; omit for the default branch
          in: query
          name: ref
          required: false
          schema:
            maxLength: 255
            type: string
        - description: also list each stack's lock and pause, and whether it has a state
          in: query
          name: guards
          required: false
          schema:
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RepositoryGraph'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a repository's graph and stacks
  /v1/repositories/{repository}/sources:
    get:
      description: Needs the permission run:read.
      operationId: showRepositorySources
      parameters:
        - description: ID of the repository
          in: path
          name: repository
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RepositorySources'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the allowed sources of a repository's modules, submodules and LFS files
    patch:
      description: Needs the permission organisation:admin.
      operationId: changeRepositorySources
      parameters:
        - description: ID of the repository
          in: path
          name: repository
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                allow:
                  description: each is OWNER/NAME or OWNER/* on the repository's forge, or a URL
                  items:
                    type: string
                  type: array
                disallow:
                  description: entries to remove, in the same forms
                  items:
                    type: string
                  type: array
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RepositorySources'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Allow or disallow sources of a repository's modules, submodules and LFS files
  /v1/repositories/{repository}/variables:
    get:
      description: Needs the permission variable:read.
      operationId: listRepositoryVariables
      parameters:
        - description: id of the repository
          in: path
          name: repository
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VariablePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a repository's variables
    patch:
      description: Needs the permission variable:write.
      operationId: changeRepositoryVariables
      parameters:
        - description: id of the repository
          in: path
          name: repository
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                allow:
                  description: sensitive variables to give to the plans of unapproved pull requests
                  items:
                    $ref: '#/components/schemas/VariableName'
                  type: array
                delete:
                  items:
                    $ref: '#/components/schemas/VariableName'
                  type: array
                disallow:
                  description: sensitive variables to withhold from those plans
                  items:
                    $ref: '#/components/schemas/VariableName'
                  type: array
                set:
                  items:
                    $ref: '#/components/schemas/VariableValue'
                  type: array
                stacks:
                  description: a key, directory or glob; all stacks if omitted
                  maxLength: 255
                  type: string
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChangedVariables'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Set and delete variables of a repository
  /v1/restore:
    get:
      description: Needs the permission site:admin.
      operationId: showRestore
      parameters:
        - description: compare only this OWNER/NAME
          in: query
          name: repository
          required: false
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Restore'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the changes since a restored server's backup
  /v1/rollouts:
    get:
      description: Needs the permission run:read.
      operationId: listRollouts
      parameters:
        - description: name of the organisation; required without repository
          in: query
          name: organisation
          required: false
          schema:
            maxLength: 255
            type: string
        - description: id of a repository
          in: query
          name: repository
          required: false
          schema:
            maxLength: 255
            type: string
        - description: ""
          in: query
          name: pull_request
          required: false
          schema:
            maximum: 2000000000
            minimum: 0
            type: integer
        - description: ""
          in: query
          name: status
          required: false
          schema:
            maxLength: 255
            type: string
        - description: ""
          in: query
          name: kind
          required: false
          schema:
            maxLength: 255
            type: string
        - description: ""
          in: query
          name: commit
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RolloutPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List rollouts
  /v1/rollouts/{rollout}:
    get:
      description: Needs the permission run:read.
      operationId: showRollout
      parameters:
        - description: id of the rollout
          in: path
          name: rollout
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rollout'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a rollout
  /v1/rollouts/{rollout}/apply:
    post:
      description: Needs the permission run:apply.
      operationId: applyRollout
      parameters:
        - description: id of the latest rollout of the kind push
          in: path
          name: rollout
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                environments:
                  description: names; omit for all
                  items:
                    type: string
                  type: array
                releases:
                  description: numbers of the pull requests to promote; without them, held stacks are left out
                  items:
                    type: integer
                  type: array
                stacks:
                  description: keys; omit for all
                  items:
                    type: string
                  type: array
              type: object
        required: false
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Apply the default branch
  /v1/rollouts/{rollout}/approve:
    post:
      description: Needs the permission run:apply.
      operationId: approveRollout
      parameters:
        - description: id of the latest rollout of the kind push
          in: path
          name: rollout
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Approve the default branch's plans
  /v1/rollouts/{rollout}/checks:
    post:
      description: Needs the permission run:apply.
      operationId: setRolloutCheck
      parameters:
        - description: id of the rollout
          in: path
          name: rollout
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                details:
                  description: plain text of up to 10,000 characters
                  maxLength: 40000
                  type: string
                key:
                  description: of the stack
                  maxLength: 4096
                  type: string
                name:
                  maxLength: 255
                  type: string
                status:
                  description: pass, warn or fail
                  maxLength: 255
                  type: string
                summary:
                  maxLength: 8000
                  type: string
                url:
                  maxLength: 500
                  type: string
              required:
                - key
                - name
                - status
              type: object
        required: true
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Report a named check
  /v1/rollouts/{rollout}/replay:
    post:
      description: Needs the permission run:read.
      operationId: replayApprovalRules
      parameters:
        - description: id of the rollout
          in: path
          name: rollout
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                settings:
                  description: the text of an assize.yaml with approval_rules
                  maxLength: 500000
                  type: string
              required:
                - settings
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RuleDecision'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Replay approval rules on a rollout
  /v1/rollouts/{rollout}/rerun:
    post:
      description: Needs the permission run:plan.
      operationId: rerunRollout
      parameters:
        - description: id of the rollout
          in: path
          name: rollout
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Plan a rollout again
  /v1/rollouts/{rollout}/unlock:
    post:
      description: Needs the permission run:apply.
      operationId: unlockRollout
      parameters:
        - description: id of the pull request's latest rollout
          in: path
          name: rollout
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                reason:
                  maxLength: 8000
                  type: string
                stacks:
                  description: keys; omit for all
                  items:
                    type: string
                  type: array
              type: object
        required: false
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Release a pull request's locks
  /v1/run-triggers/{trigger}:
    delete:
      description: Needs the permission stack:admin.
      operationId: deleteRunTrigger
      parameters:
        - description: id of the run trigger
          in: path
          name: trigger
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete a run trigger
  /v1/runs/{run}:
    get:
      description: Needs the permission run:read.
      operationId: showRun
      parameters:
        - description: id of the run
          in: path
          name: run
          required: true
          schema:
            maxLength: 255
            type: string
        - description: wait up to 10 seconds for the run to leave this status
          in: query
          name: while
          required: false
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Run'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a run
  /v1/runs/{run}/approvals:
    post:
      description: Needs the permission run:apply.
      operationId: approveRun
      parameters:
        - description: id of the run
          in: path
          name: run
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                comment:
                  maxLength: 8000
                  type: string
                plan_digest:
                  description: refuse unless the run has this plan
                  maxLength: 255
                  type: string
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Run'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Approve a run
  /v1/runs/{run}/attempts:
    get:
      description: Needs the permission run:read.
      operationId: listAttempts
      parameters:
        - description: id of the run
          in: path
          name: run
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Attempts'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a run's attempts
  /v1/runs/{run}/cancel:
    post:
      description: Needs the permission run:apply.
      operationId: cancelRun
      parameters:
        - description: id of the run
          in: path
          name: run
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                comment:
                  maxLength: 8000
                  type: string
                force:
                  description: kill an apply that ignored an earlier cancel
                  type: boolean
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Run'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Cancel a run; force requires state:force_unlock
  /v1/runs/{run}/changes:
    get:
      description: Needs the permission run:read.
      operationId: showRunChanges
      parameters:
        - description: id of the run
          in: path
          name: run
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RunChanges'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the addresses that a run's plan changes
  /v1/runs/{run}/comments:
    post:
      description: Needs the permission run:plan.
      operationId: commentOnRun
      parameters:
        - description: id of the run
          in: path
          name: run
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                comment:
                  maxLength: 8000
                  type: string
              required:
                - comment
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Run'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Comment on a run
  /v1/runs/{run}/discard:
    post:
      description: Needs the permission run:apply.
      operationId: discardRun
      parameters:
        - description: id of the run
          in: path
          name: run
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                comment:
                  maxLength: 8000
                  type: string
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Run'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Discard a run; your own requires only run:plan
  /v1/runs/{run}/evidence:
    get:
      description: Needs the permission run:read.
      operationId: showEvidence
      parameters:
        - description: id of the run
          in: path
          name: run
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Evidence'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Export signed evidence for a run that has ended
  /v1/runs/{run}/logs/{phase}:
    get:
      description: Needs the permission run:read.
      operationId: readRunLog
      parameters:
        - description: id of the run
          in: path
          name: run
          required: true
          schema:
            maxLength: 255
            type: string
        - description: plan or apply
          in: path
          name: phase
          required: true
          schema:
            maxLength: 255
            type: string
        - description: ""
          in: query
          name: offset
          required: false
          schema:
            maximum: 200000000
            minimum: 0
            type: integer
        - description: wait up to 10 seconds for output
          in: query
          name: wait
          required: false
          schema:
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RunLog'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Read a run's plan or apply log
  /v1/runs/{run}/policy:
    get:
      description: Needs the permission run:read.
      operationId: showRunPolicy
      parameters:
        - description: id of the run
          in: path
          name: run
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RunPolicy'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a run's policy snapshot, results and overrides
  /v1/runs/{run}/policy-overrides:
    post:
      description: Needs the permission policy:override_soft.
      operationId: overrideRun
      parameters:
        - description: id of the run
          in: path
          name: run
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                expires_at:
                  description: at most 24 hours away
                  format: date-time
                  type: string
                justification:
                  description: 1 to 2,000 characters
                  maxLength: 8000
                  type: string
                policy_result_digest:
                  maxLength: 255
                  type: string
              required:
                - expires_at
                - justification
                - policy_result_digest
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Run'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Override a soft-mandatory policy failure
  /v1/runs/{run}/recover:
    post:
      description: Needs the permission state:recover.
      operationId: recoverRun
      parameters:
        - description: id of the run
          in: path
          name: run
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                import_emergency_state:
                  type: boolean
                reason:
                  maxLength: 8000
                  type: string
                state_version:
                  description: id of the current state version, which you have checked; empty if there is none
                  maxLength: 255
                  type: string
              required:
                - reason
                - state_version
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Run'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Recover an uncertain run
  /v1/secret-readers:
    get:
      description: Needs the permission variable:read.
      operationId: showSecretReaders
      parameters:
        - description: id of the stack, project, repository or variable set
          in: query
          name: of
          required: false
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SecretReaders'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Show whose unapproved pull requests get all of an object's secrets
  /v1/ssh-keys/{key}:
    delete:
      description: Needs the permission ssh_key:admin.
      operationId: deleteSSHKey
      parameters:
        - description: id of the SSH key
          in: path
          name: key
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete an SSH key
    patch:
      description: Needs the permission ssh_key:admin.
      operationId: changeSSHKey
      parameters:
        - description: id of the SSH key
          in: path
          name: key
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                pull_requests:
                  description: the plans of unapproved pull requests get it
                  type: boolean
              required:
                - pull_requests
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SSHKey'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Choose whether unapproved pull requests get an SSH key
    put:
      description: Needs the permission ssh_key:admin.
      operationId: replaceSSHKey
      parameters:
        - description: id of the SSH key
          in: path
          name: key
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                value:
                  description: a private key without a passphrase, in OpenSSH or PEM format
                  maxLength: 65536
                  type: string
              required:
                - value
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SSHKey'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Replace the value of an SSH key
  /v1/stacks/{stack}:
    delete:
      description: Needs the permission stack:delete.
      operationId: deleteStack
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: delete even if the state has resources, leaving them unmanaged
          in: query
          name: force
          required: false
          schema:
            type: boolean
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete a stack and all versions of its state
    get:
      description: Needs the permission stack:read.
      operationId: showStack
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Stack'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a stack by ID
  /v1/stacks/{stack}/configurations:
    post:
      description: Needs the permission configuration:write.
      operationId: uploadConfiguration
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: allow only plan-only runs
          in: query
          name: speculative
          required: false
          schema:
            type: boolean
        - description: become current only once a run of it is accepted, or its saved plan is applied
          in: query
          name: provisional
          required: false
          schema:
            type: boolean
      requestBody:
        content:
          application/gzip:
            schema: {}
        description: ""
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Configuration'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Upload a configuration archive
  /v1/stacks/{stack}/details:
    get:
      description: Needs the permission stack:read.
      operationId: showStackDetails
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StackDetails'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a stack's description and tags
    patch:
      description: Needs the permission stack:admin.
      operationId: changeStackDetails
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                description:
                  type: string
                name:
                  type: string
                project:
                  description: id of a project
                  type: string
                remove_tags:
                  description: keys
                  items:
                    type: string
                  type: array
                set_tags:
                  additionalProperties:
                    type: string
                  description: tags to add or change; a stack has at most 25
                  type: object
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StackDetails'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Rename, describe, move or tag a stack
  /v1/stacks/{stack}/import:
    post:
      description: Needs the permission state:recover.
      operationId: importState
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: source to record in the audit log
          in: query
          name: source
          required: false
          schema:
            maxLength: 300
            type: string
        - description: MD5 of the state, 32 hex digits; verified if set
          in: query
          name: md5
          required: false
          schema:
            maxLength: 32
            type: string
        - description: import even if the serial or lineage conflicts with the current version
          in: query
          name: force
          required: false
          schema:
            type: boolean
      requestBody:
        content:
          application/octet-stream:
            schema: {}
        description: state file
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StateVersion'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Import state from another backend
  /v1/stacks/{stack}/lock:
    delete:
      description: Needs the permission state:lock.
      operationId: releaseLock
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: lock key, if the lock has one
          in: query
          name: key
          required: false
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Release the caller's lock
    get:
      description: Needs the permission stack:read.
      operationId: showLock
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Locking'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a stack's lock, with its holder, time and reason
    post:
      description: Needs the permission state:lock.
      operationId: takeLock
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                key:
                  description: key required to use the lock; distinguishes processes of the same user
                  maxLength: 255
                  type: string
                reason:
                  description: reason for the lock, visible to other users
                  maxLength: 500
                  type: string
                reserve:
                  description: 'duration from 1s to 168h, such as 30m: take an expiring reservation, which only excludes other users'
                  maxLength: 255
                  type: string
              type: object
        required: false
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Lock'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Lock a stack
  /v1/stacks/{stack}/lock/break:
    post:
      description: Needs the permission state:force_unlock.
      operationId: breakLock
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                reason:
                  description: reason to record in the audit log
                  maxLength: 300
                  type: string
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Lock'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Force-unlock a stack; the caller's own lock requires only state:lock
  /v1/stacks/{stack}/notifications:
    get:
      description: Needs the permission stack:admin.
      operationId: listStackNotifications
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/NotificationPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a stack's notifications
    post:
      description: Needs the permission stack:admin.
      operationId: createStackNotification
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                emails:
                  description: up to 50 addresses
                  items:
                    type: string
                  type: array
                enabled:
                  description: true for a new notification
                  type: boolean
                name:
                  maxLength: 255
                  type: string
                token:
                  description: signs generic requests; empty removes it
                  type: string
                triggers:
                  description: see docs/reference/notifications.md; a new notification gets those that need attention
                  items:
                    type: string
                  type: array
                type:
                  description: generic, slack, microsoft-teams or email
                  maxLength: 255
                  type: string
                url:
                  description: of the webhook
                  type: string
              required:
                - name
                - type
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Notification'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create a notification for a stack
  /v1/stacks/{stack}/policies:
    get:
      description: Needs the permission policy:read.
      operationId: showStackPolicies
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StackPolicies'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get the policies that cover a stack, including those from /api/v2
  /v1/stacks/{stack}/policy-attachments:
    get:
      description: Needs the permission policy:read.
      operationId: listStackPolicyAttachments
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PolicyAttachmentPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a stack's policy attachments, including inherited ones
    post:
      description: Needs the permission policy:admin.
      operationId: attachStackPolicy
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: makes the request safe to repeat for 24 hours
          in: header
          name: Idempotency-Key
          required: false
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                enforcement_mode:
                  description: advisory, soft_mandatory or hard_mandatory
                  maxLength: 255
                  type: string
                forbid_auto_override:
                  description: 'has no effect: -auto-approve never overrides'
                  type: boolean
                policy_set_id:
                  description: if given, must be the version's set
                  maxLength: 255
                  type: string
                policy_version_id:
                  maxLength: 255
                  type: string
                replace:
                  description: atomically replace the set's attachment to the same target
                  type: boolean
              required:
                - enforcement_mode
                - policy_version_id
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PolicyAttachment'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Attach a policy version to a stack
  /v1/stacks/{stack}/quarantine:
    get:
      description: Needs the permission state:recover.
      operationId: listQuarantine
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/QuarantinedPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a stack's quarantined state uploads, newest first
  /v1/stacks/{stack}/run-settings:
    get:
      description: Needs the permission stack:read.
      operationId: showRunSettings
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RunSettings'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a stack's run settings and approval rule
    patch:
      description: Needs the permission stack:admin.
      operationId: changeRunSettings
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                agent_pool:
                  description: id of the pool, in agent mode
                  type: string
                allow_destroy:
                  type: boolean
                approvals:
                  $ref: '#/components/schemas/ApprovalRule'
                  description: changing it requires policy:admin
                auto_apply:
                  type: boolean
                auto_apply_triggered:
                  description: confirm the runs that run triggers start
                  type: boolean
                drift_checks:
                  type: boolean
                execution_mode:
                  description: local, remote or agent
                  type: string
                queue_all_runs:
                  description: let a push start the first run of a linked stack
                  type: boolean
                speculative_plans:
                  description: plan the pull requests of a linked stack
                  type: boolean
                ssh_key:
                  description: id of the key for Git modules; empty for none
                  type: string
                tool:
                  description: tofu, terraform, or empty for either
                  type: string
                tool_version:
                  description: a version, a constraint or latest
                  type: string
                warning:
                  description: 'in responses: the settings that the rollouts of the stack''s repository cannot use'
                  maxLength: 255
                  type: string
                working_directory:
                  type: string
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RunSettings'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Change a stack's run settings or approval rule
  /v1/stacks/{stack}/run-triggers:
    get:
      description: Needs the permission stack:read.
      operationId: listRunTriggers
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RunTriggerPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the run triggers from and to a stack
    post:
      description: Needs the permission stack:admin.
      operationId: createRunTrigger
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                source:
                  description: id of the stack whose applies start the runs
                  maxLength: 255
                  type: string
              required:
                - source
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RunTrigger'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create a run trigger
  /v1/stacks/{stack}/runs:
    get:
      description: Needs the permission run:read.
      operationId: listRuns
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: comma-separated statuses
          in: query
          name: status
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RunPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a stack's runs
    post:
      description: Needs the permission run:plan.
      operationId: createRun
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: a repeated key returns the first run
          in: header
          name: Idempotency-Key
          required: false
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                auto_apply:
                  description: omit for the stack's setting
                  type: boolean
                commit:
                  description: with repository, makes the run tracked or speculative
                  maxLength: 255
                  type: string
                configuration:
                  description: id; omit for the stack's current configuration
                  maxLength: 255
                  type: string
                destroy:
                  type: boolean
                message:
                  maxLength: 8000
                  type: string
                plan_only:
                  type: boolean
                refresh_only:
                  type: boolean
                replace:
                  items:
                    type: string
                  type: array
                repository:
                  maxLength: 255
                  type: string
                save_plan:
                  description: plan without taking the lock, and apply later
                  type: boolean
                targets:
                  items:
                    type: string
                  type: array
                variables:
                  additionalProperties:
                    type: string
                  description: HCL expressions by name
                  type: object
              type: object
        required: false
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Run'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Start a run; auto_apply and tracked runs require run:apply
  /v1/stacks/{stack}/state-sharing:
    get:
      description: Needs the permission stack:read.
      operationId: showStateSharing
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StateSharing'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get the stacks that may read a stack's state
    patch:
      description: Needs the permission stack:admin.
      operationId: changeStateSharing
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                add:
                  description: ids of stacks
                  items:
                    type: string
                  type: array
                organisation:
                  description: share with every stack of the organisation
                  type: boolean
                project:
                  description: share with every stack of the same project
                  type: boolean
                remove:
                  description: ids of stacks
                  items:
                    type: string
                  type: array
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StateSharing'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Change the stacks that may read a stack's state
  /v1/stacks/{stack}/state-versions:
    get:
      description: Needs the permission stack:read.
      operationId: listStateVersions
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StateVersionPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a stack's state versions, newest first
    post:
      description: Needs the permission state:write.
      operationId: pushState
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: lock key, if the lock has one
          in: query
          name: key
          required: false
          schema:
            maxLength: 255
            type: string
        - description: MD5 of the state, 32 hex digits; verified if set
          in: query
          name: md5
          required: false
          schema:
            maxLength: 32
            type: string
        - description: write even if the serial or lineage conflicts with the current version
          in: query
          name: force
          required: false
          schema:
            type: boolean
      requestBody:
        content:
          application/octet-stream:
            schema: {}
        description: state file
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StateVersion'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Write a state version; the caller must hold the lock
  /v1/stacks/{stack}/state-versions/current:
    get:
      description: Needs the permission stack:read.
      operationId: currentState
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StateVersion'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get the current state version's metadata
  /v1/stacks/{stack}/takeover:
    delete:
      description: Needs the permission stack:admin.
      operationId: denyTakeover
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: OWNER/NAME
          in: query
          name: repository
          required: false
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Dismiss a repository's request for a stack, or take the stack back
    put:
      description: Needs the permission stack:admin.
      operationId: allowTakeover
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                repository:
                  description: OWNER/NAME
                  maxLength: 255
                  type: string
              required:
                - repository
              type: object
        required: true
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Allow a repository to plan and apply a stack
  /v1/stacks/{stack}/variables:
    get:
      description: Needs the permission variable:read.
      operationId: listVariables
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VariablePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List a stack's variables, including inherited ones
    patch:
      description: Needs the permission variable:write.
      operationId: changeStackVariables
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                allow:
                  description: sensitive variables to give to the plans of unapproved pull requests
                  items:
                    $ref: '#/components/schemas/VariableName'
                  type: array
                delete:
                  items:
                    $ref: '#/components/schemas/VariableName'
                  type: array
                disallow:
                  description: sensitive variables to withhold from those plans
                  items:
                    $ref: '#/components/schemas/VariableName'
                  type: array
                set:
                  items:
                    $ref: '#/components/schemas/VariableValue'
                  type: array
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChangedVariables'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Set and delete several variables of a stack
  /v1/stacks/{stack}/variables/{key}:
    delete:
      description: Needs the permission variable:write.
      operationId: deleteVariable
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: name of the variable
          in: path
          name: key
          required: true
          schema:
            maxLength: 255
            type: string
        - description: an environment variable, not an input variable
          in: query
          name: env
          required: false
          schema:
            type: boolean
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete a stack's variable
    put:
      description: Needs the permission variable:write.
      operationId: setVariable
      parameters:
        - description: id of the stack
          in: path
          name: stack
          required: true
          schema:
            maxLength: 255
            type: string
        - description: name of the variable
          in: path
          name: key
          required: true
          schema:
            maxLength: 255
            type: string
        - description: an environment variable, not an input variable
          in: query
          name: env
          required: false
          schema:
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                hcl:
                  type: boolean
                pull_requests:
                  description: the plans of unapproved pull requests get it, although it is sensitive; if omitted, it keeps its choice
                  type: boolean
                readable:
                  description: do not make it sensitive, although it is named like a secret
                  type: boolean
                sensitive:
                  description: a sensitive variable stays sensitive
                  type: boolean
                value:
                  maxLength: 262144
                  type: string
              required:
                - value
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Variable'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Set a stack's variable
  /v1/state-versions/{version}:
    delete:
      description: Needs the permission state:recover.
      operationId: deleteStateVersion
      parameters:
        - description: id of the version
          in: path
          name: version
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete an earlier state version
    get:
      description: Needs the permission stack:read.
      operationId: showStateVersion
      parameters:
        - description: id of the version
          in: path
          name: version
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StateVersion'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a state version's metadata
  /v1/state-versions/{version}/rollback:
    post:
      description: Needs the permission state:recover.
      operationId: rollbackState
      parameters:
        - description: id of the version to restore
          in: path
          name: version
          required: true
          schema:
            maxLength: 255
            type: string
        - description: lock key, if the lock has one
          in: query
          name: key
          required: false
          schema:
            maxLength: 255
            type: string
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StateVersion'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Roll back to an earlier state version; the caller must hold the lock
  /v1/state-versions/{version}/state:
    get:
      description: Needs the permission state:read.
      operationId: downloadState
      parameters:
        - description: id of the version
          in: path
          name: version
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/octet-stream:
              schema: {}
          description: bytes
        default:
          $ref: '#/components/responses/Error'
      summary: Download a state version
  /v1/surviving-states:
    get:
      operationId: listSurvivingStates
      parameters:
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SurvivingStatePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the states that are newer than a restored database
  /v1/surviving-states/{state}:
    delete:
      description: Needs the permission state:recover.
      operationId: discardSurvivingState
      parameters:
        - description: id of the surviving state
          in: path
          name: state
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Discard a surviving state
  /v1/surviving-states/{state}/adopt:
    post:
      description: Needs the permission state:recover.
      operationId: adoptSurvivingState
      parameters:
        - description: id of the surviving state
          in: path
          name: state
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                force:
                  description: adopt it although it does not follow the current state, or its stack has a later name
                  type: boolean
                stack:
                  description: id of the stack that takes the state of a lost one; defaults to the held stack
                  maxLength: 255
                  type: string
              type: object
        required: false
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StateVersion'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Make a surviving state current
  /v1/surviving-states/{state}/state:
    get:
      description: Needs the permission state:recover.
      operationId: downloadSurvivingState
      parameters:
        - description: id of the surviving state
          in: path
          name: state
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/octet-stream:
              schema: {}
          description: bytes
        default:
          $ref: '#/components/responses/Error'
      summary: Download a surviving state
  /v1/teams/{team}:
    delete:
      description: Needs the permission team:admin.
      operationId: deleteTeam
      parameters:
        - description: id of the team
          in: path
          name: team
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete a team with its roles and tokens
    get:
      description: Needs the permission organisation:read.
      operationId: showTeam
      parameters:
        - description: id of the team
          in: path
          name: team
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Team'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get a team by ID
  /v1/teams/{team}/group:
    put:
      description: Needs the permission team:admin.
      operationId: mapTeam
      parameters:
        - description: id of the team
          in: path
          name: team
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                group:
                  description: value in the groups claim, at most 255 bytes; omit to remove the mapping
                  maxLength: 255
                  type: string
              type: object
        required: false
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Map an identity provider group to a team
  /v1/teams/{team}/members/{member}:
    delete:
      description: Needs the permission member:admin.
      operationId: removeFromTeam
      parameters:
        - description: id of the team
          in: path
          name: team
          required: true
          schema:
            maxLength: 255
            type: string
        - description: id of a membership, or of a user
          in: path
          name: member
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Remove a user from a team
    put:
      description: Needs the permission member:admin.
      operationId: addToTeam
      parameters:
        - description: id of the team
          in: path
          name: team
          required: true
          schema:
            maxLength: 255
            type: string
        - description: id of a membership, or of a user
          in: path
          name: member
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Add a user to a team
  /v1/token-policy:
    get:
      description: Needs the permission site:admin.
      operationId: showTokenPolicy
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TokenPolicy'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get the maximum token lifetime
    put:
      description: Needs the permission site:admin.
      operationId: setTokenPolicy
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                max_lifetime_seconds:
                  description: one hour to ten years, or 0 for no limit
                  maximum: 255
                  minimum: 0
                  type: integer
              required:
                - max_lifetime_seconds
              type: object
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TokenPolicy'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Set the maximum token lifetime and shorten existing tokens
  /v1/tokens:
    get:
      operationId: listTokens
      parameters:
        - description: id of a user, team or organisation; defaults to the caller
          in: query
          name: owner
          required: false
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
        - description: 'instead of owner: id of the user, team or organisation that created the tokens'
          in: query
          name: created_by
          required: false
          schema:
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TokenPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the tokens of a user, team or organisation, without their secret values
    post:
      operationId: createToken
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                description:
                  description: purpose of the token
                  maxLength: 255
                  type: string
                expires:
                  description: expiry time; omit for 90 days for a user's token and a year for others, within the maximum lifetime
                  format: date-time
                  type: string
                owner:
                  description: id of a user, team or organisation; defaults to the caller
                  maxLength: 255
                  type: string
                role:
                  description: 'role of an organisation token: reader, state-reader, planner, applier, maintainer or owner'
                  maxLength: 255
                  type: string
              required:
                - description
              type: object
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Token'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Create a token; its value is returned only in this response
  /v1/tokens/{token}:
    delete:
      operationId: revokeToken
      parameters:
        - description: id of the token
          in: path
          name: token
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Revoke a token
  /v1/users:
    get:
      description: Needs the permission site:admin.
      operationId: listUsers
      parameters:
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UserPage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List all users of the server
  /v1/users/{user}/disable:
    post:
      description: Needs the permission site:admin.
      operationId: disableUser
      parameters:
        - description: id of the user
          in: path
          name: user
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                revoke_created:
                  description: delete the tokens that the user created for other users, instead of letting them expire
                  type: boolean
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DisabledUser'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Disable a user and revoke their tokens
  /v1/users/{user}/enable:
    post:
      description: Needs the permission site:admin.
      operationId: enableUser
      parameters:
        - description: id of the user
          in: path
          name: user
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Enable a disabled user
  /v1/variable-sets/{set}:
    delete:
      description: Needs the permission variable_set:write.
      operationId: deleteVariableSet
      parameters:
        - description: id of the variable set
          in: path
          name: set
          required: true
          schema:
            maxLength: 255
            type: string
      responses:
        "204":
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Delete a variable set
    patch:
      description: Needs the permission variable_set:write.
      operationId: changeVariableSet
      parameters:
        - description: id of the variable set
          in: path
          name: set
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                description:
                  type: string
                global:
                  type: boolean
                name:
                  type: string
                priority:
                  type: boolean
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VariableSet'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Change a variable set
  /v1/variable-sets/{set}/attach:
    post:
      description: Needs the permission variable_set:write.
      operationId: attachVariableSet
      parameters:
        - description: id of the variable set
          in: path
          name: set
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                projects:
                  description: ids of projects
                  items:
                    type: string
                  type: array
                stacks:
                  description: ids of stacks
                  items:
                    type: string
                  type: array
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VariableSet'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Attach a variable set to stacks and projects
  /v1/variable-sets/{set}/detach:
    post:
      description: Needs the permission variable_set:write.
      operationId: detachVariableSet
      parameters:
        - description: id of the variable set
          in: path
          name: set
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                projects:
                  description: ids of projects
                  items:
                    type: string
                  type: array
                stacks:
                  description: ids of stacks
                  items:
                    type: string
                  type: array
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VariableSet'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Detach a variable set from stacks and projects
  /v1/variable-sets/{set}/variables:
    get:
      description: Needs the permission variable_set:read.
      operationId: listSetVariables
      parameters:
        - description: id of the variable set
          in: path
          name: set
          required: true
          schema:
            maxLength: 255
            type: string
        - description: next value from the previous page; omit for the first page
          in: query
          name: cursor
          required: false
          schema:
            maxLength: 500
            type: string
        - description: page size, 50 by default
          in: query
          name: limit
          required: false
          schema:
            maximum: 500
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VariablePage'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: List the variables of a set
    patch:
      description: Needs the permission variable_set:write.
      operationId: changeSetVariables
      parameters:
        - description: id of the variable set
          in: path
          name: set
          required: true
          schema:
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              additionalProperties: false
              properties:
                allow:
                  description: sensitive variables to give to the plans of unapproved pull requests
                  items:
                    $ref: '#/components/schemas/VariableName'
                  type: array
                delete:
                  items:
                    $ref: '#/components/schemas/VariableName'
                  type: array
                disallow:
                  description: sensitive variables to withhold from those plans
                  items:
                    $ref: '#/components/schemas/VariableName'
                  type: array
                set:
                  items:
                    $ref: '#/components/schemas/VariableValue'
                  type: array
              type: object
        required: false
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChangedVariables'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Set and delete variables of a set
  /v1/whoami:
    get:
      operationId: whoami
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Caller'
          description: done
        default:
          $ref: '#/components/responses/Error'
      summary: Get the caller's identity and roles
components:
  responses:
    Error:
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Error'
      description: Error
  schemas:
    AddressList:
      additionalProperties: false
      properties:
        addresses:
          items:
            type: string
          type: array
        count:
          type: integer
      required:
        - count
      type: object
    Agent:
      additionalProperties: false
      properties:
        capacity:
          type: integer
        host:
          type: string
        id:
          type: string
        last_seen:
          format: date-time
          type: string
        name:
          type: string
        pool:
          description: id of the pool
          type: string
        running:
          type: integer
        status:
          description: idle, busy, draining, exited, or unknown after a minute of silence
          type: string
        version:
          type: string
      required:
        - capacity
        - host
        - id
        - last_seen
        - name
        - pool
        - running
        - status
        - version
      type: object
    AgentPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Agent'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    AgentPool:
      additionalProperties: false
      properties:
        all_stacks:
          type: boolean
        excluded:
          description: ids of stacks that are never allowed
          items:
            type: string
          type: array
        id:
          type: string
        name:
          type: string
        projects:
          description: ids of allowed projects
          items:
            type: string
          type: array
        stacks:
          description: ids of allowed stacks
          items:
            type: string
          type: array
      required:
        - all_stacks
        - id
        - name
      type: object
    AgentPoolPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/AgentPool'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    AgentToken:
      additionalProperties: false
      properties:
        created:
          format: date-time
          type: string
        description:
          type: string
        expires:
          description: expiry time; omitted if the token never expires
          format: date-time
          type: string
        id:
          type: string
        token:
          description: only in the response that creates it
          type: string
      required:
        - created
        - description
        - id
      type: object
    AgentTokenPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/AgentToken'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    AppliedPolicy:
      additionalProperties: false
      properties:
        attachment_id:
          type: string
        bundle_digest:
          type: string
        enforcement_mode:
          type: string
        forbid_auto_override:
          description: 'has no effect: -auto-approve never overrides'
          type: boolean
        kind:
          description: published, or opa or sentinel for a policy from /api/v2
          type: string
        name:
          type: string
        number:
          type: integer
        policy_set_id:
          type: string
        policy_version_id:
          type: string
        scope:
          type: string
      required:
        - bundle_digest
        - enforcement_mode
        - forbid_auto_override
        - kind
        - name
        - policy_set_id
        - policy_version_id
        - scope
      type: object
    ApplyResult:
      additionalProperties: false
      properties:
        complete:
          description: the tool applied the whole plan, even if a later step failed
          type: boolean
        done:
          $ref: '#/components/schemas/AddressList'
        failed:
          $ref: '#/components/schemas/AddressList'
          description: started and not completed
        not_started:
          $ref: '#/components/schemas/AddressList'
        outputs:
          description: root outputs that the apply changed
          items:
            $ref: '#/components/schemas/OutputResult'
          type: array
        outputs_omitted:
          type: integer
      required:
        - done
        - failed
        - not_started
      type: object
    ApprovalRule:
      additionalProperties: false
      properties:
        allow_self_approval:
          description: count the approval of a run's author, unless no_self_approval is true
          type: boolean
        no_self_approval:
          description: the default; only allow_self_approval turns it off
          type: boolean
        required:
          description: 0 to 10; with 0, one confirmation is enough
          type: integer
        teams:
          description: ids of the teams that may approve; omit for any
          items:
            type: string
          type: array
      required:
        - required
      type: object
    Approver:
      additionalProperties: false
      properties:
        id:
          type: string
        name:
          type: string
      required:
        - id
        - name
      type: object
    Attempt:
      additionalProperties: false
      properties:
        agent:
          description: name of the agent that claimed it
          type: string
        cleaned:
          description: when the sandbox was seen to be deleted
          format: date-time
          type: string
        granted:
          description: when it was allowed to start the apply
          format: date-time
          type: string
        host:
          description: the executor and its machine, namespace or region
          type: string
        id:
          type: string
        outcome:
          description: succeeded, failed, canceled or uncertain; omitted unless the runner reported it
          type: string
        phase:
          description: plan, policy, check or apply
          type: string
        queued:
          format: date-time
          type: string
        runner_version:
          description: build that the runner reported
          type: string
        sandbox:
          description: the provider's id, if it assigns one
          type: string
        server_version:
          description: build of the replica that opened the session
          type: string
        session_opened:
          description: when the runner connected
          format: date-time
          type: string
        started:
          format: date-time
          type: string
        status:
          description: queued, running or ended
          type: string
      required:
        - id
        - phase
        - queued
        - status
      type: object
    Attempts:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Attempt'
          type: array
      required:
        - items
      type: object
    AuditEntry:
      additionalProperties: false
      properties:
        action:
          type: string
        at:
          format: date-time
          type: string
        detail:
          additionalProperties:
            type: string
          type: object
        digest:
          type: string
        object:
          description: id of the affected object
          type: string
        outcome:
          type: string
        previous:
          description: digest of the previous entry
          type: string
        principal:
          $ref: '#/components/schemas/Principal'
        scope:
          $ref: '#/components/schemas/AuditScope'
        sequence:
          type: integer
      required:
        - action
        - at
        - digest
        - object
        - outcome
        - previous
        - principal
        - sequence
      type: object
    AuditEntryPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/AuditEntry'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    AuditHead:
      additionalProperties: false
      properties:
        at:
          format: date-time
          type: string
        digest:
          type: string
        sequence:
          type: integer
      required:
        - at
        - digest
        - sequence
      type: object
    AuditScope:
      additionalProperties: false
      properties:
        organisation:
          type: string
        project:
          type: string
        stack:
          type: string
      type: object
    BuiltPolicy:
      additionalProperties: false
      properties:
        check_stage:
          description: before_plan or after_plan, if it is a check
          type: string
        contract:
          $ref: '#/components/schemas/Contract'
        digest:
          type: string
        evaluator:
          type: string
        language:
          type: string
        path:
          type: string
        tests:
          description: number of fixtures and Rego tests that passed
          type: integer
      required:
        - digest
        - evaluator
        - language
        - path
        - tests
      type: object
    Caller:
      additionalProperties: false
      properties:
        email:
          description: verified email address
          type: string
        grants:
          description: roles held directly or through a team
          items:
            $ref: '#/components/schemas/Grant'
          type: array
        id:
          type: string
        kind:
          description: person or token
          type: string
        name:
          type: string
        organisation:
          description: id of the organisation that a token belongs to
          type: string
        site_admin:
          description: whether the user can create organisations and appoint administrators
          type: boolean
      required:
        - grants
        - id
        - kind
        - name
      type: object
    Cause:
      additionalProperties: false
      properties:
        inherited_edits:
          description: also set if only a part of the change is inherited
          items:
            $ref: '#/components/schemas/InheritedEdit'
          type: array
        kind:
          description: own, inherited or unknown
          type: string
        pull_request:
          description: that has applied the values which the change undoes
          type: integer
        source:
          description: outside, base or pull_request
          type: string
      required:
        - kind
      type: object
    CauseCounts:
      additionalProperties: false
      properties:
        inherited:
          type: integer
        own:
          type: integer
        unknown:
          type: integer
      required:
        - inherited
        - own
        - unknown
      type: object
    ChangeList:
      additionalProperties: false
      properties:
        listed:
          items:
            $ref: '#/components/schemas/DiffUse'
          type: array
        omitted:
          additionalProperties:
            type: integer
          description: changes beyond the limit, by kind; the run has all
          type: object
      type: object
    ChangedRef:
      additionalProperties: false
      properties:
        after:
          description: commit on the forge
          type: string
        before:
          description: commit in the backup
          type: string
        change:
          description: new, moved or deleted; a pull request can also be updated or closed
          type: string
        links:
          description: names of the stacks, policy sets and modules that follow it
          items:
            type: string
          type: array
        ref:
          description: refs/heads/NAME, refs/tags/NAME, refs/pull/NUMBER/head or refs/merge-requests/NUMBER/head
          type: string
      required:
        - change
        - ref
      type: object
    ChangedVariables:
      additionalProperties: false
      properties:
        variables:
          description: those that were set, allowed or disallowed
          items:
            $ref: '#/components/schemas/Variable'
          type: array
      required:
        - variables
      type: object
    Composition:
      additionalProperties: false
      properties:
        digest:
          type: string
        outcome:
          type: string
        results:
          items:
            $ref: '#/components/schemas/Result'
          type: array
      required:
        - digest
        - outcome
        - results
      type: object
    Configuration:
      additionalProperties: false
      properties:
        id:
          type: string
      required:
        - id
      type: object
    Consumer:
      additionalProperties: false
      properties:
        id:
          type: string
        name:
          type: string
      required:
        - id
        - name
      type: object
    Contract:
      additionalProperties: false
      properties:
        capabilities:
          type: string
        capabilities_digest:
          type: string
        entry_point:
          type: string
        input_version:
          type: string
        name:
          type: string
        policy_input:
          type: string
      required:
        - capabilities
        - capabilities_digest
        - entry_point
        - input_version
        - name
      type: object
    Cost:
      additionalProperties: false
      properties:
        currency:
          type: string
        delta_monthly_cost:
          type: string
        prior_monthly_cost:
          type: string
        proposed_monthly_cost:
          type: string
        unestimated_stacks:
          type: integer
        unpriced:
          items:
            type: string
          type: array
        unpriced_count:
          type: integer
      required:
        - currency
        - delta_monthly_cost
        - prior_monthly_cost
        - proposed_monthly_cost
      type: object
    CredentialProfile:
      additionalProperties: false
      properties:
        alias:
          description: key in the aliases of the input variable tfc_CLOUD_dynamic_credentials
          type: string
        apply:
          description: the identity for approved applies
          type: string
        cloud:
          description: aws, azure or gcp
          type: string
        id:
          type: string
        name:
          description: 1 to 90 letters, digits, - and _
          type: string
        plan:
          description: role ARN, client ID or service account email for plans
          type: string
        project:
          description: ID of the project that it covers
          type: string
        provider:
          description: 'gcp: full name of the workload identity provider'
          type: string
        scope:
          description: the stacks that it covers, in words
          type: string
        setup:
          description: shell command that registers the server with the cloud
          type: string
        speculative:
          description: the identity for plans of pull requests; they get none by default
          type: string
        stack:
          description: ID of the stack that it covers; without project or stack, it covers the organisation
          type: string
        tenant:
          description: 'azure: tenant ID'
          type: string
        trust:
          items:
            $ref: '#/components/schemas/TrustPolicy'
          type: array
        verified:
          description: runs in its scope fail until this is true
          type: boolean
      required:
        - apply
        - cloud
        - id
        - name
        - plan
        - scope
        - trust
        - verified
      type: object
    CredentialProfilePage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/CredentialProfile'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    DeletedStack:
      additionalProperties: false
      properties:
        deleted:
          format: date-time
          type: string
        lineage:
          type: string
        name:
          type: string
        serial:
          description: serial of the last state
          type: integer
        size:
          description: size in bytes
          type: integer
        stack:
          description: id of the deleted stack
          type: string
      required:
        - deleted
        - lineage
        - name
        - serial
        - size
        - stack
      type: object
    DeletedStackPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/DeletedStack'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Delivery:
      additionalProperties: false
      properties:
        code:
          description: HTTP or SMTP status; 0 if there was no response
          type: integer
        error:
          type: string
        sent:
          format: date-time
          type: string
        successful:
          type: boolean
      required:
        - code
        - sent
        - successful
      type: object
    Diagnostic:
      additionalProperties: false
      properties:
        address:
          description: of the resource
          type: string
        code:
          description: unit_skipped or unit_failed, for those two reports about a Terragrunt unit; outputs_unchanged or outputs_new after a failed preview
          type: string
        detail:
          description: 'may have several lines; omitted with plan_output: summary'
          type: string
        file:
          description: relative to the root of the repository or the upload
          type: string
        line:
          type: integer
        severity:
          description: error or warning
          type: string
        snippet:
          description: 'the source lines and values that the tool quotes; omitted with plan_output: summary'
          type: string
        step:
          description: init, plan, apply or the name of a hook
          type: string
        summary:
          type: string
      required:
        - severity
        - step
        - summary
      type: object
    Diff:
      additionalProperties: false
      properties:
        cause:
          $ref: '#/components/schemas/Cause'
          description: set if some or all of the change is inherited, or may be; the rows mark the paths
        kinds:
          description: such as destroy, replace, update, create, import, move, drift, check or output; the main one first
          items:
            type: string
          type: array
        layout:
          description: one for each row; absent if the rows were stored without a layout
          items:
            $ref: '#/components/schemas/RowLayout'
          type: array
        rows:
          description: 'each starts with +, -, ! for a changed value, # for a note, or a space'
          items:
            type: string
          type: array
        rows_omitted:
          description: beyond the limit; the run has all
          type: integer
      required:
        - kinds
      type: object
    DiffUse:
      additionalProperties: false
      properties:
        addresses:
          items:
            type: string
          type: array
        diff:
          description: key in the rollout's diffs
          type: string
      required:
        - addresses
        - diff
      type: object
    DisabledUser:
      additionalProperties: false
      properties:
        remaining:
          description: tokens that the user created for other users; they have expired
          items:
            $ref: '#/components/schemas/Token'
          type: array
        revoked:
          items:
            $ref: '#/components/schemas/Token'
          type: array
      required:
        - remaining
        - revoked
      type: object
    Duplicate:
      additionalProperties: false
      properties:
        id:
          description: at its provider
          type: string
        other_stacks:
          description: further stacks that manage it, including those hidden from the caller
          type: integer
        resources:
          description: at most 20, in the stacks whose state the caller may read
          items:
            $ref: '#/components/schemas/IndexedResource'
          type: array
        type:
          type: string
      required:
        - id
        - other_stacks
        - resources
        - type
      type: object
    DuplicatePage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Duplicate'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Edge:
      additionalProperties: false
      properties:
        from:
          type: string
        inferred:
          type: boolean
        kind:
          type: string
        probable:
          type: boolean
        ref:
          type: string
        source:
          type: string
        state:
          $ref: '#/components/schemas/StateRef'
        through:
          type: string
        to:
          type: string
      required:
        - from
        - kind
        - to
      type: object
    Error:
      additionalProperties: false
      properties:
        code:
          description: error code; see docs/reference/api.md
          type: string
        hint:
          description: suggested next step
          type: string
        lock_holder:
          description: the kind of principal that holds the stack's lock; runner means a run, whose lock cannot be broken
          type: string
        message:
          type: string
      required:
        - code
        - message
      type: object
    Evidence:
      additionalProperties: false
      properties:
        payload:
          description: the statement, in base64
          type: string
        payloadType:
          type: string
        signatures:
          items:
            $ref: '#/components/schemas/EvidenceSignature'
          type: array
      required:
        - payload
        - payloadType
        - signatures
      type: object
    EvidenceKey:
      additionalProperties: false
      properties:
        id:
          description: the keyid of its signatures
          type: string
        pem:
          description: Ed25519 public key
          type: string
      required:
        - id
        - pem
      type: object
    EvidenceSignature:
      additionalProperties: false
      properties:
        keyid:
          type: string
        sig:
          description: Ed25519 signature, in base64
          type: string
      required:
        - keyid
        - sig
      type: object
    Exception:
      additionalProperties: false
      properties:
        at:
          type: string
        expires:
          type: string
        owner:
          type: string
        reason:
          type: string
      required:
        - at
        - expires
        - owner
        - reason
      type: object
    Finding:
      additionalProperties: false
      properties:
        action:
          type: string
        address:
          type: string
        deposed:
          type: string
        details:
          additionalProperties: {}
          type: object
        engine:
          type: string
        excepted:
          type: boolean
        exception:
          $ref: '#/components/schemas/Exception'
        level:
          type: string
        message:
          type: string
        path:
          type: string
        plan:
          type: string
        policy:
          type: string
        positions:
          items:
            type: string
          type: array
        rule:
          type: string
        rule_id:
          type: string
        title:
          type: string
      required:
        - action
        - address
        - engine
        - level
        - message
        - policy
        - rule
      type: object
    FindingLayout:
      additionalProperties: false
      properties:
        address:
          description: bytes of the resource's address
          type: integer
        label:
          description: DENY, OVERRIDDEN, WARN, EXCEPTED, ERROR or NOTE
          type: string
        overridable:
          description: the path of the policy, if an override can lift this denial
          type: string
        rule:
          description: bytes of the rule's name
          type: integer
        source:
          description: bytes of the policy in its parentheses; absent if the line has no parts
          type: integer
      required:
        - label
      type: object
    Forge:
      additionalProperties: false
      properties:
        account:
          description: the GitHub App's slug, or the account's login
          type: string
        id:
          type: string
        kind:
          description: github, gitlab or gitea
          type: string
        name:
          type: string
        sign_in:
          description: whether users of the server sign in with this forge
          type: boolean
        url:
          type: string
      required:
        - account
        - id
        - kind
        - name
        - sign_in
        - url
      type: object
    ForgePage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Forge'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    ForgeSync:
      additionalProperties: false
      properties:
        repositories:
          description: owner/name of each repository that the credentials can access
          items:
            type: string
          type: array
      required:
        - repositories
      type: object
    Grant:
      additionalProperties: false
      properties:
        differences:
          description: permissions that the grant adds to its role or lacks, such as +variable:read -state:lock
          type: string
        holder:
          $ref: '#/components/schemas/Holder'
        permissions:
          description: permissions that the role grants in this scope and below
          items:
            type: string
          type: array
        place:
          $ref: '#/components/schemas/Place'
        role:
          description: reader, state-reader, planner, applier, maintainer or owner, or custom; permissions says what the grant gives
          type: string
      required:
        - holder
        - permissions
        - place
        - role
      type: object
    GrantPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Grant'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Graph:
      additionalProperties: false
      properties:
        all_warnings:
          items:
            type: string
          type: array
        edges:
          items:
            $ref: '#/components/schemas/Edge'
          type: array
        modules:
          items:
            $ref: '#/components/schemas/StackModule'
          type: array
        repo:
          type: string
        stacks:
          items:
            $ref: '#/components/schemas/Stack'
          type: array
        warnings:
          items:
            type: string
          type: array
      required:
        - edges
        - modules
        - stacks
        - warnings
      type: object
    Holder:
      additionalProperties: false
      properties:
        id:
          type: string
        kind:
          description: user, team or token
          type: string
        name:
          description: user or team name, or token description
          type: string
      required:
        - id
        - kind
        - name
      type: object
    HookSection:
      additionalProperties: false
      properties:
        hook:
          type: string
        text:
          type: string
      required:
        - hook
        - text
      type: object
    Import:
      additionalProperties: false
      properties:
        address:
          type: string
        id:
          description: left out of responses, because it can be a secret
          type: string
      required:
        - address
      type: object
    IndexGap:
      additionalProperties: false
      properties:
        reason:
          type: string
        stack:
          $ref: '#/components/schemas/StackRef'
      required:
        - reason
        - stack
      type: object
    IndexStatus:
      additionalProperties: false
      properties:
        gaps:
          description: the first 20 of those
          items:
            $ref: '#/components/schemas/IndexGap'
          type: array
        incomplete:
          description: stacks that could not be indexed completely
          type: integer
        pending:
          description: stacks that wait to be indexed
          type: integer
        restricted:
          description: stacks whose resources are hidden, because the caller lacks state:read
          type: integer
        stacks:
          type: integer
      required:
        - incomplete
        - pending
        - restricted
        - stacks
      type: object
    IndexedResource:
      additionalProperties: false
      properties:
        address:
          type: string
        arn:
          type: string
        id:
          description: at its provider
          type: string
        name:
          type: string
        observed:
          $ref: '#/components/schemas/Observation'
        stack:
          $ref: '#/components/schemas/StackRef'
        tags:
          additionalProperties:
            type: string
          type: object
        type:
          type: string
      required:
        - address
        - observed
        - stack
        - type
      type: object
    IndexedResourcePage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/IndexedResource'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    InheritedEdit:
      additionalProperties: false
      properties:
        path:
          description: empty for the creation, destruction or replacement itself, and in a rollout, which stores no paths
          type: string
        pull_request:
          description: that has applied the values which the change undoes
          type: integer
        source:
          description: outside, base or pull_request
          type: string
      required:
        - path
      type: object
    IssuerKey:
      additionalProperties: false
      properties:
        activates:
          description: when it starts to sign
          format: date-time
          type: string
        id:
          description: the kid of its tokens
          type: string
        status:
          description: pending, active or retired
          type: string
      required:
        - activates
        - id
        - status
      type: object
    IssuerKeys:
      additionalProperties: false
      properties:
        issuer:
          type: string
        keys:
          items:
            $ref: '#/components/schemas/IssuerKey'
          type: array
      required:
        - issuer
        - keys
      type: object
    KeptPlan:
      additionalProperties: false
      properties:
        age_seconds:
          description: when this rollout took it
          type: integer
        commit:
          description: that it was made for
          type: string
        planned:
          format: date-time
          type: string
      required:
        - age_seconds
        - commit
        - planned
      type: object
    LaunchControls:
      additionalProperties: false
      properties:
        only_stacks:
          description: ids; pauses every other stack
          items:
            type: string
          type: array
        pause_applies:
          description: keep approved runs in the queue
          type: boolean
        pause_runs:
          description: refuse new runs
          type: boolean
        reason:
          type: string
        suspended:
          description: ids of paused organisations
          items:
            type: string
          type: array
      type: object
    Link:
      additionalProperties: false
      properties:
        active:
          description: the server follows the repository
          type: boolean
        always_trigger:
          type: boolean
        branch:
          description: omitted for the default branch
          type: string
        commit:
          description: of the newest configuration or version
          type: string
        directory:
          type: string
        kind:
          description: stack, policy-set or module
          type: string
        name:
          type: string
        pending:
          description: the server has not read the repository for it yet
          type: boolean
        problem:
          description: why it is not active, or why the last change had no effect
          type: string
        repository:
          description: owner/name
          type: string
        skip_submodules:
          type: boolean
        tag_prefix:
          type: string
        tags_regex:
          type: string
        target:
          description: id of the stack, policy set or module
          type: string
        trigger_patterns:
          items:
            type: string
          type: array
        trigger_prefixes:
          items:
            type: string
          type: array
      required:
        - active
        - directory
        - kind
        - name
        - repository
        - target
      type: object
    LinkPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Link'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    LocalStack:
      additionalProperties: false
      properties:
        chosen:
          description: a user has chosen local mode; otherwise the stack refuses applies
          type: boolean
        id:
          type: string
        name:
          type: string
        project:
          description: id of the project
          type: string
        protection:
          description: describes a mandatory policy set or the approvals that the server cannot enforce
          type: string
      required:
        - chosen
        - id
        - name
        - project
        - protection
      type: object
    Lock:
      additionalProperties: false
      properties:
        command:
          description: a client's command, such as tofu apply, holds it while it runs
          type: boolean
        expires:
          description: end of a reservation; omitted for other locks
          format: date-time
          type: string
        holder:
          $ref: '#/components/schemas/Principal'
        id:
          type: string
        reason:
          type: string
        since:
          format: date-time
          type: string
      required:
        - holder
        - id
        - reason
        - since
      type: object
    Locking:
      additionalProperties: false
      properties:
        lock:
          $ref: '#/components/schemas/Lock'
          description: omitted when the stack is unlocked
      type: object
    Member:
      additionalProperties: false
      properties:
        created:
          format: date-time
          type: string
        email:
          description: email address of the user or invitation
          type: string
        id:
          type: string
        invited:
          description: whether the invitation is pending
          type: boolean
        name:
          description: user name
          type: string
        teams:
          items:
            $ref: '#/components/schemas/Named'
          type: array
        token:
          description: initial token; returned only when the user is created
          type: string
        token_expires:
          description: expiry time of the initial token
          format: date-time
          type: string
        user:
          description: id of the user; omitted while the invitation is pending
          type: string
      required:
        - created
        - id
        - teams
      type: object
    MemberPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Member'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    MigrationCopy:
      additionalProperties: false
      properties:
        key:
          description: SHA-256 in hexadecimal, of the source and what was copied
          type: string
        object:
          description: id of the copy, up to 100 characters; an empty one deletes the record
          type: string
      required:
        - key
        - object
      type: object
    MigrationCopyPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/MigrationCopy'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Module:
      additionalProperties: false
      properties:
        consumers:
          items:
            $ref: '#/components/schemas/ModuleConsumer'
          type: array
        key:
          description: its source without a version; owner/repo//path for a local module
          type: string
        kind:
          description: local, git, registry or archive
          type: string
      required:
        - consumers
        - key
        - kind
      type: object
    ModuleConsumer:
      additionalProperties: false
      properties:
        key:
          type: string
        ref:
          description: the version that it asks for
          type: string
        repository:
          description: id
          type: string
        repository_name:
          type: string
      required:
        - key
        - repository
        - repository_name
      type: object
    ModulePage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Module'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Named:
      additionalProperties: false
      properties:
        id:
          type: string
        name:
          type: string
      required:
        - id
        - name
      type: object
    NamedCheck:
      additionalProperties: false
      properties:
        details:
          description: plain text; set for at most 50 checks, failures first
          type: string
        key:
          type: string
        name:
          type: string
        status:
          description: pass, warn or fail
          type: string
        summary:
          type: string
        url:
          type: string
      required:
        - key
        - name
        - status
      type: object
    Notification:
      additionalProperties: false
      properties:
        emails:
          items:
            type: string
          type: array
        enabled:
          type: boolean
        host:
          description: of the URL, whose other parts are secret
          type: string
        id:
          type: string
        last_delivery:
          $ref: '#/components/schemas/Delivery'
        name:
          type: string
        triggers:
          items:
            type: string
          type: array
        type:
          description: generic, slack, microsoft-teams or email
          type: string
        users:
          description: ids of the members that get the email
          items:
            type: string
          type: array
      required:
        - enabled
        - id
        - name
        - triggers
        - type
      type: object
    NotificationPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Notification'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Observation:
      additionalProperties: false
      properties:
        at:
          format: date-time
          type: string
        id:
          description: of the state version or the run
          type: string
        source:
          description: state or run
          type: string
      required:
        - at
        - id
        - source
      type: object
    Operation:
      additionalProperties: false
      properties:
        base_commit:
          description: that has the configuration of a stack which the pull request deletes
          type: string
        destroy:
          type: boolean
        force_unlock:
          description: id of a backend lock that is released before the plan
          type: string
        imports:
          items:
            $ref: '#/components/schemas/Import'
          type: array
        remove:
          description: addresses to remove from the state without destroying their objects
          items:
            type: string
          type: array
        replace:
          items:
            type: string
          type: array
        requested_by:
          description: forge logins; their approvals do not count
          items:
            type: string
          type: array
        targets:
          items:
            type: string
          type: array
      type: object
    Organisation:
      additionalProperties: false
      properties:
        created:
          format: date-time
          type: string
        id:
          type: string
        name:
          type: string
        project:
          description: id of the default project
          type: string
      required:
        - created
        - id
        - name
        - project
      type: object
    OrganisationPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Organisation'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    OutputResult:
      additionalProperties: false
      properties:
        name:
          type: string
        value:
          description: 'JSON, or a note in parentheses; omitted with plan_output: summary'
          type: string
      required:
        - name
      type: object
    Override:
      additionalProperties: false
      properties:
        actor:
          type: string
        created:
          type: string
        expires:
          type: string
        justification:
          type: string
        plan:
          type: string
        policy:
          type: string
        policy_digest:
          type: string
        result:
          type: string
        run:
          type: string
      required:
        - actor
        - created
        - expires
        - justification
        - plan
        - policy
        - policy_digest
        - result
        - run
      type: object
    Overview:
      additionalProperties: false
      properties:
        drifted:
          items:
            $ref: '#/components/schemas/Run'
          type: array
        failed:
          description: each is its stack's last attempt at a change
          items:
            $ref: '#/components/schemas/Run'
          type: array
        locked:
          description: other than by a run
          items:
            $ref: '#/components/schemas/Stack'
          type: array
        waiting:
          description: for an override, an approval or a recovery
          items:
            $ref: '#/components/schemas/Run'
          type: array
      required:
        - drifted
        - failed
        - locked
        - waiting
      type: object
    Pause:
      additionalProperties: false
      properties:
        id:
          type: string
        only_stacks:
          description: ids; pauses every other stack
          items:
            type: string
          type: array
        pause_applies:
          description: keep approved runs in the queue
          type: boolean
        pause_runs:
          description: refuse new runs
          type: boolean
        reason:
          type: string
        selection:
          $ref: '#/components/schemas/PauseSelection'
          description: absent if the pause is for the whole server
        set_at:
          format: date-time
          type: string
        set_by:
          description: user name; absent after a restore, or if the author was not recorded
          type: string
        suspended:
          description: ids of paused organisations
          items:
            type: string
          type: array
      required:
        - id
      type: object
    PauseSelection:
      additionalProperties: false
      properties:
        environment:
          description: name of the stack's environment
          type: string
        organisation:
          description: id
          type: string
        pattern:
          description: glob for the stack's name or its key in a repository
          type: string
        project:
          description: id of a project
          type: string
        project_name:
          description: 'in responses: the project''s name when the pause was set'
          type: string
        stacks:
          description: 'in responses: how many stacks matched when the pause was set'
          type: integer
        tags:
          description: KEY or KEY=VALUE, of the stack or its project; at most 25
          items:
            type: string
          type: array
      required:
        - organisation
      type: object
    Pauses:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Pause'
          type: array
      required:
        - items
      type: object
    Place:
      additionalProperties: false
      properties:
        organisation:
          $ref: '#/components/schemas/Named'
        project:
          $ref: '#/components/schemas/Named'
          description: omitted for an organisation scope
        stack:
          $ref: '#/components/schemas/Named'
          description: omitted for an organisation or project scope
      required:
        - organisation
      type: object
    PlannedChange:
      additionalProperties: false
      properties:
        action:
          type: string
        address:
          type: string
        cause:
          $ref: '#/components/schemas/Cause'
          description: of a resource's change
      required:
        - action
        - address
      type: object
    PolicyAttachment:
      additionalProperties: false
      properties:
        created:
          format: date-time
          type: string
        enforcement_mode:
          type: string
        forbid_auto_override:
          description: 'has no effect: -auto-approve never overrides'
          type: boolean
        id:
          type: string
        number:
          description: of the version
          type: integer
        policy_set:
          type: string
        policy_set_id:
          type: string
        policy_version_id:
          type: string
        scope:
          description: organisation, project or stack
          type: string
        target:
          type: string
        target_id:
          type: string
        warning:
          description: names covered stacks that are not in remote mode, where nothing is enforced
          type: string
      required:
        - created
        - enforcement_mode
        - forbid_auto_override
        - id
        - number
        - policy_set
        - policy_set_id
        - policy_version_id
        - scope
        - target
        - target_id
      type: object
    PolicyAttachmentPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/PolicyAttachment'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    PolicyChange:
      additionalProperties: false
      properties:
        error:
          description: why a policy does not compile, or the tests that failed; it fails the rollout
          type: string
        note:
          description: why plans were left out
          type: string
        plans:
          description: those whose results differ from the default branch's policies
          items:
            $ref: '#/components/schemas/PolicyChangePlan'
          type: array
        policies:
          description: the number that compiled
          type: integer
        replayed:
          description: the number of recent plans that the policies evaluated
          type: integer
        tests:
          description: the number of fixtures and Rego tests that ran
          type: integer
      required:
        - policies
        - replayed
        - tests
      type: object
    PolicyChangePlan:
      additionalProperties: false
      properties:
        added:
          description: level, policy and address of the first new findings
          items:
            type: string
          type: array
        difference:
          type: string
        key:
          type: string
        omitted:
          description: further added and removed findings
          type: integer
        removed:
          description: likewise, of findings that no longer occur
          items:
            type: string
          type: array
        run_url:
          type: string
      required:
        - difference
        - key
        - run_url
      type: object
    PolicyResult:
      additionalProperties: false
      properties:
        attachment_id:
          type: string
        bundle_digest:
          type: string
        enforcement_mode:
          type: string
        findings:
          items:
            $ref: '#/components/schemas/Finding'
          type: array
        forbid_auto_override:
          description: 'has no effect: -auto-approve never overrides'
          type: boolean
        kind:
          description: published, or opa or sentinel for a policy from /api/v2
          type: string
        name:
          type: string
        number:
          type: integer
        policy_result_digest:
          type: string
        policy_set_id:
          type: string
        policy_version_id:
          type: string
        scope:
          type: string
        verdict:
          $ref: '#/components/schemas/Verdict'
      required:
        - bundle_digest
        - enforcement_mode
        - findings
        - forbid_auto_override
        - kind
        - name
        - policy_set_id
        - policy_version_id
        - scope
      type: object
    PolicySet:
      additionalProperties: false
      properties:
        attachments:
          type: integer
        created:
          format: date-time
          type: string
        id:
          type: string
        latest:
          description: number of the newest published version, or 0
          type: integer
        name:
          type: string
      required:
        - attachments
        - created
        - id
        - latest
        - name
      type: object
    PolicySetPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/PolicySet'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    PolicyVersion:
      additionalProperties: false
      properties:
        bundle_digest:
          type: string
        created:
          format: date-time
          type: string
        created_by:
          type: string
        error:
          type: string
        failure_code:
          description: invalid_source, compile_failed, tests_failed or timeout
          type: string
        hint:
          type: string
        id:
          type: string
        number:
          type: integer
        policies:
          items:
            $ref: '#/components/schemas/BuiltPolicy'
          type: array
        policy_set:
          type: string
        policy_set_id:
          type: string
        source_digest:
          type: string
        status:
          description: pending, published or failed
          type: string
        tests_digest:
          type: string
      required:
        - created
        - created_by
        - id
        - number
        - policy_set
        - policy_set_id
        - source_digest
        - status
      type: object
    PolicyVersionPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/PolicyVersion'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Principal:
      additionalProperties: false
      properties:
        id:
          type: string
        kind:
          description: person, token, runner or job
          type: string
        name:
          type: string
        organisation:
          description: id of the organisation that a token belongs to
          type: string
      required:
        - id
        - kind
        - name
      type: object
    PrincipalPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Principal'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Project:
      additionalProperties: false
      properties:
        id:
          type: string
        name:
          type: string
      required:
        - id
        - name
      type: object
    ProjectPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Project'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    PullRequest:
      additionalProperties: false
      properties:
        author:
          type: string
        merged:
          type: boolean
        number:
          type: integer
        title:
          type: string
        url:
          type: string
      required:
        - author
        - merged
        - number
        - title
        - url
      type: object
    Quarantined:
      additionalProperties: false
      properties:
        at:
          format: date-time
          type: string
        id:
          type: string
        lineage:
          type: string
        reason:
          description: rejection reason code
          type: string
        serial:
          description: serial declared by the client
          type: integer
        size:
          description: size in bytes
          type: integer
        stack:
          description: id of the stack
          type: string
        writer:
          $ref: '#/components/schemas/Principal'
      required:
        - at
        - id
        - lineage
        - reason
        - serial
        - size
        - stack
        - writer
      type: object
    QuarantinedPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Quarantined'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Refusal:
      additionalProperties: false
      properties:
        hint:
          type: string
        message:
          type: string
        what:
          type: string
      required:
        - hint
        - message
        - what
      type: object
    RegistryModule:
      additionalProperties: false
      properties:
        id:
          type: string
        name:
          type: string
        provider:
          type: string
        versions:
          description: the uploaded ones, in the order of their creation
          items:
            type: string
          type: array
      required:
        - id
        - name
        - provider
        - versions
      type: object
    RegistryModulePage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/RegistryModule'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Release:
      additionalProperties: false
      properties:
        by:
          description: forge login of the user who skipped them
          type: string
        environment:
          description: that lacks it; a release is listed once for each
          type: string
        merged:
          format: date-time
          type: string
        pull_request:
          $ref: '#/components/schemas/PullRequest'
        reason:
          type: string
        stacks:
          description: keys of the held stacks
          items:
            type: string
          type: array
      required:
        - by
        - merged
        - pull_request
        - reason
        - stacks
      type: object
    RemovedStack:
      additionalProperties: false
      properties:
        key:
          type: string
        renamed_to:
          type: string
        state_used_by:
          type: string
      required:
        - key
      type: object
    ReplayedError:
      additionalProperties: false
      properties:
        error:
          type: string
        hint:
          type: string
        policy:
          type: string
        side:
          type: string
      required:
        - error
        - policy
        - side
      type: object
    ReplayedPlan:
      additionalProperties: false
      properties:
        added:
          items:
            $ref: '#/components/schemas/Finding'
          type: array
        candidate:
          type: string
        difference:
          type: string
        digest:
          type: string
        error:
          type: string
        errors:
          items:
            $ref: '#/components/schemas/ReplayedError'
          type: array
        hint:
          type: string
        more_added:
          type: integer
        more_removed:
          type: integer
        path:
          type: string
        present:
          type: string
        removed:
          items:
            $ref: '#/components/schemas/Finding'
          type: array
      required:
        - added
        - candidate
        - difference
        - digest
        - path
        - present
        - removed
      type: object
    ReplayedPlanPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/ReplayedPlan'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Repository:
      additionalProperties: false
      properties:
        executor:
          description: sandbox or actions
          type: string
        forge:
          description: ID of the forge
          type: string
        id:
          type: string
        inaccessible:
          description: the last sync did not find it on the forge
          type: boolean
        last_webhook:
          description: 'in lists: when its last webhook arrived at the server''s current address'
          format: date-time
          type: string
        name:
          description: owner/name
          type: string
        plan_only:
          description: pull requests are planned, and nothing is locked or applied
          type: boolean
        project:
          description: ID of the project that gets its stacks
          type: string
        secrets:
          description: 'which secrets the plans of unapproved pull requests get: chosen, always (all) or after-approval (none)'
          type: string
        url:
          type: string
        webhook_hint:
          description: the next step for webhook_problem
          type: string
        webhook_problem:
          description: 'in lists: why no webhook arrives'
          type: string
      required:
        - executor
        - forge
        - id
        - inaccessible
        - name
        - project
        - secrets
        - url
      type: object
    RepositoryGraph:
      additionalProperties: false
      properties:
        commit:
          description: empty until the first scan
          type: string
        error:
          description: why the last synchronisation failed
          type: string
        graph:
          $ref: '#/components/schemas/Graph'
        guards:
          description: only on request
          items:
            $ref: '#/components/schemas/StackGuard'
          type: array
        stacks:
          items:
            $ref: '#/components/schemas/RepositoryStack'
          type: array
      required:
        - commit
        - graph
        - stacks
      type: object
    RepositoryPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Repository'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    RepositorySources:
      additionalProperties: false
      properties:
        sources:
          description: sorted URLs; a final * matches any one name
          items:
            type: string
          type: array
      required:
        - sources
      type: object
    RepositoryStack:
      additionalProperties: false
      properties:
        drifted:
          type: boolean
        key:
          type: string
        locked_by:
          description: number of the pull request that holds it; -1 is an apply of the default branch
          type: integer
        stack:
          description: id
          type: string
        stack_name:
          type: string
      required:
        - drifted
        - key
        - stack
        - stack_name
      type: object
    ResourceChange:
      additionalProperties: false
      properties:
        action:
          description: create, update, replace, destroy, import, move or forget
          type: string
        address:
          type: string
        approved_by:
          description: users of the server and reviewers on the forge
          items:
            type: string
          type: array
        by:
          description: who started the run, asked for its apply or wrote the state
          type: string
        forgotten:
          description: the replaced object was forgotten, not destroyed
          type: boolean
        id:
          description: at its provider; requires state:read
          type: string
        imported:
          description: the object was imported before this update or replacement
          type: boolean
        moved_from:
          description: its previous address
          type: string
        observed:
          $ref: '#/components/schemas/Observation'
        pull_request:
          type: integer
        pull_request_url:
          type: string
        result:
          description: done, failed or unknown
          type: string
        stack:
          $ref: '#/components/schemas/StackRef'
      required:
        - action
        - address
        - by
        - observed
        - result
        - stack
      type: object
    ResourceChangePage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/ResourceChange'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Restore:
      additionalProperties: false
      properties:
        backup_time:
          description: unknown after a restore with other tools
          format: date-time
          type: string
        paused:
          description: the server applies nothing and writes to no forge until the launch controls are cleared; otherwise the lists are empty
          type: boolean
        repositories:
          description: those that have changed or could not be read
          items:
            $ref: '#/components/schemas/RestoredRepository'
          type: array
        runs:
          description: the oldest 1,000 unfinished runs that hold or wait for a stack's lock, or plan a branch's unapplied changes
          items:
            $ref: '#/components/schemas/RestoredRun'
          type: array
        states:
          description: the latest states that are newer than the database
          items:
            $ref: '#/components/schemas/SurvivingState'
          type: array
      required:
        - paused
      type: object
    RestoredRepository:
      additionalProperties: false
      properties:
        error:
          description: why the list may be incomplete
          type: string
        name:
          type: string
        organisation:
          description: name
          type: string
        refs:
          items:
            $ref: '#/components/schemas/ChangedRef'
          type: array
      required:
        - name
        - organisation
      type: object
    RestoredRun:
      additionalProperties: false
      properties:
        id:
          type: string
        stack:
          description: ORGANISATION/NAME
          type: string
        status:
          type: string
      required:
        - id
        - stack
        - status
      type: object
    Result:
      additionalProperties: false
      properties:
        digest:
          type: string
        enforcement:
          type: string
        engine:
          type: string
        outcome:
          type: string
        policy:
          type: string
        policy_digest:
          type: string
      required:
        - digest
        - enforcement
        - engine
        - outcome
        - policy
        - policy_digest
      type: object
    Rollout:
      additionalProperties: false
      properties:
        applied_by:
          description: forge login, or for the kind push also a name on the server
          type: string
        approval_rule:
          $ref: '#/components/schemas/RuleDecision'
          description: set if an approval rule concerns the pull request's author and stacks
        approvers:
          description: 'kind push: users of the server who have approved these plans'
          items:
            $ref: '#/components/schemas/Approver'
          type: array
        base_commit:
          description: of the default branch, which supplies gate settings and policies
          type: string
        blockers:
          description: why the gate does not allow the apply; what names the layer
          items:
            $ref: '#/components/schemas/Refusal'
          type: array
        changes_requested_by:
          description: logins of the writers whose request for changes stands
          items:
            type: string
          type: array
        checks:
          items:
            $ref: '#/components/schemas/NamedCheck'
          type: array
        commit:
          type: string
        cost:
          $ref: '#/components/schemas/Cost'
          description: the sum of the stacks' monthly estimates; absent if their currencies differ
        created:
          format: date-time
          type: string
        diagnostics:
          description: the errors in the configuration that caused error; empty in lists
          items:
            $ref: '#/components/schemas/Diagnostic'
          type: array
        diagnostics_omitted:
          description: beyond the limit; assize stacks prints all
          type: integer
        diffs:
          additionalProperties:
            $ref: '#/components/schemas/Diff'
          description: the distinct changes of all stacks, by id; empty in lists
          type: object
        dropped:
          description: keys of the stacks that had changes at the last approval and are no longer in the rollout
          items:
            type: string
          type: array
        environment_branch:
          description: that the stacks are applied from, unless it is the default branch
          type: string
        error:
          description: why no stack could be planned
          type: string
        id:
          type: string
        kind:
          description: pull_request, push, merge_group, drift or upstream
          type: string
        merged_with:
          description: the base branch's commit, if the plans are of its merge with commit
          type: string
        next_step:
          type: string
        number:
          description: increases with each rollout on the server
          type: integer
        policy_change:
          $ref: '#/components/schemas/PolicyChange'
          description: set if the change edits assize.yaml, policies or exceptions
        pull_request:
          $ref: '#/components/schemas/PullRequest'
        refusals:
          description: 'kind push: why the last of them was refused or stopped'
          items:
            $ref: '#/components/schemas/Refusal'
          type: array
        releases:
          description: 'for the kind push: those that wait for a promotion'
          items:
            $ref: '#/components/schemas/Release'
          type: array
        removed:
          description: deleted stacks, whose resources still exist
          items:
            $ref: '#/components/schemas/RemovedStack'
          type: array
        repository:
          description: id
          type: string
        repository_name:
          type: string
        requests:
          description: 'kind push: applies and approvals that the gate has answered'
          type: integer
        risks:
          description: those of the warnings that report a risk of loss
          items:
            type: string
          type: array
        stacks:
          description: by wave and key; empty in lists
          items:
            $ref: '#/components/schemas/RolloutStack'
          type: array
        status:
          description: planning, planned, applying, applied, failed, superseded or closed
          type: string
        url:
          type: string
        verdict:
          description: one line
          type: string
        warnings:
          items:
            type: string
          type: array
      required:
        - base_commit
        - blockers
        - commit
        - created
        - id
        - kind
        - number
        - repository
        - repository_name
        - stacks
        - status
        - url
        - verdict
      type: object
    RolloutPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Rollout'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    RolloutStack:
      additionalProperties: false
      properties:
        after:
          description: keys of its nearest dependencies in the rollout
          items:
            type: string
          type: array
        apply:
          $ref: '#/components/schemas/ApplyResult'
          description: set once an apply has ended
        approval_note:
          description: what the comparison with the last approved plan leaves open; it does not affect the gate
          type: string
        behind:
          description: the default branch has newer changes to the stack
          type: boolean
        causes:
          $ref: '#/components/schemas/CauseCounts'
          description: its changed resources, by cause
        changes:
          description: at most 200, destructive ones first
          items:
            $ref: '#/components/schemas/PlannedChange'
          type: array
        changes_omitted:
          description: beyond the limit of changes
          type: integer
        cost:
          $ref: '#/components/schemas/Cost'
          description: its monthly estimate, if a check makes one
        diagnostics:
          description: errors first
          items:
            $ref: '#/components/schemas/Diagnostic'
          type: array
        diagnostics_omitted:
          description: beyond the limit; the log has all
          type: integer
        difference:
          description: how the real plan exceeds the reviewed preview
          type: string
        environment:
          type: string
        environment_order:
          description: position of its environment in the list of assize.yaml, from 1
          type: integer
        error:
          type: string
        finding_layout:
          description: one for each of findings; absent if the findings were stored without a layout
          items:
            $ref: '#/components/schemas/FindingLayout'
          type: array
        findings:
          description: denials first
          items:
            type: string
          type: array
        findings_omitted:
          description: beyond the limit; the run has all
          type: integer
        gate_refused:
          description: 'in the report of a CI job: it has failed because the gate refused it'
          type: boolean
        kept:
          $ref: '#/components/schemas/KeptPlan'
          description: set if its plan was made for an earlier commit
        key:
          type: string
        linked:
          description: a linked stack, which the rollout only plans; see docs/reference/vcs.md
          type: boolean
        locked_by:
          description: another pull request that holds the stack; -1 is an apply of the default branch
          type: integer
        moves:
          description: of objects between it and other stacks
          items:
            $ref: '#/components/schemas/StateMove'
          type: array
        operation:
          $ref: '#/components/schemas/Operation'
          description: what comments have asked of its plan
        output_changes:
          description: outputs that the plan adds, changes or removes
          type: integer
        overlaps:
          description: other open pull requests that change the same resources
          items:
            type: integer
          type: array
        plan:
          description: 'shortened text; omitted with plan_output: summary'
          type: string
        promoted_from:
          description: keys of the stacks of its component in earlier environments that the change also affects
          items:
            type: string
          type: array
        reasons:
          items:
            type: string
          type: array
        review:
          $ref: '#/components/schemas/StackReview'
        run:
          description: id of its latest run
          type: string
        run_cancelled:
          description: it has failed because a user cancelled its run
          type: boolean
        run_url:
          type: string
        sections:
          description: text from its hooks
          items:
            $ref: '#/components/schemas/HookSection'
          type: array
        since_approval:
          description: how the plan differs from the last approved one
          type: string
        skip:
          $ref: '#/components/schemas/StackSkip'
          description: set if the pull request leaves it unapplied
        skip_reason:
          description: why an unchanged stack was not planned
          type: string
        stack:
          description: id
          type: string
        stack_name:
          type: string
        status:
          description: see docs/reference/pull-requests.md#statuses
          type: string
        summary:
          $ref: '#/components/schemas/Summary'
        waiting:
          description: why no agent takes its run
          type: string
        wave:
          description: from 0
          type: integer
      required:
        - environment
        - key
        - reasons
        - stack
        - stack_name
        - status
        - wave
      type: object
    RowLayout:
      additionalProperties: false
      properties:
        forces:
          description: the row's only note says that the change forces a replacement
          type: boolean
        indent:
          description: bytes of indentation, after the row's first four
          type: integer
        key:
          description: bytes of the attribute's name, which follows the indentation
          type: integer
        new_mark:
          description: unknown or sensitive, if the last value is only that placeholder
          type: string
        old:
          description: bytes of the old value, in a row that has two values
          type: integer
        old_mark:
          description: unknown or sensitive, if the old value is only that placeholder
          type: string
        values_hidden:
          description: the row stands for the values that plan_output hides
          type: boolean
      type: object
    RuleCount:
      additionalProperties: false
      properties:
        matched:
          type: integer
        rule:
          type: string
      required:
        - matched
        - rule
      type: object
    RuleDecision:
      additionalProperties: false
      properties:
        auto_apply:
          description: the rule starts the apply once nothing blocks it
          type: boolean
        commit:
          description: of the default branch, from which the rule was read
          type: string
        hold:
          description: 'why the rule does not start the apply: checks_pending, checks_failed, unmergeable or apply_failed'
          type: string
        hold_reason:
          description: the hold in words
          type: string
        outcome:
          description: approved or needs_review; a replay also has not_covered and undecided
          type: string
        reason:
          description: the first thing that needs a person; a replay also explains its other outcomes
          type: string
        rule:
          description: id of the rule that approves, or that comes closest
          type: string
        stack:
          description: key of the stack that the reason is about
          type: string
        unrelated:
          description: the rule is for every author and has nothing to do with this change, so the comment omits it
          type: boolean
      required:
        - outcome
      type: object
    Run:
      additionalProperties: false
      properties:
        agent_pool:
          description: id of the pool that executes the run
          type: string
        apply:
          $ref: '#/components/schemas/ApplyResult'
          description: set once an apply has ended
        blockers:
          description: why the gate does not allow the apply yet
          items:
            $ref: '#/components/schemas/Refusal'
          type: array
        commit:
          type: string
        created:
          format: date-time
          type: string
        creator:
          $ref: '#/components/schemas/Principal'
        diagnostics:
          description: errors first
          items:
            $ref: '#/components/schemas/Diagnostic'
          type: array
        diagnostics_omitted:
          description: beyond the limit; the log has all
          type: integer
        drifted:
          description: objects changed outside the configuration
          type: integer
        emergency_state:
          description: quarantine id of state that the apply could not save
          type: string
        error:
          type: string
        events:
          items:
            $ref: '#/components/schemas/RunEvent'
          type: array
        exclude:
          items:
            type: string
          type: array
        final:
          description: the status will not change
          type: boolean
        has_changes:
          type: boolean
        id:
          type: string
        kind:
          description: manual, tracked or speculative
          type: string
        message:
          type: string
        operation:
          description: plan_and_apply, plan_only, save_plan, destroy, refresh_only or empty_apply
          type: string
        plan_digest:
          type: string
        policy:
          $ref: '#/components/schemas/Composition'
        source:
          description: what started the run
          type: string
        stack:
          description: id of the stack
          type: string
        stack_name:
          type: string
        state_after:
          description: id of the state version after the apply
          type: string
        state_before:
          description: id of the state version that was planned from
          type: string
        status:
          description: see docs/reference/runs.md#statuses
          type: string
        summary:
          $ref: '#/components/schemas/Summary'
          description: omitted until the plan has been checked
        targets:
          items:
            type: string
          type: array
        timings:
          $ref: '#/components/schemas/Timings'
          description: seconds per stage, summed over the attempts that have ended
        tool:
          $ref: '#/components/schemas/Tool'
        url:
          type: string
        waiting:
          description: why no executor can take the run
          type: string
      required:
        - blockers
        - created
        - creator
        - drifted
        - events
        - final
        - has_changes
        - id
        - kind
        - message
        - operation
        - source
        - stack
        - stack_name
        - status
        - tool
        - url
      type: object
    RunChanges:
      additionalProperties: false
      properties:
        changes:
          description: destroys and replacements first; an action is a kind of diff, or several joined by commas
          items:
            $ref: '#/components/schemas/PlannedChange'
          type: array
        destroy:
          description: the run destroys the stack's resources
          type: boolean
      required:
        - changes
        - destroy
      type: object
    RunEvent:
      additionalProperties: false
      properties:
        action:
          description: a status, or an action such as approved or commented
          type: string
        at:
          format: date-time
          type: string
        by:
          $ref: '#/components/schemas/Principal'
        comment:
          type: string
      required:
        - action
        - at
        - by
      type: object
    RunLog:
      additionalProperties: false
      properties:
        base64:
          description: at most 1 MiB of output
          type: string
        done:
          description: nothing follows
          type: boolean
        next:
          description: offset of the next request
          type: integer
      required:
        - base64
        - done
        - next
      type: object
    RunPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Run'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    RunPolicy:
      additionalProperties: false
      properties:
        composition_digest:
          type: string
        overrides:
          items:
            $ref: '#/components/schemas/Override'
          type: array
        plan_digest:
          type: string
        results:
          items:
            $ref: '#/components/schemas/PolicyResult'
          type: array
        status:
          description: none, pending, passed, soft_failed, overridden, hard_failed or errored
          type: string
      required:
        - overrides
        - results
        - status
      type: object
    RunSettings:
      additionalProperties: false
      properties:
        agent_pool:
          description: id of the pool, in agent mode
          type: string
        allow_destroy:
          type: boolean
        approvals:
          $ref: '#/components/schemas/ApprovalRule'
          description: changing it requires policy:admin
        auto_apply:
          type: boolean
        auto_apply_triggered:
          description: confirm the runs that run triggers start
          type: boolean
        drift_checks:
          type: boolean
        execution_mode:
          description: local, remote or agent
          type: string
        queue_all_runs:
          description: let a push start the first run of a linked stack
          type: boolean
        speculative_plans:
          description: plan the pull requests of a linked stack
          type: boolean
        ssh_key:
          description: id of the key for Git modules; empty for none
          type: string
        tool:
          description: tofu, terraform, or empty for either
          type: string
        tool_version:
          description: a version, a constraint or latest
          type: string
        warning:
          description: 'in responses: the settings that the rollouts of the stack''s repository cannot use'
          type: string
        working_directory:
          type: string
      type: object
    RunTrigger:
      additionalProperties: false
      properties:
        created:
          format: date-time
          type: string
        id:
          type: string
        source:
          description: id of the stack whose applies start the runs
          type: string
        source_name:
          type: string
        stack:
          description: id of the stack that runs
          type: string
        stack_name:
          type: string
        warning:
          description: set on creation if the trigger closes a cycle
          type: string
      required:
        - created
        - id
        - source
        - source_name
        - stack
        - stack_name
      type: object
    RunTriggerPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/RunTrigger'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    SSHKey:
      additionalProperties: false
      properties:
        created:
          format: date-time
          type: string
        id:
          type: string
        name:
          type: string
        pull_requests:
          description: the plans of unapproved pull requests get it
          type: boolean
        stacks:
          description: 'in lists: names of the stacks that use the key and that you can see'
          items:
            type: string
          type: array
      required:
        - created
        - id
        - name
      type: object
    SSHKeyPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/SSHKey'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    SecretReaders:
      additionalProperties: false
      properties:
        hidden:
          description: number of further repositories, which the caller may not see
          type: integer
        repositories:
          description: as owner/name; everyone who can push a branch to one can read the secret
          items:
            type: string
          type: array
      required:
        - hidden
        - repositories
      type: object
    Stack:
      additionalProperties: false
      properties:
        created:
          format: date-time
          type: string
        id:
          type: string
        name:
          type: string
        project:
          description: id of the stack's project
          type: string
        updated:
          format: date-time
          type: string
      required:
        - created
        - id
        - name
        - project
        - updated
      type: object
    StackDetails:
      additionalProperties: false
      properties:
        backend_resources:
          description: number of resources that the runs last saw, if the stack has its own backend
          type: integer
        description:
          type: string
        name:
          type: string
        project:
          description: id of the stack's project
          type: string
        tags:
          additionalProperties:
            type: string
          description: its own, without those of its project; a value can be empty
          type: object
      required:
        - description
        - name
        - project
        - tags
      type: object
    StackGuard:
      additionalProperties: false
      properties:
        has_state:
          description: the server holds its state
          type: boolean
        hold:
          $ref: '#/components/schemas/Refusal'
          description: set if it is held for a release
        key:
          description: empty for every stack that is not listed
          type: string
        lock:
          $ref: '#/components/schemas/Refusal'
          description: set if a pull request, a run or another user holds it
        needs_approval:
          description: its runs need approvals
          type: boolean
        pause:
          $ref: '#/components/schemas/Refusal'
          description: set if its applies are paused
        policy_set:
          description: one of the mandatory policy sets that cover it
          type: string
      required:
        - key
      type: object
    StackModule:
      additionalProperties: false
      properties:
        base:
          type: string
        key:
          type: string
        kind:
          type: string
        ref:
          type: string
      required:
        - base
        - key
        - kind
      type: object
    StackPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Stack'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    StackPolicies:
      additionalProperties: false
      properties:
        policies:
          items:
            $ref: '#/components/schemas/AppliedPolicy'
          type: array
        warning:
          description: set if the stack is not in remote mode, so that they are not enforced
          type: string
      required:
        - policies
      type: object
    StackRef:
      additionalProperties: false
      properties:
        deleted:
          description: only its changes remain
          type: boolean
        id:
          type: string
        key:
          description: in its repository
          type: string
        name:
          type: string
      required:
        - id
        - name
      type: object
    StackReview:
      additionalProperties: false
      properties:
        changes:
          $ref: '#/components/schemas/ChangeList'
        difference:
          $ref: '#/components/schemas/ChangeList'
          description: from the reviewed preview
        since_approval:
          $ref: '#/components/schemas/ChangeList'
        tool_text:
          description: the plan as the tool printed it, if it is short; otherwise see the run's log
          type: string
      required:
        - changes
      type: object
    StackSkip:
      additionalProperties: false
      properties:
        by:
          description: login on the forge
          type: string
        reason:
          type: string
        release:
          description: 'for the kind push: number of the oldest pull request that it is held for'
          type: integer
        via:
          description: key of the skipped stack that it depends on
          type: string
      required:
        - by
        - reason
      type: object
    StateMove:
      additionalProperties: false
      properties:
        addresses:
          items:
            type: string
          type: array
        copied:
          type: boolean
        destination:
          type: string
        from:
          type: string
        objects:
          type: integer
        renamed:
          type: boolean
        source:
          type: string
        to:
          type: string
      required:
        - destination
        - objects
        - source
      type: object
    StateRef:
      additionalProperties: false
      properties:
        id:
          type: string
        type:
          type: string
      required:
        - id
        - type
      type: object
    StateSharing:
      additionalProperties: false
      properties:
        consumers:
          description: the listed stacks that the caller may see
          items:
            $ref: '#/components/schemas/Consumer'
          type: array
        hidden_consumers:
          description: the number of listed stacks that the caller may not see
          type: integer
        organisation:
          description: every stack of the organisation
          type: boolean
        project:
          description: every stack of the same project
          type: boolean
      required:
        - consumers
        - organisation
        - project
      type: object
    StateVersion:
      additionalProperties: false
      properties:
        copy_of:
          description: id of the version restored by a rollback
          type: string
        created:
          format: date-time
          type: string
        encrypted:
          description: whether OpenTofu state encryption is used, so the server cannot read the state
          type: boolean
        forced:
          description: 'check that a forced write bypassed: serial or lineage'
          type: string
        id:
          type: string
        lineage:
          type: string
        md5:
          description: MD5 of the state, 32 hex digits
          type: string
        outputs:
          type: integer
        resources:
          type: integer
        sequence:
          description: version number, starting at 1; 0 if not finalized
          type: integer
        serial:
          type: integer
        size:
          description: size in bytes
          type: integer
        stack:
          description: id of the stack
          type: string
        status:
          description: pending, finalized or discarded
          type: string
        tool:
          description: version of the tool that wrote it
          type: string
        writer:
          $ref: '#/components/schemas/Principal'
      required:
        - created
        - encrypted
        - id
        - lineage
        - md5
        - outputs
        - resources
        - sequence
        - serial
        - size
        - stack
        - status
        - writer
      type: object
    StateVersionPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/StateVersion'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Summary:
      additionalProperties: false
      properties:
        blast_radius:
          type: integer
        create:
          type: integer
        destroy:
          type: integer
        forget:
          type: integer
        import:
          type: integer
        invoke:
          type: integer
        move:
          type: integer
        read:
          type: integer
        replace:
          type: integer
        update:
          type: integer
      required:
        - blast_radius
        - create
        - destroy
        - forget
        - import
        - move
        - read
        - replace
        - update
      type: object
    SurvivingState:
      additionalProperties: false
      properties:
        current_serial:
          description: of the held stack, if it has a state
          type: integer
        id:
          type: string
        later_name:
          description: name that the stack got after the backup
          type: string
        lineage:
          type: string
        name:
          description: ORGANISATION/NAME of the stack that wrote it, or its id if the name is unknown
          type: string
        readable:
          description: false if it is damaged or its key is missing; serial, lineage and resources are then unknown
          type: boolean
        resources:
          type: integer
        serial:
          type: integer
        stack:
          description: id of the held stack; absent if the database lacks it
          type: string
        superseded:
          description: a later surviving state continues it
          type: boolean
        written:
          description: by the artifact store; a copy or a key rotation renews it
          format: date-time
          type: string
      required:
        - id
        - lineage
        - name
        - readable
        - resources
        - serial
        - written
      type: object
    SurvivingStatePage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/SurvivingState'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Takeover:
      additionalProperties: false
      properties:
        key:
          description: the repository's stack that last named it, on the default branch or in a pull request
          type: string
        repository:
          description: OWNER/NAME
          type: string
        stack:
          description: id
          type: string
        stack_name:
          type: string
      required:
        - key
        - repository
        - stack
        - stack_name
      type: object
    TakeoverPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Takeover'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Team:
      additionalProperties: false
      properties:
        group:
          description: identity provider group whose users join the team at sign-in
          type: string
        id:
          type: string
        members:
          items:
            $ref: '#/components/schemas/TeamMember'
          type: array
        name:
          type: string
        role:
          description: organisation-wide role; see grants for project and stack roles
          type: string
      required:
        - id
        - members
        - name
      type: object
    TeamMember:
      additionalProperties: false
      properties:
        email:
          type: string
        id:
          description: id of the membership
          type: string
        invited:
          type: boolean
        name:
          type: string
        user:
          description: id of the user; omitted while the invitation is pending
          type: string
      required:
        - id
      type: object
    TeamPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Team'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Timings:
      additionalProperties: false
      properties:
        apply: {}
        download:
          description: the tool, providers, modules and the run's files
        init:
          description: without its downloads
        plan:
          description: without the refresh
        policy:
          description: converting the plan to JSON and evaluating it
        refresh:
          description: derived from the tool's progress lines
      type: object
    Token:
      additionalProperties: false
      properties:
        created:
          format: date-time
          type: string
        created_by:
          description: id of the user, team or organisation that created the token
          type: string
        description:
          type: string
        expires:
          description: expiry time; omitted if the token never expires
          format: date-time
          type: string
        id:
          type: string
        kind:
          description: user, team or organisation; agent among the tokens of a creator
          type: string
        owner:
          description: id of the user, team or organisation
          type: string
        token:
          description: token value; returned only on creation
          type: string
      required:
        - created
        - description
        - id
        - kind
        - owner
      type: object
    TokenPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Token'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    TokenPolicy:
      additionalProperties: false
      properties:
        max_lifetime_seconds:
          description: 0 means no limit
          type: integer
        shortened:
          description: number of existing tokens that this change shortened
          type: integer
      required:
        - max_lifetime_seconds
      type: object
    Tool:
      additionalProperties: false
      properties:
        digest:
          type: string
        name:
          type: string
        version:
          type: string
      required:
        - digest
        - name
        - version
      type: object
    TrustPolicy:
      additionalProperties: false
      properties:
        command:
          description: shell command that installs the document
          type: string
        document:
          description: an AWS trust policy, an Azure federated credential or a Google Cloud IAM member
          type: string
        identity:
          type: string
        phase:
          description: plan, apply or speculative
          type: string
      required:
        - command
        - document
        - identity
        - phase
      type: object
    UnenforcedStacks:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/LocalStack'
          type: array
      required:
        - items
      type: object
    User:
      additionalProperties: false
      properties:
        disabled:
          type: boolean
        email:
          description: verified email address
          type: string
        id:
          type: string
        name:
          type: string
        site_admin:
          type: boolean
      required:
        - disabled
        - id
        - name
        - site_admin
      type: object
    UserPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/User'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    Variable:
      additionalProperties: false
      properties:
        apply_only:
          description: only applies get it; plans can have another value
          type: boolean
        category:
          description: terraform or env
          type: string
        hcl:
          type: boolean
        key:
          type: string
        missing:
          description: it awaits a value after a migration; runs that would get it are refused
          type: boolean
        project:
          description: id of the project that supplies it
          type: string
        pull_requests:
          description: it is sensitive, and the plans of unapproved pull requests get it
          type: boolean
        repository:
          description: id of the repository that supplies it
          type: string
        sensitive:
          type: boolean
        set:
          description: id of the variable set that supplies it
          type: string
        stacks:
          description: the pattern of the repository's stacks that get it
          type: string
        value:
          description: empty if sensitive
          type: string
      required:
        - category
        - hcl
        - key
        - sensitive
        - value
      type: object
    VariableName:
      additionalProperties: false
      properties:
        apply_only:
          description: the value that only applies get; plans can have another
          type: boolean
        env:
          description: an environment variable, not an input variable
          type: boolean
        key:
          type: string
      required:
        - key
      type: object
    VariablePage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Variable'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    VariableSet:
      additionalProperties: false
      properties:
        description:
          type: string
        global:
          description: all stacks of its owner get it
          type: boolean
        id:
          type: string
        name:
          type: string
        priority:
          description: its values win over those of a stack
          type: boolean
        project:
          description: id of the project that owns it; omitted if the organisation does
          type: string
        projects:
          description: ids of the projects that it is attached to
          items:
            type: string
          type: array
        stacks:
          description: ids of the stacks that it is attached to
          items:
            type: string
          type: array
        variables:
          description: number of variables
          type: integer
      required:
        - description
        - global
        - id
        - name
        - priority
        - projects
        - stacks
        - variables
      type: object
    VariableSetPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/VariableSet'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    VariableValue:
      additionalProperties: false
      properties:
        apply_only:
          description: the value that only applies get; plans can have another
          type: boolean
        env:
          description: an environment variable, not an input variable
          type: boolean
        hcl:
          type: boolean
        key:
          type: string
        pull_requests:
          description: the plans of unapproved pull requests get it, although it is sensitive; if omitted, it keeps its choice
          type: boolean
        readable:
          description: do not make it sensitive, although it is named like a secret
          type: boolean
        sensitive:
          description: a sensitive variable stays sensitive
          type: boolean
        value:
          description: at most 256 KiB
          type: string
      required:
        - key
        - value
      type: object
    Verdict:
      additionalProperties: false
      properties:
        bundle:
          type: string
        contract:
          $ref: '#/components/schemas/Contract'
        cost:
          $ref: '#/components/schemas/Cost'
        digest:
          type: string
        enforcement:
          type: string
        engine:
          type: string
        error:
          type: string
        evaluator:
          type: string
        hint:
          type: string
        input:
          type: string
        matched:
          type: integer
        notes:
          items:
            type: string
          type: array
        outcome:
          type: string
        path:
          type: string
        plan:
          type: string
        rules:
          items:
            $ref: '#/components/schemas/RuleCount'
          type: array
        unchanged:
          type: integer
      required:
        - digest
        - enforcement
        - engine
        - evaluator
        - input
        - matched
        - notes
        - outcome
        - path
        - rules
      type: object
    VersionUse:
      additionalProperties: false
      properties:
        kind:
          description: provider, module or tool
          type: string
        name:
          description: source address, or the tool's name
          type: string
        observed:
          $ref: '#/components/schemas/Observation'
        stack:
          $ref: '#/components/schemas/StackRef'
        version:
          description: or Git ref; empty if unknown or not pinned
          type: string
      required:
        - kind
        - name
        - observed
        - stack
        - version
      type: object
    VersionUsePage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/VersionUse'
          type: array
        next:
          description: cursor for the next page; omitted on the last page
          type: string
      required:
        - items
      type: object
    WaitingRelease:
      additionalProperties: false
      properties:
        by:
          description: forge login of the user who skipped them
          type: string
        environment:
          description: that lacks it; a release is listed once for each
          type: string
        merged:
          format: date-time
          type: string
        pull_request:
          $ref: '#/components/schemas/PullRequest'
        reason:
          type: string
        repository:
          description: id
          type: string
        repository_name:
          type: string
        rollout:
          description: id of the branch's latest rollout
          type: string
        stacks:
          description: keys of the held stacks
          items:
            type: string
          type: array
      required:
        - by
        - merged
        - pull_request
        - reason
        - repository
        - repository_name
        - rollout
        - stacks
      type: object
    WaitingReleases:
      additionalProperties: false
      properties:
        items:
          description: at most 1,000
          items:
            $ref: '#/components/schemas/WaitingRelease'
          type: array
      required:
        - items
      type: object
  securitySchemes:
    token:
      scheme: bearer
      type: http
