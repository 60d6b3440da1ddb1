openapi: 3.0.3
info:
  title: Homeport, one region's gateway
  version: "1"
  description: >
    The HTTP API of a gateway, which docs/build/gateway.md explains. Ids have 64 bits and are sent
    as strings. Bytes that are valid UTF-8 appear under their own key, and other bytes appear in
    base64. Every route can also be called on the WebSocket by its operationId. A test checks that
    this file lists the same routes as the server.

    Any region serves any request. If the request's home is another region, the gateway forwards it
    and names that region in the response header `Homeport-Home`. The gateway returns MOVED (421)
    only if the home is unreachable or missing from this HTTP frontend's configuration, if the
    request has already been forwarded three times, if it arrived on the WebSocket, or if it has the
    header `Homeport-Forward: no`.

    If the cluster has `[auth]`, every route except `hello` needs a bearer token. A missing, invalid,
    expired or revoked token returns UNAUTHENTICATED (401). A valid token that does not allow the
    request returns REFUSED (403). docs/operate/security.md says who may call what. Without
    `[auth]`, no route needs a token.

    Any request may have the header `Homeport-Timeout-Ms`, which says how many more milliseconds
    the caller waits. It must be an integer from 1 to 3600000, or the response is BAD_REQUEST (400).
    The server waits for at most 10 s, which is also the default, besides the wait of a long poll.
    It does not start a request after its timeout. The response is then UNAVAILABLE (503), which
    leaves the outcome unknown, or OVERLOADED (429). An overloaded region also sheds requests by
    class and by user, as docs/internals/overload.md explains. A request that returns OVERLOADED had no effect.
servers:
  - url: "{scheme}://{address}"
    description: The `api` address of a region, a gateway or an edge
    variables:
      scheme: {default: https, enum: [http, https]}
      address: {default: sh.chat.example}
security: [{}, {bearer: []}]
paths:
  /v1/hello:
    get:
      operationId: hello
      summary: Returns the cluster and its regions
      security: []
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Hello"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/uins:
    post:
      operationId: new_uin
      summary: Allocates a new uin in this region, as the first of the three steps that create an account
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Uin"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/names:
    post:
      operationId: claim_name
      summary: Binds an account name to a uin at the home of the name's partition, and returns the uin that the name is bound to
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ClaimName"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Uin"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/names/{kind}/{name}:
    get:
      operationId: find
      summary: Looks up an account by name in this region's copy
      parameters:
        - {name: kind, in: path, required: true, schema: {type: string, enum: [user, group]}}
        - {name: name, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Resolved"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/accounts:
    post:
      operationId: create
      summary: Creates an account. With a uin, performs only the last step, in the region that allocated the uin; the name must already be bound to that uin
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CreateAccount"}}}}
      responses:
        "200":
          description: Success. If the request has no uin, the response is the account
          content: {application/json: {schema: {oneOf: [{$ref: "#/components/schemas/Resolved"}, {$ref: "#/components/schemas/Changed"}]}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/accounts/{uin}:
    get:
      operationId: show
      summary: Looks up an account by uin in this region's copy
      parameters:
        - {name: uin, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Resolved"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/send:
    post:
      operationId: send
      summary: Sends a message through the sender's home region
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Send"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Sent"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/sync:
    post:
      operationId: sync
      summary: Returns what a user has received since a sync token (`snapshot`), and the next token
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Sync"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Page"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/news:
    post:
      operationId: news
      summary: Waits until a sync with this sync token would return something new
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AwaitNews"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/News"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/handles:
    post:
      operationId: reserve_handle
      summary: Reserves a handle (a name that is unique in the cluster) at the home of its partition, as the first of two steps
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ReserveHandle"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Claim"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/handles/{name}:
    get:
      operationId: find_handle
      summary: Returns the state and owner of a handle
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
        - {name: latest, in: query, description: "Read from the home region instead of the nearest copy", schema: {type: boolean}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Handle"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/accounts/{owner}/handles:
    get:
      operationId: handles
      summary: Lists the handles of a user or group. With the token of a group's owner, it reads at the group's home
      parameters:
        - {name: owner, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: latest, in: query, description: "Read from the home region instead of the nearest copy", schema: {type: boolean}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Handles"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/accounts/{owner}/handles/{name}:
    put:
      operationId: take_handle
      summary: Takes ownership of a reserved handle at the owner's home region, as the second of two steps
      parameters:
        - {name: owner, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: name, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Claim"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: release_handle
      summary: Releases a handle. For a limited time, only its last owner or the account in `heir` may claim it
      parameters:
        - {name: owner, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: name, in: path, required: true, schema: {type: string}}
        - {name: heir, in: query, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/devices:
    post:
      operationId: register_device
      summary: Registers a device and returns its number, which is always the same for the same `install`. A token that is bound to a device can register only that device
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RegisterDevice"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/DeviceNumber"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/devices/{device}:
    delete:
      operationId: remove_device
      summary: Removes a device, so that messages are no longer kept for it, and tokens that are bound to it are refused
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: device, in: path, required: true, schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/revoke:
    post:
      operationId: revoke
      summary: Revokes the tokens that have been issued so far to a user, or to one of its devices. Returns BAD_REQUEST if the cluster has no `[auth]`
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: false, content: {application/json: {schema: {$ref: "#/components/schemas/Revoke"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/profile:
    post:
      operationId: set_profile
      summary: Sets fields of a user's profile. An empty value removes the field
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SetProfile"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/recall:
    post:
      operationId: recall
      summary: Recalls a recent message through the sender's home region
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Recall"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/contacts/{peer}/ask:
    post:
      operationId: ask_contact
      summary: Sends a contact request, or accepts the peer's request
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: peer, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AskContact"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/contacts/{peer}:
    delete:
      operationId: delete_contact
      summary: Ends the contact relation for both users
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: peer, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/contacts/{peer}/block:
    post:
      operationId: block_contact
      summary: Blocks or unblocks everything that the peer sends
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: peer, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/BlockContact"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/contacts/{peer}/remark:
    post:
      operationId: remark_contact
      summary: Sets the user's own note about the peer
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: peer, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RemarkContact"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/read:
    post:
      operationId: mark_read
      summary: Marks a conversation as read up to a position in the user's inbox. In a one-to-one conversation, the peer gets a read receipt
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/MarkRead"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups:
    post:
      operationId: create_group
      summary: Creates a group that a user owns. With a uin, performs only the last step, as `create` does
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CreateGroup"}}}}
      responses:
        "200":
          description: Success. If the request has no uin, the response is the account
          content: {application/json: {schema: {oneOf: [{$ref: "#/components/schemas/Resolved"}, {$ref: "#/components/schemas/Changed"}]}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/rename:
    post:
      operationId: rename_group
      summary: Sets a group's title. Only the owner may do this
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RenameGroup"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/close:
    post:
      operationId: close_group
      summary: Closes a group so that only the owner can add members, or opens it to anyone. Only the owner may do this
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CloseGroup"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/members/{user}:
    delete:
      operationId: remove_member
      summary: Removes a member from a group. Only the owner may do this
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: by, in: query, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/transfer:
    post:
      operationId: transfer_group
      summary: Makes another member the owner of a group. Only the owner may do this, and not to a user who blocks the owner
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/TransferGroup"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/records/{table}:
    post:
      operationId: records
      summary: Returns the changes to a user's records in an application-defined table since a sync token, and the next token
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: table, in: path, required: true, schema: {$ref: "#/components/schemas/RecordTable"}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SyncRecords"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Records"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/records/{table}/{key}:
    get:
      operationId: get_record
      summary: Returns the record with this key, and its version
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: table, in: path, required: true, schema: {$ref: "#/components/schemas/RecordTable"}}
        - {name: key, in: path, required: true, schema: {type: string, minLength: 1}}
        - {name: level, in: query, description: "`latest` reads at the home, `any` reads the nearest copy, and `critical` reads a copy that has the version `at_least`. The default is `critical` with `at_least`, and otherwise `latest`", schema: {type: string, enum: [latest, any, critical]}}
        - {name: at_least, in: query, description: "The lowest acceptable version, for the level `critical`", schema: {$ref: "#/components/schemas/Version"}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/RecordRead"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: put_record
      summary: Creates or replaces the record with this key
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: table, in: path, required: true, schema: {$ref: "#/components/schemas/RecordTable"}}
        - {name: key, in: path, required: true, schema: {type: string, minLength: 1}}
        - {$ref: "#/components/parameters/Once"}
        - {$ref: "#/components/parameters/Expects"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PutRecord"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: delete_record
      summary: Deletes the record with this key
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: table, in: path, required: true, schema: {$ref: "#/components/schemas/RecordTable"}}
        - {name: key, in: path, required: true, schema: {type: string, minLength: 1}}
        - {$ref: "#/components/parameters/Once"}
        - {$ref: "#/components/parameters/Expects"}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/join:
    post:
      operationId: join
      summary: Joins a user to a group, at the group's home region
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Member"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/leave:
    post:
      operationId: leave
      summary: Ends a user's membership of a group. The owner may leave only as the last member
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Member"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/members:
    get:
      operationId: members
      summary: Returns one page of a group's members, ordered by uin
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: after, in: query, required: false, schema: {$ref: "#/components/schemas/Id"}}
        - {name: limit, in: query, required: false, schema: {type: integer, maximum: 1000}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Members"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: add_member
      summary: Adds a member to a group. Only the owner may do this, and not for a user who blocks the owner
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AddMember"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/sequenced:
    post:
      operationId: sequenced
      summary: Returns the position of a message in its group
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AwaitSequenced"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Sequenced"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/conversations:
    get:
      operationId: conversations
      summary: Returns one page of a user's conversations, newest first
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Before"}
        - {$ref: "#/components/parameters/Limit"}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Conversations"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/conversations/{with}/messages:
    get:
      operationId: messages
      summary: Returns one page of a conversation's history, newest first
      description: >
        The history includes group events, but no notices of edits or recalls. Returns REFUSED (403)
        for a group that the user is not in and has no messages from.
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: with, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Before"}
        - {$ref: "#/components/parameters/Limit"}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/History"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/groups:
    get:
      operationId: groups
      summary: Returns one page of the groups that a user is in
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: after, in: query, description: "The `next` of the previous page", schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Limit"}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Groups"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/edit:
    post:
      operationId: edit
      summary: Replaces the body of a message through the sender's home region
      description: >
        Returns REFUSED (403) if the message is not the user's own, was recalled or is older than
        `edit_seconds`, or if the recipient blocks the user.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Edit"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/typing:
    post:
      operationId: typing
      summary: Signals that a user is typing, or has stopped
      description: >
        The signal is kept only in memory. Repeat it every 3 s while the user types. In a group,
        only members may signal.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Typing"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/TypingNoted"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/conversations/{with}/signals:
    get:
      operationId: signals
      summary: Returns whether the peer is online and who is typing, or waits until that changes
      description: >
        If either user blocks the other, the peer appears offline and not typing. In a group, only
        members may ask.
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: with, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/State"}
        - {$ref: "#/components/parameters/Wait"}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Signals"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/presence:
    get:
      operationId: presence
      summary: Returns whether a user is online, or waits until that changes. Only a service may do this
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/State"}
        - {$ref: "#/components/parameters/Wait"}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Signals"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}:
    delete:
      operationId: delete_user
      summary: Deletes a user in every region
      description: >
        The rows are erased in the background. The name becomes free, and the uin is never used
        again. Messages that were delivered to others stay, with an empty `sender_name`. A token that is
        limited to one device may not do this.
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}:
    delete:
      operationId: delete_group
      summary: Deletes a group in every region
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: by, in: query, description: "The group's owner. A service may omit it", schema: {$ref: "#/components/schemas/Id"}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/export:
    get:
      operationId: export
      summary: Returns one page of everything that is held about a user
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: cursor, in: query, description: "The `next` of the previous page", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Export"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/feed:
    get:
      operationId: feed
      summary: Returns the committed changes of all regions after a cursor
      description: >
        Only a service, or an operator who may read bodies, may do this. Each event arrives at least
        once, and the events of one subject arrive in order. Their content is read at the time of
        the request. A cursor is valid at every node of every region.
      parameters:
        - {name: cursor, in: query, description: "Empty for the oldest retained event, `now` for the present, or the `next` of a response", schema: {type: string}}
        - {name: limit, in: query, description: "The maximum number of events", schema: {type: integer, maximum: 1000, default: 100}}
        - {$ref: "#/components/parameters/Wait"}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Feed"}}}}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/stream:
    get:
      operationId: stream
      summary: Opens a WebSocket for requests and notifications (see docs/build/gateway.md)
      description: >
        The upgrade request needs no token. If the cluster has `[auth]`, the first message must be
        a StreamAuth, within 10 s, and the server responds with a StreamAuthenticated. Send another
        StreamAuth to renew the token. If the token is missing, invalid, expired or revoked, the
        server sends an error and closes the WebSocket with the code 4401.

        A call may have `timeout_ms` beside its `id`, with the same meaning as the header
        `Homeport-Timeout-Ms`.
      security: []
      responses:
        "101": {description: "The WebSocket is open"}
        4XX: {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
components:
  securitySchemes:
    bearer:
      type: http
      scheme: bearer
      bearerFormat: JWT
      description: Needed only if the cluster has `[auth]`. docs/operate/security.md lists the claims and scopes
  parameters:
    Once:
      name: client_message_id
      in: query
      description: >
        An idempotency key that the client chooses for this change. It may also be given in the
        body. If a change is repeated with the same key, however much later, it is not applied again
        and returns the first response, provided that it is among the last 128 changes of the user
        or group. The same key with a different change returns REFUSED (403) and does nothing.
        Without a key, the change is applied every time.
      schema: {$ref: "#/components/schemas/Key"}
    Before: {name: before, in: query, description: "The `next` of the previous page. A forged cursor, or one from another list, returns BAD_REQUEST (400)", schema: {type: string}}
    Limit: {name: limit, in: query, description: "The maximum number of items. A page can be short or empty although `next` is set", schema: {type: integer, maximum: 200, default: 50}}
    State: {name: state, in: query, description: "The `state` of the previous response. The request is held while it is still current", schema: {type: string}}
    Wait: {name: wait_ms, in: query, description: "How long to hold the request while there is nothing new. The server waits at most 30000 ms", schema: {type: integer, maximum: 300000}}
    Expects: {name: expects, in: query, description: "The version that the record must have, or `0.0.0` if it must be absent. A mismatch returns REFUSED (403). It may also be given in the body", schema: {$ref: "#/components/schemas/Version"}}
  responses:
    Problem:
      description: >
        An error in the format of RFC 9457. docs/build/gateway.md explains the error codes. They
        include
        UNAUTHENTICATED (401) for a missing or unacceptable token, and REFUSED (403) for a request
        that the token does not allow.
      headers:
        WWW-Authenticate:
          description: 'Sent with 401: `Bearer` if there was no token, and otherwise `Bearer error="invalid_token"`'
          schema: {type: string}
      content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}
  schemas:
    Id: {type: string, pattern: "^[0-9]{1,20}$", example: "281474976710657"}
    IdOrNull: {type: string, nullable: true, pattern: "^[0-9]{1,20}$"}
    Key:
      type: string
      pattern: "^([0-9]{1,20}|[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})$"
      description: A 64-bit number or a UUID. A UUID stands for the first 8 bytes, big-endian, of the SHA-256 of its lower-case text, and responses show that number
    Version: {type: string, pattern: "^[0-9]+[.][0-9]+[.][0-9]+$", example: "0.0.3", description: "Compare the three numbers from left to right"}
    Next: {type: string, nullable: true, description: "The cursor of the next page, or null on the last page"}
    ContentType: {type: string, maxLength: 128, pattern: "^[ -~]*$", example: text/markdown}
    Nothing: {type: string, nullable: true, enum: [null], description: "Only null, for which OpenAPI 3.0 has no type"}
    Kind: {type: string, enum: [user, group]}
    Epoch:
      type: object
      required: [takeover, move]
      properties: {takeover: {type: integer}, move: {type: integer}}
    Problem:
      type: object
      required: [type, title, status, detail]
      properties:
        type: {type: string, example: "urn:homeport:MOVED"}
        title: {type: string, example: MOVED}
        status: {type: integer}
        detail: {type: string}
        home:
          type: object
          required: [region, api, epoch]
          properties: {region: {type: string}, api: {type: string, nullable: true}, epoch: {$ref: "#/components/schemas/Epoch"}}
        retry_after_ms: {type: integer, description: "With OVERLOADED, the least time to wait before a retry"}
        shed_class:
          type: string
          enum: [sync, send, group_send, bulk]
          description: >
            The class of a request that overload control shed. For `retry_after_ms`, the same user's
            requests of this class and of lower ones would be refused too. From highest to lowest,
            the classes are `sync` (syncs with a token, waits for notifications, read marks and
            ordinary reads), `send` (one-to-one sends and other writes), `group_send` (group sends,
            typing and presence) and `bulk` (first syncs, exports, account lists and imports). It is
            absent if a rate limit or an expired timeout caused the OVERLOADED.
        owner: {$ref: "#/components/schemas/Id"}
        first: {$ref: "#/components/schemas/Id"}
        from: {$ref: "#/components/schemas/Id"}
        limit: {type: integer}
    Hello:
      type: object
      required: [cluster, region, shards, regions]
      properties:
        cluster: {type: string}
        region: {type: string}
        shards: {type: integer}
        regions:
          type: array
          items:
            type: object
            required: [region, gateway, api]
            properties: {region: {type: string}, gateway: {type: string}, api: {type: string, nullable: true}}
    Uin: {type: object, required: [uin], properties: {uin: {$ref: "#/components/schemas/Id"}}}
    ReserveHandle:
      type: object
      required: [owner, name]
      properties: {owner: {$ref: "#/components/schemas/Id"}, name: {type: string}}
    Claim:
      type: object
      required: [claim, proof]
      properties: {claim: {$ref: "#/components/schemas/Id"}, proof: {$ref: "#/components/schemas/Id"}}
    Handle:
      type: object
      required: [handle]
      description: "`handle` is null if the handle has never been claimed"
      properties:
        handle:
          type: object
          nullable: true
          required: [name, state]
          properties:
            name: {type: string}
            state: {type: string, enum: [free, reserved, owned, held]}
            owner: {$ref: "#/components/schemas/Id"}
            since: {type: string, format: date-time}
            held_until: {type: string, format: date-time}
            held_for: {$ref: "#/components/schemas/Id"}
    Handles:
      type: object
      required: [names]
      properties:
        names:
          type: array
          items:
            type: object
            description: "`lost_to` is present if another account's earlier claim won the handle"
            required: [name, since]
            properties: {name: {type: string}, since: {type: string, format: date-time}, lost_to: {$ref: "#/components/schemas/Id"}}
    RegisterDevice:
      type: object
      required: [install]
      description: Give `name` or `name_base64`. `install` is a random number that the device generates once and keeps
      properties: {install: {$ref: "#/components/schemas/Id"}, name: {type: string}, name_base64: {type: string}}
    Revoke:
      type: object
      properties: {device: {type: integer, minimum: 0, maximum: 65535, description: "Revoke only this device's tokens. If it is absent or 0, all of the user's tokens are revoked"}}
    StreamAuth:
      type: object
      required: [auth]
      description: The WebSocket message that presents or renews a token. Like any call, it may have an `id`
      properties:
        auth:
          oneOf:
            - {type: string, description: The JWT}
            - {type: object, required: [token], properties: {token: {type: string, description: The JWT}}}
    StreamAuthenticated:
      type: object
      required: [auth]
      description: The response to a StreamAuth. `auth` is empty if the cluster has no `[auth]`
      properties:
        auth:
          type: object
          description: "`user` is present for a user's token, if this region knows the account"
          properties: {expires_at: {type: string, format: date-time}, user: {$ref: "#/components/schemas/Id"}}
    Field:
      type: object
      description: The name is in `name` or `name_base64`, and the value is in `value` or `base64`
      properties: {name: {type: string}, name_base64: {type: string}, value: {type: string}, base64: {type: string}}
    SetProfile: {type: object, required: [profile], properties: {profile: {type: array, maxItems: 32, items: {$ref: "#/components/schemas/Field"}}}}
    Recall:
      type: object
      required: [from, client_message_id]
      properties: {from: {$ref: "#/components/schemas/Id"}, client_message_id: {$ref: "#/components/schemas/Key"}}
    AskContact: {type: object, description: "A message to send with the contact request", properties: {text: {type: string}, base64: {type: string}}}
    BlockContact: {type: object, properties: {blocked: {type: boolean, description: "The default is true"}}}
    RemarkContact: {type: object, description: "Give `remark` or `remark_base64`", properties: {remark: {type: string}, remark_base64: {type: string}}}
    CreateGroup:
      type: object
      required: [owner]
      description: Give `name` or `name_base64`, and either `uin` or the optional `home`, `handle` and `client_message_id`. A uin must be new, and the name must already be bound to it
      properties:
        home: {type: string, description: "The home region. The default is the region that receives the request"}
        handle: {type: string, description: "A handle to claim, which is a name that is unique in the cluster"}
        client_message_id: {$ref: "#/components/schemas/Key"}
        uin: {$ref: "#/components/schemas/Id"}
        name: {type: string}
        name_base64: {type: string}
        owner: {$ref: "#/components/schemas/Id"}
        title: {type: string}
        title_base64: {type: string}
    RenameGroup:
      type: object
      required: [by]
      description: Give `title` or `title_base64`
      properties: {by: {$ref: "#/components/schemas/Id"}, title: {type: string}, title_base64: {type: string}}
    CloseGroup: {type: object, required: [by], properties: {by: {$ref: "#/components/schemas/Id"}, closed: {type: boolean, description: "The default is true"}}}
    AddMember: {type: object, required: [by, user], properties: {by: {$ref: "#/components/schemas/Id"}, user: {$ref: "#/components/schemas/Id"}}}
    TransferGroup: {type: object, required: [by, to], properties: {by: {$ref: "#/components/schemas/Id"}, to: {$ref: "#/components/schemas/Id"}}}
    RecordTable: {type: string, pattern: "^[a-z0-9_]{1,32}$", example: drafts}
    SyncRecords:
      type: object
      properties:
        snapshot: {type: string, description: "The sync token of the previous response. An empty token starts from the beginning"}
        items_max: {type: integer}
        bytes_max: {type: integer}
        wait_ms: {type: integer, maximum: 300000, description: "How long to hold the request while there is nothing to return. The server waits at most 30000 ms"}
    PutRecord: {type: object, description: "Give `value` or `base64`, up to 64 KiB", properties: {value: {type: string}, base64: {type: string}}}
    Records:
      type: object
      required: [records, snapshot, more]
      properties:
        records:
          type: array
          items:
            type: object
            properties: {key: {type: string}, key_base64: {type: string}, deleted: {type: boolean}, value: {type: string}, base64: {type: string}, changed_at: {type: string, format: date-time}}
        snapshot: {type: string}
        more: {type: boolean, description: "If true, more data is waiting, so send the next request immediately"}
    Place: {type: string, pattern: "^[0-9]+[.][0-9]+[.][0-9]+$", example: "0.0.17", description: "The position of a message in its recipient's inbox"}
    MarkRead:
      type: object
      required: [with, through]
      description: "`with` is the uin of a user or group"
      properties: {with: {$ref: "#/components/schemas/Id"}, through: {$ref: "#/components/schemas/Place"}}
    DeviceNumber: {type: object, required: [device], properties: {device: {type: integer}}}
    Changed: {type: object, required: [changed], properties: {changed: {type: boolean}}}
    ClaimName:
      type: object
      required: [kind, uin]
      description: Give `name` or `name_base64`
      properties: {kind: {$ref: "#/components/schemas/Kind"}, name: {type: string}, name_base64: {type: string}, uin: {$ref: "#/components/schemas/Id"}}
    CreateAccount:
      type: object
      required: [kind]
      description: Give `name` or `name_base64`, and either `uin` or the optional `home`, `handle`, `owner`, `title` and `client_message_id`
      properties:
        kind: {$ref: "#/components/schemas/Kind"}
        name: {type: string}
        name_base64: {type: string}
        uin: {$ref: "#/components/schemas/Id"}
        home: {type: string, description: "The home region. The default is the region that receives the request"}
        handle: {type: string, description: "A handle to claim, which is a name that is unique in the cluster"}
        client_message_id: {allOf: [{$ref: "#/components/schemas/Key"}], description: "A random idempotency key. Repeating the request with the same key returns the same account"}
        owner: {allOf: [{$ref: "#/components/schemas/Id"}], description: "The owner and first member (groups only). A group without one is an open room"}
        title: {type: string, description: "The title of a group with an owner"}
        title_base64: {type: string}
    AccountOrNull: {oneOf: [{$ref: "#/components/schemas/Account"}, {$ref: "#/components/schemas/Nothing"}]}
    Account:
      type: object
      required: [uin, kind, home, epoch, created_at]
      properties:
        uin: {$ref: "#/components/schemas/Id"}
        kind: {$ref: "#/components/schemas/Kind"}
        name: {type: string}
        name_base64: {type: string}
        home: {type: string}
        epoch: {$ref: "#/components/schemas/Epoch"}
        created_at: {type: string, format: date-time}
        members: {type: integer, description: "The number of members (groups only)"}
        owner: {allOf: [{$ref: "#/components/schemas/IdOrNull"}], description: "The owner, or null if there is none (groups only)"}
        title: {type: string, description: "The title (groups only)"}
        title_base64: {type: string}
        closed: {type: boolean, description: "If true, only the owner can add members (groups only)"}
        profile:
          type: array
          description: The profile fields (users only)
          items: {$ref: "#/components/schemas/Field"}
    Resolved:
      type: object
      required: [account, bound]
      properties:
        account: {$ref: "#/components/schemas/AccountOrNull"}
        bound: {allOf: [{$ref: "#/components/schemas/IdOrNull"}], description: "The uin that the name is bound to, if this region does not know its account"}
    Send:
      type: object
      required: [from, client_message_id]
      description: Give `to` or `group`, and `text` or `base64` (up to 64 KiB). For a month, a request with the same client message id counts as the same message, and returns REFUSED (403) if its recipient or body differs
      properties:
        from: {$ref: "#/components/schemas/Id"}
        client_message_id: {$ref: "#/components/schemas/Key"}
        to: {$ref: "#/components/schemas/Id"}
        group: {$ref: "#/components/schemas/Id"}
        text: {type: string}
        base64: {type: string}
        content_type: {$ref: "#/components/schemas/ContentType"}
    Sent: {type: object, required: [id], properties: {id: {$ref: "#/components/schemas/Id"}}}
    Sync:
      type: object
      required: [user]
      properties:
        user: {$ref: "#/components/schemas/Id"}
        device: {type: integer, maximum: 65535, description: "The device number. Device 0 acknowledges nothing"}
        snapshot: {type: string, description: "The sync token of the previous response. An empty token starts from the beginning"}
        items_max: {type: integer}
        bytes_max: {type: integer}
        wait_ms: {type: integer, maximum: 300000, description: "How long to hold the request while there is nothing to return. The server waits at most 30000 ms"}
    Page:
      type: object
      required: [snapshot, more, account, contacts, conversations, messages]
      properties:
        snapshot: {type: string}
        more: {type: boolean, description: "If true, more data is waiting, so send the next request immediately"}
        account: {allOf: [{$ref: "#/components/schemas/AccountOrNull"}], description: "Null unless the account changed, in which case `devices` is present too"}
        devices:
          type: array
          items:
            type: object
            required: [device, registered_at, seen_at]
            properties:
              device: {type: integer}
              name: {type: string}
              name_base64: {type: string}
              registered_at: {type: string, format: date-time}
              seen_at: {type: string, format: date-time}
        lost_names:
          type: array
          description: >-
            Returned with `account`, if there are any. These are handles that the user was granted,
            but that an earlier claim by another account won after a failover. Show them to the
            user, who may choose another handle. Each stays in the list until it is released.
          items: {type: object, required: [name, owner], properties: {name: {type: string}, owner: {$ref: "#/components/schemas/Id"}}}
        contacts: {type: array, items: {$ref: "#/components/schemas/Contact"}, description: "The contacts that changed"}
        conversations: {type: array, items: {$ref: "#/components/schemas/Conversation"}, description: "The conversations whose positions changed"}
        messages: {type: array, items: {$ref: "#/components/schemas/Message"}}
        undelivered: {type: array, items: {$ref: "#/components/schemas/Undelivered"}, description: "What the user sent and its recipient did not get. Absent if there is none."}
        memberships: {type: array, items: {$ref: "#/components/schemas/Membership"}, description: "The open rooms that the user joined or left, and the user's groups that were deleted"}
    Undelivered:
      type: object
      description: A message, an edit (with `revision`) or a contact request (without `id`) that was acknowledged and then refused by the home of `to`.
      required: [to, reason]
      properties:
        to: {$ref: "#/components/schemas/Id"}
        reason: {type: string, description: "`not_member`, `blocked`, `no_account`, `key_reused` or `contacts_full`. Later versions may add others."}
        id: {$ref: "#/components/schemas/Id"}
        client_message_id: {$ref: "#/components/schemas/Id"}
        revision: {type: string}
    Membership:
      type: object
      required: [group, member]
      properties: {group: {$ref: "#/components/schemas/Id"}, group_name: {type: string}, group_name_base64: {type: string}, member: {type: boolean}}
    Conversation:
      type: object
      required: [with, read, peer_read, peer_delivered]
      properties:
        with: {$ref: "#/components/schemas/Id"}
        with_name: {type: string}
        with_name_base64: {type: string}
        read: {$ref: "#/components/schemas/ReadPosition"}
        peer_read: {allOf: [{$ref: "#/components/schemas/IdOrNull"}], description: "The id of the last of the user's messages that the peer has read"}
        peer_delivered: {allOf: [{$ref: "#/components/schemas/IdOrNull"}], description: "The id of the last of the user's messages that reached a device of the peer"}
    ReadPosition:
      type: object
      required: [place, id]
      nullable: true
      description: How far the user has read. `id` is null in a group or if it is no longer known. `seq` applies only to a group
      properties: {place: {$ref: "#/components/schemas/Place"}, id: {$ref: "#/components/schemas/IdOrNull"}, seq: {type: integer}}
    Contact:
      type: object
      required: [peer, relation, blocked, changed_at]
      properties:
        peer: {$ref: "#/components/schemas/Id"}
        peer_name: {type: string}
        peer_name_base64: {type: string}
        relation: {type: string, enum: [none, asked, asking, friends]}
        blocked: {type: boolean}
        remark: {type: string}
        remark_base64: {type: string}
        text: {type: string}
        base64: {type: string}
        changed_at: {type: string, format: date-time}
    Message:
      type: object
      required: [id, sender, group, seq, place, sent_at]
      properties:
        id: {$ref: "#/components/schemas/Id"}
        sender: {$ref: "#/components/schemas/Id"}
        sender_name: {type: string}
        sender_name_base64: {type: string}
        group: {$ref: "#/components/schemas/IdOrNull"}
        group_name: {type: string}
        group_name_base64: {type: string}
        to: {allOf: [{$ref: "#/components/schemas/Id"}], description: "The recipient of a one-to-one message that this user sent from any device"}
        to_name: {type: string}
        to_name_base64: {type: string}
        client_message_id: {allOf: [{$ref: "#/components/schemas/Id"}], description: "The id that the sender chose. A device uses it to recognise the messages that it sent"}
        seq: {type: integer, description: "The position in the group, or in the recipient's inbox for a one-to-one message"}
        place: {$ref: "#/components/schemas/Place"}
        sent: {type: string, pattern: "^[0-9]+[.][0-9]+[.][0-9]+$", example: "0.3.7340033", description: "The position among all messages of the sender, even across a migration. Compare the three numbers from left to right. Absent for events and expired messages"}
        sent_at: {type: string, format: date-time}
        text: {type: string}
        base64: {type: string}
        event: {type: string, enum: [created, renamed, joined, left, added, removed, transferred, closed, opened], description: "Present if this item is a group event instead of a message. It says what the sender did to the group"}
        subject: {$ref: "#/components/schemas/Id"}
        subject_name: {type: string}
        subject_name_base64: {type: string}
        title: {type: string}
        title_base64: {type: string}
        recalled: {type: boolean, description: "The message was recalled and its body is gone"}
        recall: {type: boolean, description: "This item is a notice that the message with this id was recalled"}
        expired: {type: boolean, description: "The group no longer keeps the message, so only `group`, `seq` and `place` are valid"}
        content_type: {$ref: "#/components/schemas/ContentType"}
        edited_at: {type: string, format: date-time}
        revision: {allOf: [{$ref: "#/components/schemas/Version"}], description: "Present if the message was edited. The highest revision wins"}
        edit: {type: boolean, description: "This item is a notice with the new body of the earlier message with this id"}
    AwaitNews:
      type: object
      required: [user]
      properties:
        user: {$ref: "#/components/schemas/Id"}
        device: {type: integer, maximum: 65535}
        snapshot: {type: string, description: "The sync token of a sync response. As in a sync, it acknowledges everything that it covers"}
        wait_ms: {type: integer, maximum: 300000}
        records:
          type: array
          maxItems: 64
          description: The record tables to watch, each with the device's sync token
          items: {type: object, required: [table], properties: {table: {$ref: "#/components/schemas/RecordTable"}, snapshot: {type: string}}}
    News:
      type: object
      required: [news, replaced]
      properties:
        news: {type: boolean}
        replaced: {type: boolean}
        records: {type: array, items: {$ref: "#/components/schemas/RecordTable"}, description: "The tables that have changes"}
    Member: {type: object, required: [user], properties: {user: {$ref: "#/components/schemas/Id"}}}
    Members:
      type: object
      required: [members, next]
      properties:
        members: {type: array, items: {$ref: "#/components/schemas/Id"}}
        next: {allOf: [{$ref: "#/components/schemas/IdOrNull"}], description: "The value to pass as `after` for the next page, or null on the last page"}
    AwaitSequenced:
      type: object
      required: [sender, client_message_id]
      properties: {sender: {$ref: "#/components/schemas/Id"}, client_message_id: {$ref: "#/components/schemas/Key"}, wait_ms: {type: integer, maximum: 300000}}
    Sequenced: {type: object, required: [seq], properties: {seq: {type: integer, nullable: true}}}
    ListedConversation:
      type: object
      required: [with, read, peer_read, peer_delivered, kind, unread, last_message]
      properties:
        with: {$ref: "#/components/schemas/Id"}
        with_name: {type: string}
        with_name_base64: {type: string}
        read: {$ref: "#/components/schemas/ReadPosition"}
        peer_read: {allOf: [{$ref: "#/components/schemas/IdOrNull"}], description: "The id of the last of the user's messages that the peer has read"}
        peer_delivered: {allOf: [{$ref: "#/components/schemas/IdOrNull"}], description: "The id of the last of the user's messages that reached a device of the peer"}
        kind: {$ref: "#/components/schemas/Kind"}
        title: {type: string, description: "The title (groups only)"}
        title_base64: {type: string}
        unread: {type: integer, description: "The number of retained messages from others after the read position. Recalled messages count, and group events do not"}
        last_message: {$ref: "#/components/schemas/Message"}
    Conversations:
      type: object
      required: [conversations, next]
      properties: {conversations: {type: array, items: {$ref: "#/components/schemas/ListedConversation"}}, next: {$ref: "#/components/schemas/Next"}}
    History:
      type: object
      required: [messages, next]
      properties: {messages: {type: array, items: {$ref: "#/components/schemas/Message"}}, next: {$ref: "#/components/schemas/Next"}}
    Groups:
      type: object
      required: [groups, next]
      properties: {groups: {type: array, items: {$ref: "#/components/schemas/Account"}}, next: {$ref: "#/components/schemas/Next"}}
    Edit:
      type: object
      required: [from, message]
      description: Give `text` or `base64` (up to 64 KiB). Without `content_type`, the message keeps its own
      properties:
        from: {$ref: "#/components/schemas/Id"}
        message: {allOf: [{$ref: "#/components/schemas/Key"}], description: "The client message id of the message"}
        text: {type: string}
        base64: {type: string}
        content_type: {$ref: "#/components/schemas/ContentType"}
        client_message_id: {allOf: [{$ref: "#/components/schemas/Key"}], description: "The idempotency key of this edit"}
    RecordRead:
      type: object
      required: [record, version]
      properties:
        record:
          type: object
          nullable: true
          required: [changed_at]
          properties: {value: {type: string}, base64: {type: string}, changed_at: {type: string, format: date-time}}
        version: {$ref: "#/components/schemas/Version"}
    Typing:
      type: object
      required: [from]
      description: Give `to` or `group`
      properties:
        from: {$ref: "#/components/schemas/Id"}
        to: {$ref: "#/components/schemas/Id"}
        group: {$ref: "#/components/schemas/Id"}
        typing: {type: boolean, description: "The default is true"}
    TypingNoted: {type: object, required: [expires_in_ms], properties: {expires_in_ms: {type: integer}}}
    Signals:
      type: object
      required: [online, typing, state]
      properties:
        online: {type: boolean, description: "The user holds a subscription or a long poll, or did within the last 5 s. False for a group"}
        typing:
          type: array
          maxItems: 32
          items: {type: object, required: [user], properties: {user: {$ref: "#/components/schemas/Id"}, name: {type: string}, name_base64: {type: string}}}
        state: {type: string, description: "Pass this value to wait for the next change"}
    Export:
      type: object
      required: [rows, next]
      properties:
        rows:
          type: array
          items: {type: object, required: [table], additionalProperties: true, description: "The other fields depend on the table", properties: {table: {type: string}}}
        next: {$ref: "#/components/schemas/Next"}
    Feed:
      type: object
      required: [events, next, more]
      properties:
        events: {type: array, items: {$ref: "#/components/schemas/FeedEvent"}}
        next: {type: string, description: "The cursor to store once the events are processed"}
        more: {type: boolean, description: "If true, more data is waiting, so send the next request immediately"}
    EventId: {type: string, description: "An event that arrives again has the same id"}
    FeedEvent:
      oneOf:
        - {$ref: "#/components/schemas/MessageEvent"}
        - {$ref: "#/components/schemas/AccountEvent"}
        - {$ref: "#/components/schemas/MemberEvent"}
        - {$ref: "#/components/schemas/RecordEvent"}
        - {$ref: "#/components/schemas/GapEvent"}
    MessageEvent:
      type: object
      required: [id, type, timestamp, data]
      description: The subject is the recipient or the group. `message` is null if it is gone or was replaced
      properties:
        id: {$ref: "#/components/schemas/EventId"}
        type: {type: string, enum: [message.created, message.edited, message.recalled]}
        timestamp: {type: string, format: date-time}
        data:
          type: object
          required: [subject, kind, sender, message]
          properties:
            subject: {$ref: "#/components/schemas/Id"}
            kind: {$ref: "#/components/schemas/Kind"}
            sender: {$ref: "#/components/schemas/Id"}
            message: {oneOf: [{$ref: "#/components/schemas/Message"}, {$ref: "#/components/schemas/Nothing"}]}
    AccountEvent:
      type: object
      required: [id, type, timestamp, data]
      description: The subject is the account. `account` is null once it is deleted
      properties:
        id: {$ref: "#/components/schemas/EventId"}
        type: {type: string, enum: [account.created, account.updated, account.moved, account.deleted]}
        timestamp: {type: string, format: date-time}
        data:
          type: object
          required: [subject, kind, account]
          properties:
            subject: {$ref: "#/components/schemas/Id"}
            kind: {$ref: "#/components/schemas/Kind"}
            account: {$ref: "#/components/schemas/AccountOrNull"}
    MemberEvent:
      type: object
      required: [id, type, timestamp, data]
      description: The subject is the group
      properties:
        id: {$ref: "#/components/schemas/EventId"}
        type: {type: string, enum: [member.added, member.removed]}
        timestamp: {type: string, format: date-time}
        data:
          type: object
          required: [subject, kind, user]
          properties:
            subject: {$ref: "#/components/schemas/Id"}
            kind: {$ref: "#/components/schemas/Kind"}
            user: {$ref: "#/components/schemas/Id"}
    RecordEvent:
      type: object
      required: [id, type, timestamp, data]
      description: The value is present only while this version is current. Once the user is deleted, only `subject` and `kind` remain
      properties:
        id: {$ref: "#/components/schemas/EventId"}
        type: {type: string, enum: [record.put, record.deleted]}
        timestamp: {type: string, format: date-time}
        data:
          type: object
          required: [subject, kind]
          properties:
            subject: {$ref: "#/components/schemas/Id"}
            kind: {$ref: "#/components/schemas/Kind"}
            table: {type: string}
            key: {type: string}
            key_base64: {type: string}
            version: {$ref: "#/components/schemas/Version"}
            value: {type: string}
            base64: {type: string}
    GapEvent:
      type: object
      required: [id, type, timestamp, data]
      description: The events of these stream entries are past the retention limit. `timestamp` is that of the last missed event
      properties:
        id: {$ref: "#/components/schemas/EventId"}
        type: {type: string, enum: [feed.gap]}
        timestamp: {type: string, format: date-time}
        data:
          type: object
          required: [region, shard, first_entry, last_entry]
          properties:
            region: {type: string}
            shard: {type: integer}
            first_entry: {$ref: "#/components/schemas/Id"}
            last_entry: {$ref: "#/components/schemas/Id"}
