-- Acquires a lock and releases it, in turn. The handle is in the answer to the first request. Each thread has one
-- connection, a lock of its own, and its own variables.
local threads = 0
local handle

function setup(thread)
  threads = threads + 1
  -- An earlier run may have left its locks held.
  thread:set("number", os.time() .. "-" .. threads)
end

function request()
  local path = "/v1/locks/bench-" .. number
  local headers = { ["Content-Type"] = "application/json", Authorization = wrk.headers.Authorization }
  if not handle then return wrk.format("POST", path, headers, '{"ttlSeconds": 30}') end
  return wrk.format("DELETE", path, { ["Lock-Handle"] = handle, Authorization = headers.Authorization })
end

function response(_, _, body)
  handle = not handle and string.match(body, '"handle":"([^"]+)"') or nil
end
