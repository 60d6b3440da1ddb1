extends: [recommended-strict]
rules:
  info-license: off # The project names no licence.
  info-license-strict: off
  operation-2xx-response: off # The WebSocket upgrade succeeds with 101.
