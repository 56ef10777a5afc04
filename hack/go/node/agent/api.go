package main

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

const (
	serviceAccount = "/var/run/secrets/kubernetes.io/serviceaccount/"
	// Each watch ends after this time. The next one delivers all objects again, which retries a failed reconcile.
	resyncSeconds = 30
)

type metadata struct {
	Name        string
	Namespace   string
	UID         string
	Annotations map[string]string
}

// apiServer sends requests with the credentials of the pod's ServiceAccount.
type apiServer struct {
	host   string
	client *http.Client
}

func inCluster() (*apiServer, error) {
	authority, err := os.ReadFile(serviceAccount + "ca.crt")
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	service := net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT"))
	return &apiServer{
		// kind gives the network daemon the control plane's own address, so that it does not wait for kube-proxy.
		host: cmp.Or(os.Getenv("CONTROL_PLANE_ENDPOINT"), service),
		client: &http.Client{
			Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}},
			Timeout:   2 * resyncSeconds * time.Second,
		},
	}, nil
}

// open returns the body of a successful response.
func (a *apiServer) open(method, path string, body []byte) (io.ReadCloser, error) {
	token, err := os.ReadFile(serviceAccount + "token")
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequest(method, "https://"+a.host+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+string(token))
	request.Header.Set("Content-Type", "application/json")
	response, err := a.client.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		defer response.Body.Close()
		message, _ := io.ReadAll(response.Body)
		return nil, fmt.Errorf("%s %s: %s", method, path, message)
	}
	return response.Body, nil
}

// call sends one request, and decodes the response into result.
func (a *apiServer) call(method, path string, body []byte, result any) error {
	response, err := a.open(method, path, body)
	if err != nil {
		return err
	}
	defer response.Close()
	return json.NewDecoder(response).Decode(result)
}

// watch calls reconcile for every object of a collection, and again whenever one changes. It never returns.
func watch[T any](api *apiServer, path string, reconcile func(object T) error) {
	for {
		if err := watchOnce(api, path, reconcile); !errors.Is(err, io.EOF) {
			log.Printf("watch %s: %v", path, err)
			time.Sleep(time.Second)
		}
	}
}

func watchOnce[T any](api *apiServer, path string, reconcile func(object T) error) error {
	events, err := api.open(http.MethodGet, fmt.Sprintf("%s?watch=true&timeoutSeconds=%d", path, resyncSeconds), nil)
	if err != nil {
		return err
	}
	defer events.Close()
	for decoder := json.NewDecoder(events); ; {
		var event struct {
			Type   string
			Object T
		}
		if err := decoder.Decode(&event); err != nil {
			return err
		}
		if event.Type != "ADDED" && event.Type != "MODIFIED" {
			continue
		}
		if err := reconcile(event.Object); err != nil {
			log.Print(err)
		}
	}
}
