// SPDX-License-Identifier: MIT

package dtss

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	membersMax   = 32
	listBytesMax = 1 << 16         // the most bytes of a member list that are read
	probeAfter   = time.Second     // A link that is silent for this long gets a probe.
	memberWait   = 3 * time.Second // Then the next address is tried.
	doublingsMax = 4
	joinsMax     = 6 // refusals by cells that already have workers

	upgradeRequest = "GET /api/v2/link HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: dtss"
)

// A cluster holds the addresses that may receive the token: those of a dtss:// path, and the members that one of those has
// named. Only the goroutine that connects uses it.
type cluster struct {
	token     string
	scheme    string    // dtss:// or dtsss://
	tls       *tlsFiles // nil: no address uses TLS; otherwise all do
	addresses []string  // The listed ones come first.
	listed    int
	denied    map[string]time.Time // by address: the start of the last attempt that proved it was not the leader
	responded map[string]time.Time // by address: the start of the last attempt to which it responded as a standby
	direct    map[string]bool      // by address: its last response came from a scheduler at this very address
	first     int                  // where the next round starts
	shared    bool                 // a response has come from a scheduler with a shared store
	rejected  bool                 // a scheduler has rejected the token in this round
	silences  int                  // connections without a response since the last link
	joins     int                  // requests for the first link that a cell with workers was allowed to refuse

	misconfigured bool // TLS has failed, or a server that is not dtssd has responded.

	// Any goroutine may use these, and token and tls.
	linked atomic.Value // the route of the last link
	caller atomic.Value // the name of the token, once SendTx has needed it
}

func validAddress(address string) bool {
	host, port, err := net.SplitHostPort(address)
	number, _ := strconv.ParseUint(port, 10, 32)
	return err == nil && host != "" && number > 0 && number <= 65535 && !strings.ContainsAny(address, "/@?#, \t\r\n")
}

func newCluster(path, token string) (*cluster, error) {
	c := &cluster{token: token, scheme: "dtss://", direct: map[string]bool{}}
	c.denied, c.responded = map[string]time.Time{}, map[string]time.Time{}
	if usesTLS(path) {
		c.scheme, c.tls = "dtsss://", &tlsFiles{}
	}
	for _, entry := range strings.Split(path, ",") {
		address := strings.TrimPrefix(entry, schemeOf(path))
		if member := c.addressOf(entry); member != "" && schemeOf(entry) == schemeOf(path) {
			address = member
		}
		problem := ""
		switch {
		case len(c.addresses) == membersMax:
			problem = "a list can have at most 32 addresses"
		case schemeOf(entry) != "" && usesTLS(entry) != usesTLS(path):
			problem = "a list cannot mix addresses with and without TLS"
		case !validAddress(address):
			problem = "expected " + c.scheme + "HOST:PORT, or a list such as " + c.scheme + "a:8080,b:8080"
		case c.find(address) >= 0:
			problem = "it is listed twice"
		}
		if problem != "" {
			return nil, fail(-2, "%s: invalid address %q: %s", path, address, problem)
		}
		c.addresses = append(c.addresses, address)
	}
	c.listed = len(c.addresses)
	return c, nil
}

func (c *cluster) find(address string) int {
	for i, known := range c.addresses {
		if strings.EqualFold(known, address) {
			return i
		}
	}
	return -1
}

// addressOf returns HOST:PORT of a member's URL, or "" if no link can reach it. A secure list never gains a plain member.
func (c *cluster) addressOf(url string) string {
	prefix, port := "http://", ":80"
	if c.tls != nil {
		prefix, port = "https://", ":443"
	}
	address := strings.TrimSuffix(strings.TrimPrefix(url, prefix), "/")
	for _, candidate := range []string{address, address + port} {
		if strings.HasPrefix(url, prefix) && validAddress(candidate) {
			return candidate
		}
	}
	return ""
}

func (c *cluster) canFailOver() bool {
	return c != nil && (len(c.addresses) > 1 || c.shared)
}

// dial is one round: it tries each address once, until a leader grants the link. The leader that a standby names comes next.
func (c *cluster) dial(ctx context.Context) (*wire, error) {
	tried := map[string]bool{}
	var failures []*Error
	c.rejected = false
	for at := c.first % len(c.addresses); at >= 0 && ctx.Err() == nil; {
		address := c.addresses[at]
		tried[address] = true
		begun := time.Now()
		w, leader, err := c.dialHost(ctx, address)
		if err == nil {
			w.index, c.first, c.silences, c.joins = at, at+1, 0, joinsMax
			return w, nil
		}
		failures = append(failures, err)
		// A single address is dialled by name, and that error covers only the first of the host's IP addresses.
		if leader != "" {
			c.deny(address, leader, begun)
		} else if err.Code == ErrNotFound.Code && c.direct[address] && c.canFailOver() {
			c.denied[address] = begun
		}
		leader = c.addressOf(leader)
		if leader != "" && at < c.listed && c.find(leader) < 0 {
			c.learn(ctx, address)
		}
		at = c.next(at, c.find(leader), tried)
	}
	return nil, c.verdict(failures)
}

// deny records the response of a standby. A firewall can refuse connections in the name of the leader that the standby names,
// so the denial counts only up to that leader's own last response as a standby; see dtss_agent_standby(3).
func (c *cluster) deny(address, leader string, begun time.Time) {
	c.responded[address] = begun
	if leader != "none" {
		begun = c.responded[c.addressOf(leader)]
	}
	if begun.After(c.denied[address]) {
		c.denied[address] = begun
	}
}

// next returns -1 if every address has been tried.
func (c *cluster) next(at, leader int, tried map[string]bool) int {
	if leader >= 0 && !tried[c.addresses[leader]] {
		return leader
	}
	for i := range c.addresses {
		if next := (at + i) % len(c.addresses); !tried[c.addresses[next]] {
			return next
		}
	}
	return -1
}

// verdict sums up a round. Open retries after ErrNotLeader and ErrClosed. Only a wrong token outweighs them.
func (c *cluster) verdict(failures []*Error) error {
	var reasons []string
	seen := map[int]bool{}
	for _, err := range failures {
		reasons = append(reasons, err.About)
		seen[err.Code] = true
	}
	code := ErrIO.Code
	switch {
	case c.rejected && !seen[ErrNotLeader.Code] && !seen[ErrClosed.Code]: // A member that accepts the token may yet lead.
		code = ErrDenied.Code
	case c.rejected:
	case seen[ErrNotLeader.Code]:
		code = ErrNotLeader.Code
	case seen[ErrClosed.Code]:
		code = ErrClosed.Code
	case seen[ErrNotFound.Code] && !seen[ErrIO.Code]:
		code = ErrNotFound.Code
	}
	err := fail(code, "%s", strings.Join(reasons, "; "))
	for _, failure := range failures {
		if failure.Code == code {
			err.because(failure.Reason)
		}
	}
	return err
}

// dialHost tries the IP addresses of a member one by one, so that the time limit does not include the lookup.
func (c *cluster) dialHost(ctx context.Context, address string) (w *wire, leader string, failure *Error) {
	if !c.canFailOver() {
		// The address may be a load balancer in front of a frozen leader, or a slow scheduler that needs more time.
		return c.upgrade(ctx, tcp, address, address, silence<<c.silences)
	}
	host, port, _ := net.SplitHostPort(address)
	ips, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil {
		return nil, "", fail(-15, "%s%s: %v", c.scheme, address, err)
	}
	dialer := tcp
	dialer.Timeout = memberWait
	for _, ip := range ips {
		w, leader, err := c.upgrade(ctx, dialer, address, net.JoinHostPort(ip, port), memberWait)
		if err == nil || err.Code == ErrNotLeader.Code || c.rejected {
			return w, leader, err
		}
		if failure == nil || failure.Code == ErrNotFound.Code {
			failure = err
		}
	}
	return nil, "", failure
}

// get sends a request and reads the head of its response. The caller closes the connection.
func get(ctx context.Context, w *wire, address, token, lines string, limit time.Duration) (*http.Response, error) {
	lines += "\r\nHost: " + address + "\r\n"
	if token != "" {
		lines += "Authorization: Bearer " + token + "\r\n"
	}
	w.SetDeadline(time.Now().Add(limit))
	defer interrupt(ctx, w)()
	w.Write([]byte(lines + "\r\n")) // If this fails, the read does too, and it finds the TLS alert that explains why.
	if _, err := w.in.Peek(1); err != nil {
		return nil, err
	}
	return http.ReadResponse(w.in, nil)
}

// joining returns the header of a first link. Behind a load balancer, the next connection of a new worker may reach a cell
// that has no workers.
func (c *cluster) joining(address string) string {
	if c.joins == joinsMax || c.direct[address] {
		return ""
	}
	c.joins++
	return "\r\nDtss-Joining: 1"
}

// upgrade asks a dtssd over HTTP to change the protocol. If a standby responds, it returns the header Dtss-Leader.
func (c *cluster) upgrade(ctx context.Context, dialer net.Dialer, address, to string, limit time.Duration) (*wire, string, *Error) {
	conn, err := dialer.DialContext(ctx, "tcp", to)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return nil, "", fail(-5, "%s%s: the connection was refused", c.scheme, address)
	}
	if err != nil {
		return nil, "", fail(-15, "%s%s: %v", c.scheme, address, err)
	}
	socket, _ := conn.(syscall.Conn)
	conn, err = c.tls.secure(ctx, conn, address, limit)
	w := &wire{Conn: conn, socket: socket}
	w.in = bufio.NewReaderSize(w, readSize)
	var response *http.Response
	if err == nil {
		response, err = get(ctx, w, address, c.token, upgradeRequest+c.joining(address), limit)
	}
	if err == nil {
		host, port, _ := strings.Cut(response.Header.Get("Dtss-Address"), " ")
		if own := net.JoinHostPort(host, port); own == conn.RemoteAddr().String() {
			w.direct = own
		}
		c.direct[address] = w.direct != ""
	}
	if err == nil && response.StatusCode == http.StatusSwitchingProtocols {
		c.shared = response.Header.Get("Dtss-Epoch") != ""
		c.linked.Store(route{address, to})
		conn.SetDeadline(time.Time{})
		return w, "", nil
	}
	defer conn.Close()
	if err != nil && tlsCause(err) != "" {
		c.misconfigured = true
		return nil, "", fail(-15, "%s%s: %s", c.scheme, address, tlsCause(err))
	}
	if errors.Is(err, os.ErrDeadlineExceeded) && c.silences < doublingsMax {
		c.silences++
	}
	var network net.Error
	if errors.As(err, &network) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
		return nil, "", fail(-21, "%s%s: %v", c.scheme, address, err)
	}
	if err != nil {
		c.misconfigured = true
		return nil, "", fail(-15, "%s%s: the server is not dtssd", c.scheme, address)
	}
	leader, failure := c.refusal(address, response)
	return nil, leader, failure
}

func (c *cluster) refusal(address string, response *http.Response) (string, *Error) {
	leader, status := response.Header.Get("Dtss-Leader"), response.StatusCode
	if leader != "" && (status == 307 || status == 503) {
		c.shared = true
		return leader, fail(-12, "%s%s: not the leader (leader: %s)", c.scheme, address, leader)
	}
	failure := refused(c.scheme+address, c.token, response)
	c.rejected = c.rejected || failure.Code == ErrDenied.Code
	c.misconfigured = c.misconfigured || status < 500 && failure.Code == ErrIO.Code
	return "", failure
}

// learn replaces the learned members with those that a listed address names. A failure leaves the list as it is.
func (c *cluster) learn(ctx context.Context, address string) {
	conn, err := tcp.DialContext(ctx, "tcp", address)
	if err != nil {
		return
	}
	conn, err = c.tls.secure(ctx, conn, address, memberWait)
	defer conn.Close()
	if err != nil {
		return
	}
	var list struct{ Members []struct{ URL, State string } }
	w := &wire{Conn: conn, in: bufio.NewReader(io.LimitReader(conn, listBytesMax))}
	response, err := get(ctx, w, address, c.token, "GET /api/v2/cluster HTTP/1.1", memberWait)
	if err != nil || response.StatusCode != http.StatusOK || json.NewDecoder(response.Body).Decode(&list) != nil {
		return
	}
	var urls []string
	for _, member := range list.Members {
		if member.State != "silent" { // In a copy of a store, those are the members of the original.
			urls = append(urls, member.URL)
		}
	}
	c.setMembers(urls)
}

// setMembers replaces the learned members.
func (c *cluster) setMembers(urls []string) {
	c.addresses = c.addresses[:c.listed]
	for i, url := range urls {
		if address := c.addressOf(url); i < membersMax && address != "" && c.find(address) < 0 {
			c.addresses = append(c.addresses, address)
		}
	}
	for address := range c.direct { // It has every address that has ever denied.
		if c.find(address) < 0 {
			delete(c.direct, address)
			delete(c.denied, address)
			delete(c.responded, address)
		}
	}
}

// leaderless returns the oldest of the members' latest denials. It is the zero time if one of them has not denied.
func (c *cluster) leaderless(urls []string) time.Time {
	var oldest time.Time
	for i, url := range urls {
		if denied := c.denied[c.addressOf(url)]; i == 0 || denied.Before(oldest) {
			oldest = denied
		}
	}
	return oldest
}
