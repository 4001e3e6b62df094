-- Hold a new connection until its server has passed a check, at most so many seconds.
-- After a start or reload, HAProxy 3.0 counts every server as up, and would send writes to the first one.

local function has_writer(backend)
  local first
  for _, server in pairs(backend.servers) do
    local stats = server:get_stats()
    if stats.status:find("^UP") and (not first or stats.sid < first.sid) then
      first = stats
    end
  end
  return first and not first.check_status:find("INI")
end

core.register_action("await-writer", { "tcp-req" }, function(txn, seconds)
  local backend = core.backends[txn.f:fe_name()]
  for _ = 1, 20 * tonumber(seconds) do
    if has_writer(backend) then
      txn:set_var("txn.has_writer", true)
      return
    end
    core.msleep(50)
  end
end, 1)
