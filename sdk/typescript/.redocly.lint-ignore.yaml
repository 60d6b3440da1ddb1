# OpenAPI has no place for the messages of a WebSocket, so no route refers to them.
../../docs/openapi.yaml:
  no-unused-components:
    - "#/components/schemas/StreamAuth"
    - "#/components/schemas/StreamAuthenticated"
