// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"
)

// The messages are those of lib/tls/cause.c.
const (
	unknownCA    = "the server's certificate is signed by an unknown CA; specify the right CA file, for example in DTSS_CA"
	wrongName    = "the server's certificate is not valid for this host name; connect with a name that it lists"
	expired      = "the server's certificate has expired or is not valid yet; renew it, or check this machine's clock"
	wrongUse     = "the server's certificate is not a server certificate; issue one for server authentication"
	noTLS        = "this port does not use TLS; use http:// or dtss://, or start dtssd with --tls-cert"
	oldTLS       = "the server does not support TLS 1.2 or later"
	certRejected = "the server rejected the client certificate; check its CA and its expiry"
	badCA        = "the CA file contains no certificate; expected PEM format"
	badCert      = "cannot load the client certificate; expected PEM format and a matching key without a password"
)

// closeWait limits the wait for a frozen peer to accept the TLS alert that closes a connection.
const closeWait = 100 * time.Millisecond

// tlsFiles holds the absolute paths of PEM files. They are read for each connection, so that they can be replaced.
type tlsFiles struct{ ca, cert, key string }

// A fileError is a problem with one of those files.
type fileError string

func (e fileError) Error() string { return string(e) }

// resolveTLS applies the environment's defaults to the TLS options.
func (o *Options) resolveTLS(path string) error {
	if !usesTLS(path) {
		if o.CA != "" || o.ClientCert != "" || o.ClientKey != "" {
			return fail(ErrInvalid.Code, "%s: CA, ClientCert and ClientKey need a dtsss:// or https:// address", path)
		}
		return nil
	}
	for name, file := range map[string]*string{"DTSS_CA": &o.CA, "DTSS_CLIENT_CERT": &o.ClientCert, "DTSS_CLIENT_KEY": &o.ClientKey} {
		if *file == "" {
			*file = os.Getenv(name)
		}
		*file = anchored(*file)
	}
	return nil
}

func readPEM(what, path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err == nil && !info.Mode().IsRegular() {
		return nil, fileError(fmt.Sprintf("cannot read the %s file %s: it is not a regular file", what, path))
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fileError(fmt.Sprintf("cannot read the %s file %s: %v", what, path, errors.Unwrap(err)))
	}
	return bytes.TrimPrefix(text, []byte("\xef\xbb\xbf")), nil
}

func (f *tlsFiles) certificate() (*tls.Certificate, error) {
	if f.cert == "" && f.key != "" {
		return nil, fileError("the client key " + f.key + " needs a client certificate; specify both")
	}
	if f.cert == "" {
		return &tls.Certificate{}, nil
	}
	cert, err := readPEM("client certificate", f.cert)
	key := cert
	if err == nil && f.key != "" {
		key, err = readPEM("client key", f.key)
	}
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, fileError(badCert)
	}
	return &pair, nil
}

func (f *tlsFiles) config(host string) (*tls.Config, error) {
	config := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
	if f.ca != "" {
		text, err := readPEM("CA", f.ca)
		if err != nil {
			return nil, err
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fileError(f.ca + ": " + badCA)
		}
	}
	cert, err := f.certificate()
	// By default, crypto/tls would silently leave out a certificate from a CA that the server has not named.
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return cert, nil }
	return config, err
}

// secure runs the handshake with the host of address. A nil f stands for a plain connection.
func (f *tlsFiles) secure(ctx context.Context, conn net.Conn, address string, limit time.Duration) (net.Conn, error) {
	if f == nil {
		return conn, nil
	}
	host, _, _ := net.SplitHostPort(address)
	config, err := f.config(host)
	if err != nil {
		return conn, err
	}
	client := tls.Client(conn, config)
	conn.SetDeadline(time.Now().Add(limit))
	if err := client.HandshakeContext(ctx); err != nil {
		return conn, err
	}
	return tlsConn{client}, nil
}

// A tlsConn does not block for long when it is closed.
type tlsConn struct{ *tls.Conn }

func (c tlsConn) Close() error {
	defer time.AfterFunc(closeWait, func() { c.NetConn().Close() }).Stop()
	return c.Conn.Close()
}

// tlsCause explains a TLS failure that repeating cannot fix. It returns "" for any other error.
func tlsCause(err error) string {
	var file fileError
	var invalid x509.CertificateInvalidError
	var remote *net.OpError
	isInvalid, text := errors.As(err, &invalid), err.Error()
	switch {
	case errors.As(err, &file):
		return string(file)
	case errors.As(err, &x509.HostnameError{}):
		return wrongName
	case isInvalid && invalid.Reason == x509.Expired:
		return expired
	case isInvalid && invalid.Reason == x509.IncompatibleUsage:
		return wrongUse
	case strings.Contains(text, "x509: "):
		return unknownCA
	case errors.As(err, &tls.RecordHeaderError{}):
		return noTLS
	case strings.Contains(text, "tls: ") && strings.Contains(text, "protocol version"): // text-match: crypto/tls
		return oldTLS
	case errors.As(err, &remote) && remote.Op == "remote error" &&
		(strings.Contains(text, "certificate") || strings.Contains(text, "access denied")): // text-match: crypto/tls
		return certRejected
	}
	return ""
}
