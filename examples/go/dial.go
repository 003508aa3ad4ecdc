// SPDX-License-Identifier: MIT

package dtss

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"
)

const (
	startStatus = 64                                      // of a dtssd that could not serve the file: this, and the number of the error
	socketPath  = len(syscall.RawSockaddrUnix{}.Path) - 1 // the longest path that fits into a socket address

	readSize = 64 << 10         // A batch of assignments takes one read.
	silence  = 15 * time.Second // A machine that is silent for so long is given up, with half a default lease left.
)

var tcp = net.Dialer{Timeout: silence, KeepAlive: silence / 3}

// A connection to who leads, and what has come over it already.
type wire struct {
	net.Conn
	in     *bufio.Reader
	direct string // the scheduler's own IP:PORT; "": it is a file's, or behind a proxy
	index  int    // of its address in the cluster
	wrote  int32  // 1 if a long write has made progress

	socket      syscall.Conn // the TCP connection below TLS; nil for a file's scheduler
	jobs        *Jobs        // sends the probes; nil without TCP, and until the welcome has arrived
	canFailOver bool         // Another scheduler can take over.
}

// schemeOf returns the scheme that a path starts with, or "". The HTTP ones are accepted so that DTSS_URL can be opened.
func schemeOf(path string) string {
	for _, scheme := range []string{"dtss://", "dtsss://", "http://", "https://"} {
		if strings.HasPrefix(path, scheme) {
			return scheme
		}
	}
	return ""
}

func usesTLS(path string) bool {
	return schemeOf(path) == "dtsss://" || schemeOf(path) == "https://"
}

// embed begins a scheduler in this process; nil: it was built without one.
var embed func() (net.Conn, error)

// memory is the path of an in-memory scheduler.
const memory = ":memory:"

var hostAndPort = regexp.MustCompile(`^[^/]*:[0-9]+/?$`)

// storeOf checks the path that was passed to Open. It returns "" for an in-memory scheduler, and any other path unchanged.
func storeOf(path string) (string, error) {
	switch {
	case path == "":
		return "", fail(ErrInvalid.Code, "path is empty; expected a file, dtss://HOST:PORT, or %q for a scheduler that loses "+
			"its tasks when the process exits", memory)
	case path == memory && embed == nil:
		return "", fail(ErrInvalid.Code, "the path %q requires the build tag dtss_embed", memory)
	case path == memory:
		return "", nil
	case hostAndPort.MatchString(path):
		return "", fail(ErrInvalid.Code, "path %q has no scheme; write dtss://%s, or ./%s for a file", path, path, path)
	}
	return path, nil
}

// dialWithToken is dial for a store that may have tokens. Only HTTP can carry one.
func dialWithToken(ctx context.Context, path, token string) (*wire, error) {
	w, err := dial(ctx, path)
	if err != nil || token == "" || path == "" {
		return w, err
	}
	response, err := get(ctx, w, "localhost", token, upgradeRequest, patience)
	if err == nil && response.StatusCode == http.StatusSwitchingProtocols {
		w.SetDeadline(time.Time{})
		return w, nil
	}
	defer w.Close()
	if err != nil {
		return nil, fail(ErrClosed.Code, "%s: %v", path, err)
	}
	return nil, refused(path, token, response)
}

// dial goes to the socket beside a file, and starts who serves it when nobody does.
func dial(ctx context.Context, path string) (*wire, error) {
	if path == "" {
		conn, err := embed()
		if err != nil {
			return nil, err
		}
		return &wire{Conn: conn, in: bufio.NewReaderSize(conn, readSize)}, nil
	}
	w, err := dialFile(ctx, path)
	for starts := 0; errors.Is(err, ErrNotFound) && starts < startsMax; starts++ {
		if err := serve(ctx, path); err != nil {
			return nil, err
		}
		w, err = dialFile(ctx, path)
	}
	if errors.Is(err, ErrNotFound) {
		return nil, fail(-21, "%s: dtssd was started, but is no longer serving this file", path)
	}
	return w, err
}

// anchored names the same store after the program has changed its directory. Unlike filepath.Abs it leaves ".." alone, which
// may follow a symbolic link.
func anchored(path string) string {
	dir, err := os.Getwd()
	if err != nil || path == "" || schemeOf(path) != "" || filepath.IsAbs(path) {
		return path
	}
	return dir + string(filepath.Separator) + path
}

// The file may not be there yet: then its directory is.
func socketOf(path string) (string, error) {
	real, err := filepath.EvalSymlinks(path)
	if errors.Is(err, os.ErrNotExist) {
		if real, err = filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
			real = filepath.Join(real, filepath.Base(path))
		}
	}
	if err == nil {
		real, err = filepath.Abs(real)
	}
	return real + ".sock", err
}

// Linux replaces these two.
var (
	shorten = shortenByLink
	// On macOS, a full backlog also refuses a connection. dtssd --for then waits until the backlog has room.
	startsMax = 5
)

// shortenByLink gives a socket a short path, which is valid until release is called. The link is in a private directory, so no
// other user can replace it, and the kernel checks the permissions along its target. TMPDIR may be too long for this purpose.
func shortenByLink(socket string) (short string, release func(), err error) {
	dir, err := os.MkdirTemp("/tmp", "dtss-")
	if err != nil {
		return "", nil, err
	}
	short = filepath.Join(dir, "s")
	release = func() { os.RemoveAll(dir) } // Safe to delete: this call has created it, and RemoveAll follows no link.
	if err := os.Symlink(socket, short); err != nil {
		release()
		return "", nil, err
	}
	return short, release, nil
}

// dialSocket connects to a Unix socket, whose absolute path may be longer than an address can hold.
func dialSocket(ctx context.Context, socket string) (net.Conn, error) {
	if len(socket) > socketPath {
		short, release, err := shorten(socket)
		if err != nil {
			return nil, err
		}
		defer release()
		socket = short
	}
	return (&net.Dialer{}).DialContext(ctx, "unix", socket)
}

func dialFile(ctx context.Context, path string) (*wire, error) {
	socket, err := socketOf(path)
	if err != nil {
		return nil, fail(-15, "%s: %v", path, err)
	}
	conn, err := dialSocket(ctx, socket)
	if errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.ECONNREFUSED) {
		return nil, fail(-5, "%s: no scheduler is serving this file", path)
	}
	if err != nil {
		return nil, fail(-15, "%s: %v", path, err)
	}
	return &wire{Conn: conn, in: bufio.NewReaderSize(conn, readSize)}, nil
}

// dtssdProgram returns the path of dtssd, or its name in PATH.
func dtssdProgram() string {
	if program := os.Getenv("DTSSD"); program != "" {
		return program
	}
	return "dtssd"
}

// serve returns when somebody serves the file, or says why it cannot be.
func serve(ctx context.Context, path string) error {
	said, err := exec.CommandContext(ctx, dtssdProgram(), "--for", path).CombinedOutput()
	var status *exec.ExitError
	if errors.As(err, &status) {
		line := string(bytes.SplitN(said, []byte("\n"), 2)[0])
		if i := strings.Index(line, "error: "); i >= 0 {
			line = line[i+len("error: "):]
		}
		code := startStatus - status.ExitCode()
		if all[code] == nil {
			code = -15
		}
		return fail(code, "%s", line)
	}
	if err != nil {
		return fail(-23, "%s: no scheduler is serving this file, and dtssd cannot be started: %v", path, err)
	}
	return nil
}

// refuses says whether nobody listens at a scheduler's own address. The error of a dial by name does not prove that: it is
// only that of the first of the name's addresses.
func refuses(ctx context.Context, direct string) bool {
	conn, err := tcp.DialContext(ctx, "tcp", direct)
	if err == nil {
		conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}
