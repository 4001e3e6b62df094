-- Set txn.all_signed unless a request to the object gateway does more than its signature covers.
-- Ceph 18 obeys headers that nobody has signed (CVE-2026-54330). With a URL for one upload, a stranger could copy any of the signer's
-- objects there, or make the upload public.

-- The gateway reads each of these as x-amz-.
local PREFIXES = { amz = true, goog = true, dho = true, rgw = true, object = true, container = true, account = true }

-- The gateway drops an escape that is cut off.
local function decoded(text)
  return (text:gsub("%%.?$", ""):gsub("%%(%x%x)", function(code)
    return string.char(tonumber(code, 16))
  end))
end

-- Name and value of each argument. Like the gateway, this decodes an argument before it looks for the "=".
local function arguments(query)
  local found = {}
  for argument in query:gmatch("[^&]+") do
    local name, value = decoded(argument):lower():match("^%??([^=]*)=?(.*)$")
    table.insert(found, { name = name, value = value })
  end
  return found
end

local function lists_all(list, headers)
  for name in pairs(headers) do
    -- The signature always covers the hash of the body.
    local counts = PREFIXES[name:match("^x%-(%a+)%-") or ""] and name ~= "x-amz-content-sha256"
    if counts and not (";" .. list .. ";"):find(";" .. name .. ";", 1, true) then
      return false
    end
  end
  return true
end

-- The signature of a URL also works in the header Authorization, so every list of signed headers has to be complete.
local function s3_covers(found, headers)
  for _, argument in ipairs(found) do
    if argument.name == "x-amz-signedheaders" and not lists_all(argument.value, headers) then
      return false
    end
  end
  for _, value in pairs(headers.authorization or {}) do
    for list in value:lower():gmatch("signedheaders%s*=%s*([^,%s]*)") do
      if not lists_all(list, headers) then
        return false
      end
    end
  end
  return true
end

-- Swift's temporary URLs sign only method and path. These would turn an upload into a copy, a link, or many uploads.
local function swift_covers(found, headers)
  local has = {}
  for _, argument in ipairs(found) do
    has[argument.name] = true
  end
  return not (has.temp_url_sig and (headers["x-copy-from"] or has["multipart-manifest"] or has["extract-archive"] or has["bulk-delete"]))
end

core.register_action("check-signed", { "http-req" }, function(txn)
  local found, headers = arguments(txn.sf:query()), txn.http:req_get_headers()
  txn:set_var("txn.all_signed", s3_covers(found, headers) and swift_covers(found, headers))
end)
