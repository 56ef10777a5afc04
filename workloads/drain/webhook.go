package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// webhookResponseLimit keeps the status line within the 2,048 bytes of the log that the kubelet reports.
const webhookResponseLimit = 1500

// runWebhook implements `drain webhook`, the command of a webhook gate's pod. It fails unless the response has a 2xx
// status. It sets no timeout, because the kubelet stops the pod when the gate's timeout expires.
func runWebhook(arguments []string, out io.Writer) error {
	header := http.Header{"Content-Type": {"application/json"}}
	flags := newFlags("webhook")
	body := flags.String("body", "{}", "`JSON` body of the request")
	flags.Func("header", "request header as `NAME: VALUE`; can be repeated", func(text string) error {
		name, value, _ := strings.Cut(text, ":")
		// A value from a Secret often ends with a line feed.
		header.Set(name, strings.TrimSpace(value))
		return nil
	})
	if err := flags.Parse(arguments); err != nil || flags.NArg() != 1 {
		return usageError{errors.Join(errors.New("webhook requires exactly one argument: the URL"), err)}
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	system, _ := x509.SystemCertPool()
	transport.TLSClientConfig = &tls.Config{RootCAs: trustedRoots(system)}
	client := http.Client{Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	for {
		request, err := http.NewRequest(http.MethodPost, flags.Arg(0), strings.NewReader(*body))
		if err != nil {
			return fmt.Errorf("invalid webhook URL: %w", errors.Unwrap(err))
		}
		request.Header, request.Host = header, header.Get("Host")
		response, err := client.Do(request)
		if err == nil {
			return checkResponse(response, out)
		}
		// The outer error quotes the URL, which may contain a token, and the log is shown in the status.
		err = errors.Unwrap(err)
		// Retry only if the webhook cannot have received the request.
		if cause := (*net.OpError)(nil); !errors.As(err, &cause) || cause.Op != "dial" {
			return fmt.Errorf("the webhook request failed: %w", err)
		}
		fmt.Fprintln(out, "cannot connect to the webhook, retrying:", err)
		time.Sleep(hookPause)
	}
}

// trustedRoots returns the image's CA certificates, or Mozilla's if it has none, as an image built from scratch does.
// Importing the fallback package instead would load them in every drain, within the app's memory limit.
func trustedRoots(system *x509.CertPool) *x509.CertPool {
	roots := x509.NewCertPool()
	if system != nil && !system.Equal(roots) {
		return system
	}
	for root := range bundle.Roots() {
		if certificate, err := x509.ParseCertificate(root.Certificate); err == nil {
			roots.AddCertWithConstraint(certificate, root.Constraint)
		}
	}
	return roots
}

func checkResponse(response *http.Response, out io.Writer) error {
	defer response.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(response.Body, webhookResponseLimit))
	result := strings.TrimSuffix(fmt.Sprintf("the webhook responded with status %d: %s", response.StatusCode, strings.TrimSpace(string(text))), ": ")
	if response.StatusCode/100 != 2 {
		return errors.New(result)
	}
	_, err := fmt.Fprintln(out, result)
	return err
}
