openapi: 3.1.0
info:
  description: The native API of an Assize server. See docs/api.md for authentication, errors and pagination.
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
  /v1/members/{member}:
    delete:
      description: Needs the permission organisation:admin.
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
                  description: reader, state-reader, planner, applier, maintainer or owner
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
      summary: Grant a role no higher than the caller's; requires project:admin on a project and organisation:admin on the organisation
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
      description: Needs the permission organisation:admin.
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
      description: Needs the permission stack:admin.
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
        - description: name of the stack
          in: path
          name: name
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
      summary: Get a stack by name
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
                  description: token expiry time; omit for no expiry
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
  /v1/projects/{project}:
    delete:
      description: Needs the permission project:admin.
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
  /v1/stacks/{stack}:
    delete:
      description: Needs the permission stack:admin.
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
  /v1/state-versions/{version}:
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
      description: Needs the permission team:admin.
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
      description: Needs the permission team:admin.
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
                  description: expiry time; omit for the maximum lifetime, or no expiry if there is none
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
                  description: also revoke the tokens that the user created for teams, organisations and other users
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
    DisabledUser:
      additionalProperties: false
      properties:
        remaining:
          description: tokens that the user created for others and that are still valid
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
    Error:
      additionalProperties: false
      properties:
        code:
          description: error code; see docs/api.md
          type: string
        hint:
          description: suggested next step
          type: string
        message:
          type: string
      required:
        - code
        - message
      type: object
    Grant:
      additionalProperties: false
      properties:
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
          description: reader, state-reader, planner, applier, maintainer or owner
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
    Lock:
      additionalProperties: false
      properties:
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
          description: user, team or organisation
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
  securitySchemes:
    token:
      scheme: bearer
      type: http
