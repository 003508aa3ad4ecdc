/* SPDX-License-Identifier: MIT */
#include "store/redis/redis.h"

/*
 * The Lua script through which every change passes. Redis runs it atomically. No key expires, so only an allkeys policy can
 * evict one.
 *
 * PREFIX:head      a hash
 *     format, id               the version of this layout, and the log's random ID
 *     index, stamp, trimmed    the newest entry, and the last that was dropped
 *     snapshot                 the index of the snapshot; 0: there is none
 *     term, holder, ttl, expires   the lock; times are microseconds of the server's clock
 *     receipt                  term, serial and position of the last append with a term
 *     server, timeline, changed    the ID of the server that has the data, a number for it, and when it replaced another
 * PREFIX:log       a stream; the entry INDEX-0 has the fields stamp, previous and data
 * PREFIX:snapshot  a hash with the fields token and size, and the chunks 0, 1, 2, ...
 * PREFIX:upload    the next snapshot, while it is incomplete
 *
 * ARGV has the server's ID, the expected ID of the log or "", the operation, and its arguments. The response is a word that
 * call.c knows, followed by the results. Lua's numbers are exact below 2^53, which microseconds reach in the year 2255.
 *
 * To change the layout, increase FORMAT and convert the older layout after the check of the format.
 */

/* clang-format off */
const char rd_script[] =
	"local FORMAT = '1'\n"
	"local HEAD, LOG, SNAPSHOT, UPLOAD = KEYS[1], KEYS[2], KEYS[3], KEYS[4]\n"
	"local server, expected_id, operation = ARGV[1], ARGV[2], ARGV[3]\n"
	"local call, max = redis.call, math.max\n"
	"local clock = call('TIME')\n"
	"local now = clock[1] * 1000000 + clock[2]\n"
	"local head, op = {}, {}\n"

	"local function text(number) return string.format('%.0f', number) end\n"
	"local function get(name) return tonumber(head[name]) or 0 end\n"
	"local function set(changes)\n"
	"  local list = {}\n"
	"  for name, value in pairs(changes) do\n"
	"    head[name] = type(value) == 'number' and text(value) or value\n"
	"    list[#list + 1] = name\n"
	"    list[#list + 1] = head[name]\n"
	"  end\n"
	"  call('HSET', HEAD, unpack(list))\n"
	"end\n"

	/* The server forgets its last promotion when it creates or frees its replication backlog. That loses nothing. */
	"local function same_server()\n"
	"  return head.server == server or (server:sub(-1) == '/' and head.server:sub(1, #server) == server)\n"
	"end\n"
	"local function holds(term) return head.term == term and now < get('expires') and same_server() end\n"

	/*
	 * Redis enforces maxmemory only until a script's first write, and HDEL is always allowed. A full server therefore keeps
	 * its lock and members. A replica rejects the HDEL, so that its stale data is never taken for the primary's.
	 */
	"local function begin_small_write()\n"
	"  call('HDEL', HEAD, '')\n"
	"  if not same_server() then\n"
	"    set{server = server, timeline = max(now, get('timeline') + 1), changed = now, holder = '', expires = 0}\n"
	"  end\n"
	"end\n"

	"function op.create() return {'ok'} end\n"

	"function op.status()\n"
	"  begin_small_write()\n"
	"  return {'ok', head.id, get('index'), get('stamp'), now, holds(head.term) and get('term') or 0, get('snapshot')}\n"
	"end\n"

	/*
	 * The previous server may have granted or renewed the lock in writes that were lost, so a whole term must pass.
	 * If the clock was set back, the lock still ends one term from now, because no holder relies on it for longer.
	 */
	/* Safe to delete: a new term fences the previous holder, so nobody can finish its upload. */
	"function op.acquire(holder, ttl)\n"
	"  begin_small_write()\n"
	"  ttl = ttl * 1000\n"
	"  if get('expires') > now + get('ttl') then set{expires = now + get('ttl')} end\n"
	"  if now < get('expires') and head.holder ~= holder then return {'held'} end\n"
	"  if get('changed') > now then set{changed = now} end\n"
	"  if get('changed') > 0 and now < get('changed') + max(ttl, get('ttl')) then return {'held'} end\n"
	"  set{term = max(now, get('term') + 1), holder = holder, ttl = ttl, expires = now + ttl, changed = 0}\n"
	"  call('UNLINK', UPLOAD)\n"
	"  return {'ok', get('term'), get('timeline')}\n"
	"end\n"

	"function op.renew(term)\n"
	"  begin_small_write()\n"
	"  if not holds(term) then return {'fenced'} end\n"
	"  set{expires = now + get('ttl')}\n"
	"  return {'ok'}\n"
	"end\n"

	"function op.release(term)\n"
	"  begin_small_write()\n"
	"  if not holds(term) then return {'fenced'} end\n"
	"  set{holder = '', expires = 0}\n"
	"  return {'ok'}\n"
	"end\n"

	/* Returns -1 if the user may not ask. */
	"local function count_listeners(channel)\n"
	"  local direct, patterns = redis.pcall('PUBSUB', 'NUMSUB', channel), redis.pcall('PUBSUB', 'NUMPAT')\n"
	"  return type(direct[2]) == 'number' and type(patterns) == 'number' and direct[2] + patterns or -1\n"
	"end\n"

	/*
	 * mode is "publish", "count" to return the number of listeners as well, or "omit" if the events were left out. If
	 * somebody listens then, nothing is stored. A failure to publish must not turn a stored entry into an error.
	 */
	"function op.append(term, serial, data, channel, events, mode)\n"
	"  local last = {string.match(head.receipt or '', '(%d+) (%d+) (%d+) (%d+) (%d+)')}\n"
	"  if last[1] == term and last[2] == serial then return {'ok', last[3] + 0, last[4] + 0, last[5] + 0, 1} end\n"
	"  if term == '0' or serial == '1' then begin_small_write() end\n"
	"  if term ~= '0' and not (holds(term) and serial + 0 == (last[1] == term and last[2] + 1 or 1)) then\n"
	"    return {'fenced'}\n"
	"  end\n"
	"  local listeners = mode == 'publish' and 1 or count_listeners(channel)\n"
	"  if mode == 'omit' and listeners ~= 0 then return {'ok', 0, 0, 0, listeners} end\n"
	"  local index, previous = get('index') + 1, get('stamp')\n"
	"  local stamp = max(now, previous + 1)\n"
	"  local receipt = table.concat({term, serial, text(index), text(stamp), text(previous)}, ' ')\n"
	"  call('XADD', LOG, text(index) .. '-0', 'stamp', text(stamp), 'previous', text(previous), 'data', data)\n"
	"  set{index = index, stamp = stamp, receipt = term ~= '0' and receipt or nil}\n"
	"  local from = 1\n"
	"  while from < #events do\n"
	"    local to = string.find(events, '\\n', from, true)\n"
	"    redis.pcall('PUBLISH', channel, string.sub(events, from, to - 1))\n"
	"    from = to + 1\n"
	"  end\n"
	"  return {'ok', index, stamp, previous, listeners}\n"
	"end\n"

	/* XRANGE has no limit in bytes, so entries are fetched one by one. */
	"function op.read(after, count, bytes)\n"
	"  after, bytes = after + 0, bytes + 0\n"
	"  if after < get('trimmed') then return {'compacted'} end\n"
	"  local entries = {}\n"
	"  for index = after + 1, math.min(get('index'), after + count) do\n"
	"    local entry = call('XRANGE', LOG, text(index), text(index))[1]\n"
	"    if not entry or not entry[2][6] then return {'damaged', LOG} end\n"
	"    entries[#entries + 1] = entry\n"
	"    bytes = bytes - #entry[2][6]\n"
	"    if bytes <= 0 then break end\n"
	"  end\n"
	"  return {'ok', entries}\n"
	"end\n"

	/* The token keeps a delayed chunk of an abandoned upload out of the next one. */
	"local function uploads(term, token) return holds(term) and call('HMGET', UPLOAD, 'token')[1] == token end\n"

	/* Safe to delete: UPLOAD is only the lock holder's unfinished snapshot, here and in the operations below. */
	"function op.begin_upload(term, token, size)\n"
	"  if not holds(term) then return {'fenced'} end\n"
	"  call('UNLINK', UPLOAD)\n"
	"  call('HSET', UPLOAD, 'token', token, 'size', size)\n"
	"  return {'ok'}\n"
	"end\n"

	/* Safe to delete: every caller passes an index that the stored snapshot covers. */
	"local function trim(index)\n"
	"  set{trimmed = max(get('trimmed'), index)}\n"
	"  call('XTRIM', LOG, 'MINID', text(get('trimmed') + 1))\n"
	"end\n"

	"function op.make_room(term)\n"
	"  if not holds(term) then return {'fenced'} end\n"
	"  call('UNLINK', UPLOAD)\n"
	"  trim(get('snapshot'))\n"
	"  return {'ok'}\n"
	"end\n"

	"function op.put_chunk(term, token, number, data, may_exceed)\n"
	"  if not uploads(term, token) then return {'fenced'} end\n"
	"  if may_exceed == '1' then begin_small_write() end\n"
	"  local result = redis.pcall('HSET', UPLOAD, number, data)\n"
	"  if type(result) ~= 'table' then return {'ok'} end\n"
	"  call('UNLINK', UPLOAD)\n"
	"  return result\n"
	"end\n"

	"function op.end_upload(term, token, chunks, index, trim_index)\n"
	"  if not uploads(term, token) then return {'fenced'} end\n"
	"  if call('HLEN', UPLOAD) ~= chunks + 2 then return {'damaged', UPLOAD} end\n"
	"  if index + 0 > get('index') or index + 0 < get('trimmed') then\n"
	"    call('UNLINK', UPLOAD)\n"
	"    return {'fenced'}\n"
	"  end\n"
	/* Safe to overwrite: the upload is complete, and the log still has every entry after it. */
	"  call('UNLINK', SNAPSHOT)\n"
	"  call('RENAME', UPLOAD, SNAPSHOT)\n"
	"  set{snapshot = index}\n"
	"  trim(math.min(trim_index + 0, index + 0))\n"
	"  return {'ok'}\n"
	"end\n"

	"function op.get_chunk(token, number)\n"
	"  if get('snapshot') == 0 then return {'ok', '', 0, ''} end\n"
	"  local found = call('HMGET', SNAPSHOT, 'token', 'size', number)\n"
	"  if found[1] and token ~= '' and token ~= found[1] then return {'replaced'} end\n"
	"  if not (found[1] and found[2] and found[3]) then return {'damaged', SNAPSHOT} end\n"
	"  return {'ok', found[1], found[2] + 0, found[3]}\n"
	"end\n"

	"local fields = call('HGETALL', HEAD)\n"
	"for i = 1, #fields, 2 do head[fields[i]] = fields[i + 1] end\n"
	"if #fields == 0 then\n"
	"  if call('EXISTS', LOG, SNAPSHOT, UPLOAD) > 0 then return {'damaged', HEAD} end\n"
	"  if operation ~= 'create' or expected_id ~= '' then return {'missing'} end\n"
	"  set{format = FORMAT, id = ARGV[4], server = server, timeline = now}\n"
	"end\n"
	"if not (head.format and head.id and head.server) then return {'foreign'} end\n"
	"if head.format ~= FORMAT then return {'newer', head.format} end\n"
	"if expected_id ~= '' and expected_id ~= head.id then return {'recreated'} end\n"
	"if call('XLEN', LOG) ~= get('index') - get('trimmed') then return {'damaged', LOG} end\n"
	"if get('snapshot') > 0 and call('EXISTS', SNAPSHOT) == 0 then return {'damaged', SNAPSHOT} end\n"
	"return op[operation](unpack(ARGV, 4))\n";
/* clang-format on */
