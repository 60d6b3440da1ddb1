openapi: 3.0.3
info:
  title: Homeport, one region's gateway
  version: "1"
  description: >
    What clients may ask of a gateway, as docs/gateway.md tells. Ids are 64 bits and strings. Bytes are under their key when they are
    UTF-8, else in base64. Every route can also be asked on the stream, by its operationId. router/api.cc has the same table; a test
    compares the two.

    Any region serves any request: one whose home is elsewhere is passed on, and its answer names that region in the header
    `Homeport-Home`. MOVED (421) is the answer only when the home cannot be reached from here or is not in this front's configuration,
    when the request was passed on three times already, on the stream, and to a request with the header `Homeport-Forward: no`.
paths:
  /v1/hello:
    get:
      operationId: hello
      summary: The cluster and its regions
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Hello"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/uins:
    post:
      operationId: new_uin
      summary: A fresh uin of this region, the first of three steps that make an account
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Uin"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/names:
    post:
      operationId: claim_name
      summary: Binds a name to a uin, at the home of its partition; answers the uin it is bound to
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ClaimName"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Uin"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/names/{kind}/{name}:
    get:
      operationId: find
      summary: The account of a name, as this region knows it
      parameters:
        - {name: kind, in: path, required: true, schema: {type: string, enum: [user, group]}}
        - {name: name, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Resolved"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/accounts:
    post:
      operationId: create
      summary: Makes an account; or, with a uin, only creates the account of a uin whose name it is, where the uin was born
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CreateAccount"}}}}
      responses:
        "200":
          description: done; without a uin the account
          content: {application/json: {schema: {oneOf: [{$ref: "#/components/schemas/Resolved"}, {$ref: "#/components/schemas/Changed"}]}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/accounts/{uin}:
    get:
      operationId: show
      summary: An account, as this region knows it
      parameters:
        - {name: uin, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Resolved"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/send:
    post:
      operationId: send
      summary: Sends a message, at the home of its sender
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Send"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Sent"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/sync:
    post:
      operationId: sync
      summary: What a user has received since a snapshot, and the next snapshot
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Sync"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Page"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/news:
    post:
      operationId: news
      summary: Waits until a sync with this snapshot would bring something
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AwaitNews"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/News"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/handles:
    post:
      operationId: reserve_handle
      summary: "Reserves a name that is unique in the whole cluster, at the home of its partition: the first of two steps"
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ReserveHandle"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Claim"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/handles/{name}:
    get:
      operationId: find_handle
      summary: Whose a name is
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
        - {name: latest, in: query, description: "by its home, not by the nearest copy", schema: {type: boolean}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Handle"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/accounts/{owner}/handles:
    get:
      operationId: handles
      summary: All names of a user or group
      parameters:
        - {name: owner, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: latest, in: query, description: "by its home, not by the nearest copy", schema: {type: boolean}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Handles"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/accounts/{owner}/handles/{name}:
    put:
      operationId: take_handle
      summary: "Takes a reserved name, at the home of its owner: from then on it is its own"
      parameters:
        - {name: owner, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: name, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Claim"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: release_handle
      summary: Gives a name up; for some time only its last owner or the heir may claim it
      parameters:
        - {name: owner, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: name, in: path, required: true, schema: {type: string}}
        - {name: heir, in: query, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/devices:
    post:
      operationId: register_device
      summary: Gives a device of the user its number, the same again for the same install
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RegisterDevice"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/DeviceNumber"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/devices/{device}:
    delete:
      operationId: remove_device
      summary: A device that is lost; nothing is kept for it any more
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: device, in: path, required: true, schema: {type: integer}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/profile:
    post:
      operationId: set_profile
      summary: These fields of a user have these values; an empty value removes one
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SetProfile"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/recall:
    post:
      operationId: recall
      summary: Takes a message back, at the home of its sender, while it is young
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Recall"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/contacts/{peer}/ask:
    post:
      operationId: ask_contact
      summary: Asks a user to be a contact, or accepts one that asks
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: peer, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AskContact"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/contacts/{peer}:
    delete:
      operationId: delete_contact
      summary: Ends a relation for both
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: peer, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/contacts/{peer}/block:
    post:
      operationId: block_contact
      summary: What the peer sends is refused, or no longer
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: peer, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/BlockContact"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/contacts/{peer}/remark:
    post:
      operationId: remark_contact
      summary: Words of the user's own about the peer
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: peer, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RemarkContact"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/read:
    post:
      operationId: mark_read
      summary: The user has read a conversation through a place in its inbox; one to one, the other user hears of it
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/MarkRead"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups:
    post:
      operationId: create_group
      summary: As create, of a group that a user owns
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CreateGroup"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/rename:
    post:
      operationId: rename_group
      summary: Gives a group a title; by its owner, as what follows
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RenameGroup"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/close:
    post:
      operationId: close_group
      summary: Only the owner adds members, or anyone joins again
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CloseGroup"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/members/{user}:
    delete:
      operationId: remove_member
      summary: Removes a member
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: by, in: query, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/transfer:
    post:
      operationId: transfer_group
      summary: Makes another member the owner
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/TransferGroup"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/records/{table}:
    post:
      operationId: records
      summary: What changed of a user's records in a team's table since a snapshot, and the next snapshot
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: table, in: path, required: true, schema: {$ref: "#/components/schemas/RecordTable"}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SyncRecords"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Records"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/users/{user}/records/{table}/{key}:
    put:
      operationId: put_record
      summary: The record of this key has this value
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: table, in: path, required: true, schema: {$ref: "#/components/schemas/RecordTable"}}
        - {name: key, in: path, required: true, schema: {type: string, minLength: 1}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PutRecord"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: delete_record
      summary: There is no record of this key any more
      parameters:
        - {name: user, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: table, in: path, required: true, schema: {$ref: "#/components/schemas/RecordTable"}}
        - {name: key, in: path, required: true, schema: {type: string, minLength: 1}}
        - {$ref: "#/components/parameters/Once"}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/join:
    post:
      operationId: join
      summary: Makes a user a member, at the home of the group
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Member"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/leave:
    post:
      operationId: leave
      summary: Ends a membership
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Member"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/members:
    get:
      operationId: members
      summary: Members in the order of their uins, a page of them
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {name: after, in: query, required: false, schema: {$ref: "#/components/schemas/Id"}}
        - {name: limit, in: query, required: false, schema: {type: integer, maximum: 1000}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Members"}}}}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: add_member
      summary: Adds a member
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
        - {$ref: "#/components/parameters/Once"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AddMember"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Changed"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/groups/{group}/sequenced:
    post:
      operationId: sequenced
      summary: The place of a message in its group
      parameters:
        - {name: group, in: path, required: true, schema: {$ref: "#/components/schemas/Id"}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AwaitSequenced"}}}}
      responses:
        "200": {description: done, content: {application/json: {schema: {$ref: "#/components/schemas/Sequenced"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/stream:
    get:
      operationId: stream
      summary: A WebSocket for requests and for news (docs/gateway.md, "The stream")
      responses:
        "101": {description: the WebSocket is open}
        default: {$ref: "#/components/responses/Problem"}
components:
  parameters:
    Once:
      name: client_message_id
      in: query
      description: >
        A number that the client chose for this one change; it may also stand in the body. A change that comes again under it, however late, is
        not made again and gets the first answer, while it is among the last 128 of the user or group. Without one it is made each time.
      schema: {$ref: "#/components/schemas/Id"}
  responses:
    Problem:
      description: RFC 9457; what it means is in docs/gateway.md
      content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}
  schemas:
    Id: {type: string, pattern: "^[0-9]{1,20}$", example: "281474976710657"}
    IdOrNull: {type: string, nullable: true, pattern: "^[0-9]{1,20}$"}
    Kind: {type: string, enum: [user, group]}
    Epoch:
      type: object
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
          properties: {region: {type: string}, api: {type: string, nullable: true}, epoch: {$ref: "#/components/schemas/Epoch"}}
        retry_after_ms: {type: integer}
        owner: {$ref: "#/components/schemas/Id"}
        first: {$ref: "#/components/schemas/Id"}
        from: {$ref: "#/components/schemas/Id"}
        limit: {type: integer}
    Hello:
      type: object
      properties:
        cluster: {type: string}
        region: {type: string}
        shards: {type: integer}
        regions:
          type: array
          items:
            type: object
            properties: {region: {type: string}, gateway: {type: string}, api: {type: string, nullable: true}}
    Uin: {type: object, properties: {uin: {$ref: "#/components/schemas/Id"}}}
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
      description: null when nobody ever claimed it
      properties:
        handle:
          type: object
          nullable: true
          properties:
            name: {type: string}
            state: {type: string, enum: [free, reserved, owned, held]}
            owner: {$ref: "#/components/schemas/Id"}
            since: {type: string, format: date-time}
            held_until: {type: string, format: date-time}
            held_for: {$ref: "#/components/schemas/Id"}
    Handles:
      type: object
      properties:
        names:
          type: array
          items:
            type: object
            description: lost_to, when another one had the name first
            properties: {name: {type: string}, since: {type: string, format: date-time}, lost_to: {$ref: "#/components/schemas/Id"}}
    RegisterDevice:
      type: object
      required: [install]
      description: name, or name_base64. install is a random number that the device made once
      properties: {install: {$ref: "#/components/schemas/Id"}, name: {type: string}, name_base64: {type: string}}
    Field:
      type: object
      description: name or name_base64; value or base64
      properties: {name: {type: string}, name_base64: {type: string}, value: {type: string}, base64: {type: string}}
    SetProfile: {type: object, required: [profile], properties: {profile: {type: array, maxItems: 32, items: {$ref: "#/components/schemas/Field"}}}}
    Recall:
      type: object
      required: [from, client_message_id]
      properties: {from: {$ref: "#/components/schemas/Id"}, client_message_id: {$ref: "#/components/schemas/Id"}}
    AskContact: {type: object, description: words that go with it, properties: {text: {type: string}, base64: {type: string}}}
    BlockContact: {type: object, properties: {blocked: {type: boolean, default: true}}}
    RemarkContact: {type: object, description: one of the two, properties: {remark: {type: string}, remark_base64: {type: string}}}
    CreateGroup:
      type: object
      required: [uin, owner]
      description: name, or name_base64. The uin is new and its name claimed, as for create
      properties:
        uin: {$ref: "#/components/schemas/Id"}
        name: {type: string}
        name_base64: {type: string}
        owner: {$ref: "#/components/schemas/Id"}
        title: {type: string}
        title_base64: {type: string}
    RenameGroup:
      type: object
      required: [by]
      description: title, or title_base64
      properties: {by: {$ref: "#/components/schemas/Id"}, title: {type: string}, title_base64: {type: string}}
    CloseGroup: {type: object, required: [by], properties: {by: {$ref: "#/components/schemas/Id"}, closed: {type: boolean, default: true}}}
    AddMember: {type: object, required: [by, user], properties: {by: {$ref: "#/components/schemas/Id"}, user: {$ref: "#/components/schemas/Id"}}}
    TransferGroup: {type: object, required: [by, to], properties: {by: {$ref: "#/components/schemas/Id"}, to: {$ref: "#/components/schemas/Id"}}}
    RecordTable: {type: string, pattern: "^[a-z0-9_]{1,32}$", example: drafts}
    SyncRecords:
      type: object
      properties:
        snapshot: {type: string, description: of the answer before; empty begins at the beginning}
        items_max: {type: integer}
        bytes_max: {type: integer}
        wait_ms: {type: integer, maximum: 300000, description: held as long as there is nothing; at most 30000 counts}
    PutRecord: {type: object, description: value or base64; up to 64 KiB, properties: {value: {type: string}, base64: {type: string}}}
    Records:
      type: object
      properties:
        records:
          type: array
          items:
            type: object
            properties: {key: {type: string}, key_base64: {type: string}, deleted: {type: boolean}, value: {type: string}, base64: {type: string}, changed_at: {type: string, format: date-time}}
        snapshot: {type: string}
        more: {type: boolean, description: ask again at once}
    Place: {type: string, pattern: "^[0-9]+[.][0-9]+[.][0-9]+$", example: "0.0.17", description: of a message in its reader's inbox}
    MarkRead:
      type: object
      required: [with, through]
      description: with is a user or a group
      properties: {with: {$ref: "#/components/schemas/Id"}, through: {$ref: "#/components/schemas/Place"}}
    DeviceNumber: {type: object, properties: {device: {type: integer}}}
    Changed: {type: object, required: [changed], properties: {changed: {type: boolean}}}
    ClaimName:
      type: object
      required: [kind, uin]
      description: name, or name_base64
      properties: {kind: {$ref: "#/components/schemas/Kind"}, name: {type: string}, name_base64: {type: string}, uin: {$ref: "#/components/schemas/Id"}}
    CreateAccount:
      type: object
      required: [kind]
      description: name, or name_base64; a uin, or what follows it. Without a uin not on the stream
      properties:
        kind: {$ref: "#/components/schemas/Kind"}
        name: {type: string}
        name_base64: {type: string}
        uin: {$ref: "#/components/schemas/Id"}
        home: {type: string, description: "a region; else the one that is asked"}
        handle: {type: string, description: a name that is unique in the whole cluster}
        client_message_id: {allOf: [{$ref: "#/components/schemas/Id"}], description: "a random number; the same again answers the same account"}
    Account:
      type: object
      nullable: true
      properties:
        uin: {$ref: "#/components/schemas/Id"}
        kind: {$ref: "#/components/schemas/Kind"}
        name: {type: string}
        name_base64: {type: string}
        home: {type: string}
        epoch: {$ref: "#/components/schemas/Epoch"}
        created_at: {type: string, format: date-time}
        members: {type: integer, description: of a group}
        owner: {allOf: [{$ref: "#/components/schemas/IdOrNull"}], description: "of a group; null, nobody"}
        title: {type: string, description: of a group}
        title_base64: {type: string}
        closed: {type: boolean, description: of a group; only its owner adds members}
        profile:
          type: array
          description: of a user
          items: {$ref: "#/components/schemas/Field"}
    Resolved:
      type: object
      required: [account, bound]
      properties:
        account: {$ref: "#/components/schemas/Account"}
        bound: {allOf: [{$ref: "#/components/schemas/IdOrNull"}], description: the name is bound to it; its account is not known here}
    Send:
      type: object
      required: [from, client_message_id]
      description: to or group; text or base64, up to 64 KiB. The same client message id again is the same message, for a month
      properties:
        from: {$ref: "#/components/schemas/Id"}
        client_message_id: {$ref: "#/components/schemas/Id"}
        to: {$ref: "#/components/schemas/Id"}
        group: {$ref: "#/components/schemas/Id"}
        text: {type: string}
        base64: {type: string}
    Sent: {type: object, properties: {id: {$ref: "#/components/schemas/Id"}}}
    Sync:
      type: object
      required: [user]
      properties:
        user: {$ref: "#/components/schemas/Id"}
        device: {type: integer, maximum: 65535, description: 0 acknowledges nothing}
        snapshot: {type: string, description: of the answer before; empty begins at the beginning}
        items_max: {type: integer}
        bytes_max: {type: integer}
        wait_ms: {type: integer, maximum: 300000, description: held as long as there is nothing; at most 30000 counts}
    Page:
      type: object
      properties:
        snapshot: {type: string}
        more: {type: boolean, description: ask again at once}
        account: {allOf: [{$ref: "#/components/schemas/Account"}], description: "when it changed, with its devices"}
        devices:
          type: array
          items:
            type: object
            properties:
              device: {type: integer}
              name: {type: string}
              name_base64: {type: string}
              registered_at: {type: string, format: date-time}
              seen_at: {type: string, format: date-time}
        lost_names:
          type: array
          description: >-
            with the account, if there are any: unique names that the user was told to have, and that somebody else turned out to have had first,
            after a region was taken over. To be shown to the user, who may choose another; each stays until it is released
          items: {type: object, properties: {name: {type: string}, owner: {$ref: "#/components/schemas/Id"}}}
        contacts: {type: array, items: {$ref: "#/components/schemas/Contact"}, description: those that changed}
        conversations: {type: array, items: {$ref: "#/components/schemas/Conversation"}, description: those whose positions changed}
        messages: {type: array, items: {$ref: "#/components/schemas/Message"}}
    Conversation:
      type: object
      properties:
        with: {$ref: "#/components/schemas/Id"}
        with_name: {type: string}
        with_name_base64: {type: string}
        read:
          type: object
          nullable: true
          description: how far the user has read; id is null in a group, and where it is not known any more; seq is of a group
          properties: {place: {$ref: "#/components/schemas/Place"}, id: {$ref: "#/components/schemas/IdOrNull"}, seq: {type: integer}}
        peer_read: {allOf: [{$ref: "#/components/schemas/IdOrNull"}], description: "of the user's messages, the last one that the peer has read"}
        peer_delivered: {allOf: [{$ref: "#/components/schemas/IdOrNull"}], description: the last one that a device of the peer has}
    Contact:
      type: object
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
      properties:
        id: {$ref: "#/components/schemas/Id"}
        sender: {$ref: "#/components/schemas/Id"}
        sender_name: {type: string}
        sender_name_base64: {type: string}
        group: {$ref: "#/components/schemas/IdOrNull"}
        group_name: {type: string}
        group_name_base64: {type: string}
        to: {allOf: [{$ref: "#/components/schemas/Id"}], description: "of a one-to-one message that the user sent itself, on whatever device: to whom"}
        to_name: {type: string}
        to_name_base64: {type: string}
        client_message_id: {allOf: [{$ref: "#/components/schemas/Id"}], description: "as its sender gave it: by this a device knows what it sent itself"}
        seq: {type: integer, description: "in the group; one to one, in the reader's inbox"}
        place: {$ref: "#/components/schemas/Place"}
        sent: {type: string, pattern: "^[0-9]+[.][0-9]+[.][0-9]+$", example: "0.3.7340033", description: "its place among all that its sender sent, on whatever side of a move: compare the three numbers, one after the other. Not there for an event, and for what is expired"}
        sent_at: {type: string, format: date-time}
        text: {type: string}
        base64: {type: string}
        event: {type: string, enum: [created, renamed, joined, left, added, removed, transferred, closed, opened], description: what sender did to the group; no message}
        subject: {$ref: "#/components/schemas/Id"}
        subject_name: {type: string}
        subject_name_base64: {type: string}
        title: {type: string}
        title_base64: {type: string}
        recalled: {type: boolean, description: its body is gone}
        recall: {type: boolean, description: the message of this id is recalled}
        expired: {type: boolean, description: "the group keeps it no more: only group, seq and place are known"}
    AwaitNews:
      type: object
      required: [user]
      properties:
        user: {$ref: "#/components/schemas/Id"}
        device: {type: integer, maximum: 65535}
        snapshot: {type: string, description: "of a sync's answer; acknowledges what it covers, as in a sync"}
        wait_ms: {type: integer, maximum: 300000}
        records:
          type: array
          maxItems: 64
          description: tables of records, and how far the device has them
          items: {type: object, required: [table], properties: {table: {$ref: "#/components/schemas/RecordTable"}, snapshot: {type: string}}}
    News:
      type: object
      properties:
        news: {type: boolean}
        replaced: {type: boolean}
        records: {type: array, items: {$ref: "#/components/schemas/RecordTable"}, description: tables that have something}
    Member: {type: object, required: [user], properties: {user: {$ref: "#/components/schemas/Id"}}}
    Members:
      type: object
      properties:
        members: {type: array, items: {$ref: "#/components/schemas/Id"}}
        next: {allOf: [{$ref: "#/components/schemas/IdOrNull"}], description: "the next page begins after this; null, there is none"}
    AwaitSequenced:
      type: object
      required: [sender, client_message_id]
      properties: {sender: {$ref: "#/components/schemas/Id"}, client_message_id: {$ref: "#/components/schemas/Id"}, wait_ms: {type: integer, maximum: 300000}}
    Sequenced: {type: object, properties: {seq: {type: integer, nullable: true}}}
