// Generated from docs/openapi.yaml by `npm run generate`. Do not edit.

export interface paths {
    "/v1/hello": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Returns the cluster and its regions */
        get: operations["hello"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/uins": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Allocates a new uin in this region, as the first of the three steps that create an account */
        post: operations["new_uin"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/names": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Binds an account name to a uin at the home of the name's partition, and returns the uin that the name is bound to */
        post: operations["claim_name"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/names/{kind}/{name}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Looks up an account by name in this region's copy */
        get: operations["find"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/accounts": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Creates an account. With a uin, performs only the last step, in the region that allocated the uin; the name must already be bound to that uin */
        post: operations["create"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/accounts/{uin}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Looks up an account by uin in this region's copy */
        get: operations["show"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/send": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Sends a message through the sender's home region */
        post: operations["send"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sync": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Returns what a user has received since a sync token (`snapshot`), and the next token */
        post: operations["sync"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/news": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Waits until a sync with this sync token would return something new */
        post: operations["news"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/handles": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Reserves a handle (a name that is unique in the cluster) at the home of its partition, as the first of two steps */
        post: operations["reserve_handle"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/handles/{name}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Returns the state and owner of a handle */
        get: operations["find_handle"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/accounts/{owner}/handles": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Lists the handles of a user or group. With the token of a group's owner, it reads at the group's home */
        get: operations["handles"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/accounts/{owner}/handles/{name}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Takes ownership of a reserved handle at the owner's home region, as the second of two steps */
        put: operations["take_handle"];
        post?: never;
        /** Releases a handle. For a limited time, only its last owner or the account in `heir` may claim it */
        delete: operations["release_handle"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/devices": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Registers a device and returns its number, which is always the same for the same `install`. A token that is bound to a device can register only that device */
        post: operations["register_device"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/devices/{device}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Removes a device, so that messages are no longer kept for it, and tokens that are bound to it are refused */
        delete: operations["remove_device"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/revoke": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Revokes the tokens that have been issued so far to a user, or to one of its devices. Returns BAD_REQUEST if the cluster has no `[auth]` */
        post: operations["revoke"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/profile": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Sets fields of a user's profile. An empty value removes the field */
        post: operations["set_profile"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/recall": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Recalls a recent message through the sender's home region */
        post: operations["recall"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/contacts/{peer}/ask": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Sends a contact request, or accepts the peer's request */
        post: operations["ask_contact"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/contacts/{peer}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Ends the contact relation for both users */
        delete: operations["delete_contact"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/contacts/{peer}/block": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Blocks or unblocks everything that the peer sends */
        post: operations["block_contact"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/contacts/{peer}/remark": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Sets the user's own note about the peer */
        post: operations["remark_contact"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/read": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Marks a conversation as read up to a position in the user's inbox. In a one-to-one conversation, the peer gets a read receipt */
        post: operations["mark_read"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/groups": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Creates a group that a user owns. With a uin, performs only the last step, as `create` does */
        post: operations["create_group"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/groups/{group}/rename": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Sets a group's title. Only the owner may do this */
        post: operations["rename_group"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/groups/{group}/close": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Closes a group so that only the owner can add members, or opens it to anyone. Only the owner may do this */
        post: operations["close_group"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/groups/{group}/members/{user}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Removes a member from a group. Only the owner may do this */
        delete: operations["remove_member"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/groups/{group}/transfer": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Makes another member the owner of a group. Only the owner may do this, and not to a user who blocks the owner */
        post: operations["transfer_group"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/records/{table}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Returns the changes to a user's records in an application-defined table since a sync token, and the next token */
        post: operations["records"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/records/{table}/{key}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Returns the record with this key, and its version */
        get: operations["get_record"];
        /** Creates or replaces the record with this key */
        put: operations["put_record"];
        post?: never;
        /** Deletes the record with this key */
        delete: operations["delete_record"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/groups/{group}/join": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Joins a user to a group, at the group's home region */
        post: operations["join"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/groups/{group}/leave": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Ends a user's membership of a group. The owner may leave only as the last member */
        post: operations["leave"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/groups/{group}/members": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Returns one page of a group's members, ordered by uin */
        get: operations["members"];
        put?: never;
        /** Adds a member to a group. Only the owner may do this, and not for a user who blocks the owner */
        post: operations["add_member"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/groups/{group}/sequenced": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Returns the position of a message in its group */
        post: operations["sequenced"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/conversations": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Returns one page of a user's conversations, newest first */
        get: operations["conversations"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/conversations/{with}/messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Returns one page of a conversation's history, newest first
         * @description The history includes group events, but no notices of edits or recalls. Returns REFUSED (403) for a group that the user is not in and has no messages from.
         */
        get: operations["messages"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/groups": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Returns one page of the groups that a user is in */
        get: operations["groups"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/edit": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Replaces the body of a message through the sender's home region
         * @description Returns REFUSED (403) if the message is not the user's own, was recalled or is older than `edit_seconds`, or if the recipient blocks the user.
         */
        post: operations["edit"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/typing": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Signals that a user is typing, or has stopped
         * @description The signal is kept only in memory. Repeat it every 3 s while the user types. In a group, only members may signal.
         */
        post: operations["typing"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/conversations/{with}/signals": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Returns whether the peer is online and who is typing, or waits until that changes
         * @description If either user blocks the other, the peer appears offline and not typing. In a group, only members may ask.
         */
        get: operations["signals"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/presence": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Returns whether a user is online, or waits until that changes. Only a service may do this */
        get: operations["presence"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Deletes a user in every region
         * @description The rows are erased in the background. The name becomes free, and the uin is never used again. Messages that were delivered to others stay, with an empty `sender_name`. A token that is limited to one device may not do this.
         */
        delete: operations["delete_user"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/groups/{group}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Deletes a group in every region */
        delete: operations["delete_group"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user}/export": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Returns one page of everything that is held about a user */
        get: operations["export"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/feed": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Returns the committed changes of all regions after a cursor
         * @description Only a service, or an operator who may read bodies, may do this. Each event arrives at least once, and the events of one subject arrive in order. Their content is read at the time of the request. A cursor is valid at every node of every region.
         */
        get: operations["feed"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/stream": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Opens a WebSocket for requests and notifications (see docs/build/gateway.md)
         * @description The upgrade request needs no token. If the cluster has `[auth]`, the first message must be a StreamAuth, within 10 s, and the server responds with a StreamAuthenticated. Send another StreamAuth to renew the token. If the token is missing, invalid, expired or revoked, the server sends an error and closes the WebSocket with the code 4401.
         *     A call may have `timeout_ms` beside its `id`, with the same meaning as the header `Homeport-Timeout-Ms`.
         */
        get: operations["stream"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
}
export type webhooks = Record<string, never>;
export interface components {
    schemas: {
        /** @example 281474976710657 */
        Id: string;
        IdOrNull: string | null;
        /** @description A 64-bit number or a UUID. A UUID stands for the first 8 bytes, big-endian, of the SHA-256 of its lower-case text, and responses show that number */
        Key: string;
        /**
         * @description Compare the three numbers from left to right
         * @example 0.0.3
         */
        Version: string;
        /** @description The cursor of the next page, or null on the last page */
        Next: string | null;
        /** @example text/markdown */
        ContentType: string;
        /**
         * @description Only null, for which OpenAPI 3.0 has no type
         * @enum {string|null}
         */
        Nothing: null;
        /** @enum {string} */
        Kind: "user" | "group";
        Epoch: {
            takeover: number;
            move: number;
        };
        Problem: {
            /** @example urn:homeport:MOVED */
            type: string;
            /** @example MOVED */
            title: string;
            status: number;
            detail: string;
            home?: {
                region: string;
                api: string | null;
                epoch: components["schemas"]["Epoch"];
            };
            /** @description With OVERLOADED, the least time to wait before a retry */
            retry_after_ms?: number;
            /**
             * @description The class of a request that overload control shed. For `retry_after_ms`, the same user's requests of this class and of lower ones would be refused too. From highest to lowest, the classes are `sync` (syncs with a token, waits for notifications, read marks and ordinary reads), `send` (one-to-one sends and other writes), `group_send` (group sends, typing and presence) and `bulk` (first syncs, exports, account lists and imports). It is absent if a rate limit or an expired timeout caused the OVERLOADED.
             * @enum {string}
             */
            shed_class?: "sync" | "send" | "group_send" | "bulk";
            owner?: components["schemas"]["Id"];
            first?: components["schemas"]["Id"];
            from?: components["schemas"]["Id"];
            limit?: number;
        };
        Hello: {
            cluster: string;
            region: string;
            shards: number;
            regions: {
                region: string;
                gateway: string;
                api: string | null;
            }[];
        };
        Uin: {
            uin: components["schemas"]["Id"];
        };
        ReserveHandle: {
            owner: components["schemas"]["Id"];
            name: string;
        };
        Claim: {
            claim: components["schemas"]["Id"];
            proof: components["schemas"]["Id"];
        };
        /** @description `handle` is null if the handle has never been claimed */
        Handle: {
            handle: {
                name: string;
                /** @enum {string} */
                state: "free" | "reserved" | "owned" | "held";
                owner?: components["schemas"]["Id"];
                /** Format: date-time */
                since?: string;
                /** Format: date-time */
                held_until?: string;
                held_for?: components["schemas"]["Id"];
            } | null;
        };
        Handles: {
            names: {
                name: string;
                /** Format: date-time */
                since: string;
                lost_to?: components["schemas"]["Id"];
            }[];
        };
        /** @description Give `name` or `name_base64`. `install` is a random number that the device generates once and keeps */
        RegisterDevice: {
            install: components["schemas"]["Id"];
            name?: string;
            name_base64?: string;
        };
        Revoke: {
            /** @description Revoke only this device's tokens. If it is absent or 0, all of the user's tokens are revoked */
            device?: number;
        };
        /** @description The WebSocket message that presents or renews a token. Like any call, it may have an `id` */
        StreamAuth: {
            auth: string | {
                /** @description The JWT */
                token: string;
            };
        };
        /** @description The response to a StreamAuth. `auth` is empty if the cluster has no `[auth]` */
        StreamAuthenticated: {
            /** @description `user` is present for a user's token, if this region knows the account */
            auth: {
                /** Format: date-time */
                expires_at?: string;
                user?: components["schemas"]["Id"];
            };
        };
        /** @description The name is in `name` or `name_base64`, and the value is in `value` or `base64` */
        Field: {
            name?: string;
            name_base64?: string;
            value?: string;
            base64?: string;
        };
        SetProfile: {
            profile: components["schemas"]["Field"][];
        };
        Recall: {
            from: components["schemas"]["Id"];
            client_message_id: components["schemas"]["Key"];
        };
        /** @description A message to send with the contact request */
        AskContact: {
            text?: string;
            base64?: string;
        };
        BlockContact: {
            /** @description The default is true */
            blocked?: boolean;
        };
        /** @description Give `remark` or `remark_base64` */
        RemarkContact: {
            remark?: string;
            remark_base64?: string;
        };
        /** @description Give `name` or `name_base64`, and either `uin` or the optional `home`, `handle` and `client_message_id`. A uin must be new, and the name must already be bound to it */
        CreateGroup: {
            /** @description The home region. The default is the region that receives the request */
            home?: string;
            /** @description A handle to claim, which is a name that is unique in the cluster */
            handle?: string;
            client_message_id?: components["schemas"]["Key"];
            uin?: components["schemas"]["Id"];
            name?: string;
            name_base64?: string;
            owner: components["schemas"]["Id"];
            title?: string;
            title_base64?: string;
        };
        /** @description Give `title` or `title_base64` */
        RenameGroup: {
            by: components["schemas"]["Id"];
            title?: string;
            title_base64?: string;
        };
        CloseGroup: {
            by: components["schemas"]["Id"];
            /** @description The default is true */
            closed?: boolean;
        };
        AddMember: {
            by: components["schemas"]["Id"];
            user: components["schemas"]["Id"];
        };
        TransferGroup: {
            by: components["schemas"]["Id"];
            to: components["schemas"]["Id"];
        };
        /** @example drafts */
        RecordTable: string;
        SyncRecords: {
            /** @description The sync token of the previous response. An empty token starts from the beginning */
            snapshot?: string;
            items_max?: number;
            bytes_max?: number;
            /** @description How long to hold the request while there is nothing to return. The server waits at most 30000 ms */
            wait_ms?: number;
        };
        /** @description Give `value` or `base64`, up to 64 KiB */
        PutRecord: {
            value?: string;
            base64?: string;
        };
        Records: {
            records: {
                key?: string;
                key_base64?: string;
                deleted?: boolean;
                value?: string;
                base64?: string;
                /** Format: date-time */
                changed_at?: string;
            }[];
            snapshot: string;
            /** @description If true, more data is waiting, so send the next request immediately */
            more: boolean;
        };
        /**
         * @description The position of a message in its recipient's inbox
         * @example 0.0.17
         */
        Place: string;
        /** @description `with` is the uin of a user or group */
        MarkRead: {
            with: components["schemas"]["Id"];
            through: components["schemas"]["Place"];
        };
        DeviceNumber: {
            device: number;
        };
        Changed: {
            changed: boolean;
        };
        /** @description Give `name` or `name_base64` */
        ClaimName: {
            kind: components["schemas"]["Kind"];
            name?: string;
            name_base64?: string;
            uin: components["schemas"]["Id"];
        };
        /** @description Give `name` or `name_base64`, and either `uin` or the optional `home`, `handle`, `owner`, `title` and `client_message_id` */
        CreateAccount: {
            kind: components["schemas"]["Kind"];
            name?: string;
            name_base64?: string;
            uin?: components["schemas"]["Id"];
            /** @description The home region. The default is the region that receives the request */
            home?: string;
            /** @description A handle to claim, which is a name that is unique in the cluster */
            handle?: string;
            /** @description A random idempotency key. Repeating the request with the same key returns the same account */
            client_message_id?: components["schemas"]["Key"];
            /** @description The owner and first member (groups only). A group without one is an open room */
            owner?: components["schemas"]["Id"];
            /** @description The title of a group with an owner */
            title?: string;
            title_base64?: string;
        };
        AccountOrNull: components["schemas"]["Account"] | components["schemas"]["Nothing"];
        Account: {
            uin: components["schemas"]["Id"];
            kind: components["schemas"]["Kind"];
            name?: string;
            name_base64?: string;
            home: string;
            epoch: components["schemas"]["Epoch"];
            /** Format: date-time */
            created_at: string;
            /** @description The number of members (groups only) */
            members?: number;
            /** @description The owner, or null if there is none (groups only) */
            owner?: components["schemas"]["IdOrNull"];
            /** @description The title (groups only) */
            title?: string;
            title_base64?: string;
            /** @description If true, only the owner can add members (groups only) */
            closed?: boolean;
            /** @description The profile fields (users only) */
            profile?: components["schemas"]["Field"][];
        };
        Resolved: {
            account: components["schemas"]["AccountOrNull"];
            /** @description The uin that the name is bound to, if this region does not know its account */
            bound: components["schemas"]["IdOrNull"];
        };
        /** @description Give `to` or `group`, and `text` or `base64` (up to 64 KiB). For a month, a request with the same client message id counts as the same message, and returns REFUSED (403) if its recipient or body differs */
        Send: {
            from: components["schemas"]["Id"];
            client_message_id: components["schemas"]["Key"];
            to?: components["schemas"]["Id"];
            group?: components["schemas"]["Id"];
            text?: string;
            base64?: string;
            content_type?: components["schemas"]["ContentType"];
        };
        Sent: {
            id: components["schemas"]["Id"];
        };
        Sync: {
            user: components["schemas"]["Id"];
            /** @description The device number. Device 0 acknowledges nothing */
            device?: number;
            /** @description The sync token of the previous response. An empty token starts from the beginning */
            snapshot?: string;
            items_max?: number;
            bytes_max?: number;
            /** @description How long to hold the request while there is nothing to return. The server waits at most 30000 ms */
            wait_ms?: number;
        };
        Page: {
            snapshot: string;
            /** @description If true, more data is waiting, so send the next request immediately */
            more: boolean;
            /** @description Null unless the account changed, in which case `devices` is present too */
            account: components["schemas"]["AccountOrNull"];
            devices?: {
                device: number;
                name?: string;
                name_base64?: string;
                /** Format: date-time */
                registered_at: string;
                /** Format: date-time */
                seen_at: string;
            }[];
            /** @description Returned with `account`, if there are any. These are handles that the user was granted, but that an earlier claim by another account won after a failover. Show them to the user, who may choose another handle. Each stays in the list until it is released. */
            lost_names?: {
                name: string;
                owner: components["schemas"]["Id"];
            }[];
            /** @description The contacts that changed */
            contacts: components["schemas"]["Contact"][];
            /** @description The conversations whose positions changed */
            conversations: components["schemas"]["Conversation"][];
            messages: components["schemas"]["Message"][];
            /** @description What the user sent and its recipient did not get. Absent if there is none. */
            undelivered?: components["schemas"]["Undelivered"][];
            /** @description The open rooms that the user joined or left, and the user's groups that were deleted */
            memberships?: components["schemas"]["Membership"][];
        };
        /** @description A message, an edit (with `revision`) or a contact request (without `id`) that was acknowledged and then refused by the home of `to`. */
        Undelivered: {
            to: components["schemas"]["Id"];
            /** @description `not_member`, `blocked`, `no_account`, `key_reused` or `contacts_full`. Later versions may add others. */
            reason: string;
            id?: components["schemas"]["Id"];
            client_message_id?: components["schemas"]["Id"];
            revision?: string;
        };
        Membership: {
            group: components["schemas"]["Id"];
            group_name?: string;
            group_name_base64?: string;
            member: boolean;
        };
        Conversation: {
            with: components["schemas"]["Id"];
            with_name?: string;
            with_name_base64?: string;
            read: components["schemas"]["ReadPosition"];
            /** @description The id of the last of the user's messages that the peer has read */
            peer_read: components["schemas"]["IdOrNull"];
            /** @description The id of the last of the user's messages that reached a device of the peer */
            peer_delivered: components["schemas"]["IdOrNull"];
        };
        /** @description How far the user has read. `id` is null in a group or if it is no longer known. `seq` applies only to a group */
        ReadPosition: {
            place: components["schemas"]["Place"];
            id: components["schemas"]["IdOrNull"];
            seq?: number;
        } | null;
        Contact: {
            peer: components["schemas"]["Id"];
            peer_name?: string;
            peer_name_base64?: string;
            /** @enum {string} */
            relation: "none" | "asked" | "asking" | "friends";
            blocked: boolean;
            remark?: string;
            remark_base64?: string;
            text?: string;
            base64?: string;
            /** Format: date-time */
            changed_at: string;
        };
        Message: {
            id: components["schemas"]["Id"];
            sender: components["schemas"]["Id"];
            sender_name?: string;
            sender_name_base64?: string;
            group: components["schemas"]["IdOrNull"];
            group_name?: string;
            group_name_base64?: string;
            /** @description The recipient of a one-to-one message that this user sent from any device */
            to?: components["schemas"]["Id"];
            to_name?: string;
            to_name_base64?: string;
            /** @description The id that the sender chose. A device uses it to recognise the messages that it sent */
            client_message_id?: components["schemas"]["Id"];
            /** @description The position in the group, or in the recipient's inbox for a one-to-one message */
            seq: number;
            place: components["schemas"]["Place"];
            /**
             * @description The position among all messages of the sender, even across a migration. Compare the three numbers from left to right. Absent for events and expired messages
             * @example 0.3.7340033
             */
            sent?: string;
            /** Format: date-time */
            sent_at: string;
            text?: string;
            base64?: string;
            /**
             * @description Present if this item is a group event instead of a message. It says what the sender did to the group
             * @enum {string}
             */
            event?: "created" | "renamed" | "joined" | "left" | "added" | "removed" | "transferred" | "closed" | "opened";
            subject?: components["schemas"]["Id"];
            subject_name?: string;
            subject_name_base64?: string;
            title?: string;
            title_base64?: string;
            /** @description The message was recalled and its body is gone */
            recalled?: boolean;
            /** @description This item is a notice that the message with this id was recalled */
            recall?: boolean;
            /** @description The group no longer keeps the message, so only `group`, `seq` and `place` are valid */
            expired?: boolean;
            content_type?: components["schemas"]["ContentType"];
            /** Format: date-time */
            edited_at?: string;
            /** @description Present if the message was edited. The highest revision wins */
            revision?: components["schemas"]["Version"];
            /** @description This item is a notice with the new body of the earlier message with this id */
            edit?: boolean;
        };
        AwaitNews: {
            user: components["schemas"]["Id"];
            device?: number;
            /** @description The sync token of a sync response. As in a sync, it acknowledges everything that it covers */
            snapshot?: string;
            wait_ms?: number;
            /** @description The record tables to watch, each with the device's sync token */
            records?: {
                table: components["schemas"]["RecordTable"];
                snapshot?: string;
            }[];
        };
        News: {
            news: boolean;
            replaced: boolean;
            /** @description The tables that have changes */
            records?: components["schemas"]["RecordTable"][];
        };
        Member: {
            user: components["schemas"]["Id"];
        };
        Members: {
            members: components["schemas"]["Id"][];
            /** @description The value to pass as `after` for the next page, or null on the last page */
            next: components["schemas"]["IdOrNull"];
        };
        AwaitSequenced: {
            sender: components["schemas"]["Id"];
            client_message_id: components["schemas"]["Key"];
            wait_ms?: number;
        };
        Sequenced: {
            seq: number | null;
        };
        ListedConversation: {
            with: components["schemas"]["Id"];
            with_name?: string;
            with_name_base64?: string;
            read: components["schemas"]["ReadPosition"];
            /** @description The id of the last of the user's messages that the peer has read */
            peer_read: components["schemas"]["IdOrNull"];
            /** @description The id of the last of the user's messages that reached a device of the peer */
            peer_delivered: components["schemas"]["IdOrNull"];
            kind: components["schemas"]["Kind"];
            /** @description The title (groups only) */
            title?: string;
            title_base64?: string;
            /** @description The number of retained messages from others after the read position. Recalled messages count, and group events do not */
            unread: number;
            last_message: components["schemas"]["Message"];
        };
        Conversations: {
            conversations: components["schemas"]["ListedConversation"][];
            next: components["schemas"]["Next"];
        };
        History: {
            messages: components["schemas"]["Message"][];
            next: components["schemas"]["Next"];
        };
        Groups: {
            groups: components["schemas"]["Account"][];
            next: components["schemas"]["Next"];
        };
        /** @description Give `text` or `base64` (up to 64 KiB). Without `content_type`, the message keeps its own */
        Edit: {
            from: components["schemas"]["Id"];
            /** @description The client message id of the message */
            message: components["schemas"]["Key"];
            text?: string;
            base64?: string;
            content_type?: components["schemas"]["ContentType"];
            /** @description The idempotency key of this edit */
            client_message_id?: components["schemas"]["Key"];
        };
        RecordRead: {
            record: {
                value?: string;
                base64?: string;
                /** Format: date-time */
                changed_at: string;
            } | null;
            version: components["schemas"]["Version"];
        };
        /** @description Give `to` or `group` */
        Typing: {
            from: components["schemas"]["Id"];
            to?: components["schemas"]["Id"];
            group?: components["schemas"]["Id"];
            /** @description The default is true */
            typing?: boolean;
        };
        TypingNoted: {
            expires_in_ms: number;
        };
        Signals: {
            /** @description The user holds a subscription or a long poll, or did within the last 5 s. False for a group */
            online: boolean;
            typing: {
                user: components["schemas"]["Id"];
                name?: string;
                name_base64?: string;
            }[];
            /** @description Pass this value to wait for the next change */
            state: string;
        };
        Export: {
            rows: ({
                table: string;
            } & {
                [key: string]: unknown;
            })[];
            next: components["schemas"]["Next"];
        };
        Feed: {
            events: components["schemas"]["FeedEvent"][];
            /** @description The cursor to store once the events are processed */
            next: string;
            /** @description If true, more data is waiting, so send the next request immediately */
            more: boolean;
        };
        /** @description An event that arrives again has the same id */
        EventId: string;
        FeedEvent: components["schemas"]["MessageEvent"] | components["schemas"]["AccountEvent"] | components["schemas"]["MemberEvent"] | components["schemas"]["RecordEvent"] | components["schemas"]["GapEvent"];
        /** @description The subject is the recipient or the group. `message` is null if it is gone or was replaced */
        MessageEvent: {
            id: components["schemas"]["EventId"];
            /** @enum {string} */
            type: "message.created" | "message.edited" | "message.recalled";
            /** Format: date-time */
            timestamp: string;
            data: {
                subject: components["schemas"]["Id"];
                kind: components["schemas"]["Kind"];
                sender: components["schemas"]["Id"];
                message: components["schemas"]["Message"] | components["schemas"]["Nothing"];
            };
        };
        /** @description The subject is the account. `account` is null once it is deleted */
        AccountEvent: {
            id: components["schemas"]["EventId"];
            /** @enum {string} */
            type: "account.created" | "account.updated" | "account.moved" | "account.deleted";
            /** Format: date-time */
            timestamp: string;
            data: {
                subject: components["schemas"]["Id"];
                kind: components["schemas"]["Kind"];
                account: components["schemas"]["AccountOrNull"];
            };
        };
        /** @description The subject is the group */
        MemberEvent: {
            id: components["schemas"]["EventId"];
            /** @enum {string} */
            type: "member.added" | "member.removed";
            /** Format: date-time */
            timestamp: string;
            data: {
                subject: components["schemas"]["Id"];
                kind: components["schemas"]["Kind"];
                user: components["schemas"]["Id"];
            };
        };
        /** @description The value is present only while this version is current. Once the user is deleted, only `subject` and `kind` remain */
        RecordEvent: {
            id: components["schemas"]["EventId"];
            /** @enum {string} */
            type: "record.put" | "record.deleted";
            /** Format: date-time */
            timestamp: string;
            data: {
                subject: components["schemas"]["Id"];
                kind: components["schemas"]["Kind"];
                table?: string;
                key?: string;
                key_base64?: string;
                version?: components["schemas"]["Version"];
                value?: string;
                base64?: string;
            };
        };
        /** @description The events of these stream entries are past the retention limit. `timestamp` is that of the last missed event */
        GapEvent: {
            id: components["schemas"]["EventId"];
            /** @enum {string} */
            type: "feed.gap";
            /** Format: date-time */
            timestamp: string;
            data: {
                region: string;
                shard: number;
                first_entry: components["schemas"]["Id"];
                last_entry: components["schemas"]["Id"];
            };
        };
    };
    responses: {
        /** @description An error in the format of RFC 9457. docs/build/gateway.md explains the error codes. They include UNAUTHENTICATED (401) for a missing or unacceptable token, and REFUSED (403) for a request that the token does not allow. */
        Problem: {
            headers: {
                /** @description Sent with 401: `Bearer` if there was no token, and otherwise `Bearer error="invalid_token"` */
                "WWW-Authenticate"?: string;
                [name: string]: unknown;
            };
            content: {
                "application/problem+json": components["schemas"]["Problem"];
            };
        };
    };
    parameters: {
        /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
        Once: components["schemas"]["Key"];
        /** @description The `next` of the previous page. A forged cursor, or one from another list, returns BAD_REQUEST (400) */
        Before: string;
        /** @description The maximum number of items. A page can be short or empty although `next` is set */
        Limit: number;
        /** @description The `state` of the previous response. The request is held while it is still current */
        State: string;
        /** @description How long to hold the request while there is nothing new. The server waits at most 30000 ms */
        Wait: number;
        /** @description The version that the record must have, or `0.0.0` if it must be absent. A mismatch returns REFUSED (403). It may also be given in the body */
        Expects: components["schemas"]["Version"];
    };
    requestBodies: never;
    headers: never;
    pathItems: never;
}
export type $defs = Record<string, never>;
export interface operations {
    hello: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Hello"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    new_uin: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Uin"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    claim_name: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["ClaimName"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Uin"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    find: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                kind: "user" | "group";
                name: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Resolved"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    create: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["CreateAccount"];
            };
        };
        responses: {
            /** @description Success. If the request has no uin, the response is the account */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Resolved"] | components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    show: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                uin: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Resolved"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    send: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Send"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Sent"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    sync: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Sync"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Page"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    news: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["AwaitNews"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["News"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    reserve_handle: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["ReserveHandle"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Claim"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    find_handle: {
        parameters: {
            query?: {
                /** @description Read from the home region instead of the nearest copy */
                latest?: boolean;
            };
            header?: never;
            path: {
                name: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Handle"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    handles: {
        parameters: {
            query?: {
                /** @description Read from the home region instead of the nearest copy */
                latest?: boolean;
            };
            header?: never;
            path: {
                owner: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Handles"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    take_handle: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                owner: components["schemas"]["Id"];
                name: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Claim"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    release_handle: {
        parameters: {
            query?: {
                heir?: components["schemas"]["Id"];
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                owner: components["schemas"]["Id"];
                name: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    register_device: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["RegisterDevice"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["DeviceNumber"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    remove_device: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                user: components["schemas"]["Id"];
                device: number;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    revoke: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["Revoke"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    set_profile: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["SetProfile"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    recall: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Recall"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    ask_contact: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
                peer: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["AskContact"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    delete_contact: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
                peer: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    block_contact: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
                peer: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["BlockContact"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    remark_contact: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
                peer: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["RemarkContact"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    mark_read: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                user: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["MarkRead"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    create_group: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["CreateGroup"];
            };
        };
        responses: {
            /** @description Success. If the request has no uin, the response is the account */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Resolved"] | components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    rename_group: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                group: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["RenameGroup"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    close_group: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                group: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["CloseGroup"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    remove_member: {
        parameters: {
            query: {
                by: components["schemas"]["Id"];
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                group: components["schemas"]["Id"];
                user: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    transfer_group: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                group: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["TransferGroup"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    records: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                user: components["schemas"]["Id"];
                table: components["schemas"]["RecordTable"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["SyncRecords"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Records"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    get_record: {
        parameters: {
            query?: {
                /** @description `latest` reads at the home, `any` reads the nearest copy, and `critical` reads a copy that has the version `at_least`. The default is `critical` with `at_least`, and otherwise `latest` */
                level?: "latest" | "any" | "critical";
                /** @description The lowest acceptable version, for the level `critical` */
                at_least?: components["schemas"]["Version"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
                table: components["schemas"]["RecordTable"];
                key: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["RecordRead"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    put_record: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
                /** @description The version that the record must have, or `0.0.0` if it must be absent. A mismatch returns REFUSED (403). It may also be given in the body */
                expects?: components["parameters"]["Expects"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
                table: components["schemas"]["RecordTable"];
                key: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["PutRecord"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    delete_record: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
                /** @description The version that the record must have, or `0.0.0` if it must be absent. A mismatch returns REFUSED (403). It may also be given in the body */
                expects?: components["parameters"]["Expects"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
                table: components["schemas"]["RecordTable"];
                key: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    join: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                group: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Member"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    leave: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                group: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Member"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    members: {
        parameters: {
            query?: {
                after?: components["schemas"]["Id"];
                limit?: number;
            };
            header?: never;
            path: {
                group: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Members"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    add_member: {
        parameters: {
            query?: {
                /** @description An idempotency key that the client chooses for this change. It may also be given in the body. If a change is repeated with the same key, however much later, it is not applied again and returns the first response, provided that it is among the last 128 changes of the user or group. The same key with a different change returns REFUSED (403) and does nothing. Without a key, the change is applied every time. */
                client_message_id?: components["parameters"]["Once"];
            };
            header?: never;
            path: {
                group: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["AddMember"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    sequenced: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                group: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["AwaitSequenced"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Sequenced"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    conversations: {
        parameters: {
            query?: {
                /** @description The `next` of the previous page. A forged cursor, or one from another list, returns BAD_REQUEST (400) */
                before?: components["parameters"]["Before"];
                /** @description The maximum number of items. A page can be short or empty although `next` is set */
                limit?: components["parameters"]["Limit"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Conversations"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    messages: {
        parameters: {
            query?: {
                /** @description The `next` of the previous page. A forged cursor, or one from another list, returns BAD_REQUEST (400) */
                before?: components["parameters"]["Before"];
                /** @description The maximum number of items. A page can be short or empty although `next` is set */
                limit?: components["parameters"]["Limit"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
                with: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["History"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    groups: {
        parameters: {
            query?: {
                /** @description The `next` of the previous page */
                after?: components["schemas"]["Id"];
                /** @description The maximum number of items. A page can be short or empty although `next` is set */
                limit?: components["parameters"]["Limit"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Groups"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    edit: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Edit"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    typing: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Typing"];
            };
        };
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["TypingNoted"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    signals: {
        parameters: {
            query?: {
                /** @description The `state` of the previous response. The request is held while it is still current */
                state?: components["parameters"]["State"];
                /** @description How long to hold the request while there is nothing new. The server waits at most 30000 ms */
                wait_ms?: components["parameters"]["Wait"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
                with: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Signals"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    presence: {
        parameters: {
            query?: {
                /** @description The `state` of the previous response. The request is held while it is still current */
                state?: components["parameters"]["State"];
                /** @description How long to hold the request while there is nothing new. The server waits at most 30000 ms */
                wait_ms?: components["parameters"]["Wait"];
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Signals"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    delete_user: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                user: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    delete_group: {
        parameters: {
            query?: {
                /** @description The group's owner. A service may omit it */
                by?: components["schemas"]["Id"];
            };
            header?: never;
            path: {
                group: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Changed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    export: {
        parameters: {
            query?: {
                /** @description The `next` of the previous page */
                cursor?: string;
            };
            header?: never;
            path: {
                user: components["schemas"]["Id"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Export"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    feed: {
        parameters: {
            query?: {
                /** @description Empty for the oldest retained event, `now` for the present, or the `next` of a response */
                cursor?: string;
                /** @description The maximum number of events */
                limit?: number;
                /** @description How long to hold the request while there is nothing new. The server waits at most 30000 ms */
                wait_ms?: components["parameters"]["Wait"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Success */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Feed"];
                };
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
    stream: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The WebSocket is open */
            101: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
            "4XX": components["responses"]["Problem"];
            default: components["responses"]["Problem"];
        };
    };
}
