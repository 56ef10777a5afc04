// Command drain keeps an app's container running while connections to it are open. It is the preStop hook of every
// AppDeployment pod. See docs/app-deployment/connection-draining.md for its rules and their rationale.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"
)

const usage = `usage:
  drain wait --port PORT [--port PORT] [--mode auto|connection|request|hook] [--quiet 3s] [--deadline 290s] [--pre-stop JSON]
  drain install DIRECTORY
  drain webhook [--header 'NAME: VALUE'] [--body JSON] URL
  drain version
`

// version is the version of the agent's behavior. The report format is versioned separately, by reportFormat.
const version = "1.1.0"

// exitUsage is the exit status for an invalid command line.
const exitUsage = 2

func main() {
	// The agent counts toward the app's memory limit. It produces little garbage, so trade CPU time for a small heap.
	debug.SetGCPercent(10)
	err := run(os.Args[1:], os.Stdout)
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "drain:", err)
	if _, isMisuse := errors.AsType[usageError](err); isMisuse {
		os.Exit(exitUsage)
	}
	os.Exit(1)
}

// usageError reports an invalid command line.
type usageError struct{ error }

func run(arguments []string, out io.Writer) error {
	if len(arguments) == 0 {
		return usageError{errors.New("missing command; try drain --help")}
	}
	command, rest := arguments[0], arguments[1:]
	switch command {
	case "wait":
		options, err := parseWait(rest)
		if err != nil {
			return err
		}
		return drain(options, out)
	case "observe":
		return runObserve(rest)
	case "webhook":
		return runWebhook(rest, out)
	case "install":
		if len(rest) != 1 {
			return usageError{errors.New("install requires exactly one argument: the target directory")}
		}
		return install(rest[0])
	case "version":
		_, err := fmt.Fprintln(out, version)
		return err
	case "help", "-h", "--help":
		_, err := io.WriteString(out, usage)
		return err
	}
	return usageError{fmt.Errorf("unknown command %q; try drain --help", command)}
}

func parseWait(arguments []string) (waitOptions, error) {
	var ports portList
	var message, live, modeText, hook string
	var limits rules
	var own preStop
	flags := newFlags("wait")
	flags.Var(&ports, "port", "app `port` whose connections are drained, 1 to 65535; can be repeated")
	flags.StringVar(&modeText, "mode", string(modeAuto), "drain mode: auto, connection, request or hook")
	flags.DurationVar(&limits.quiet, "quiet", 3*time.Second, "time without new connections after which traffic is assumed to have stopped")
	flags.DurationVar(&limits.settle, "settle", 5*time.Second, "minimum drain time, so that endpoint changes can propagate")
	flags.DurationVar(&limits.deadline, "deadline", 290*time.Second, "maximum drain time, even if connections are still open")
	flags.StringVar(&message, "message", "/dev/termination-log", "the container's termination message `file`")
	flags.StringVar(&hook, "hook", "", "`URL` that receives a POST request to notify the app of the drain")
	flags.StringVar(&live, "live", "", "`address` on which to serve the connection counts during the drain, such as :29090")
	flags.Var(&own, "pre-stop", "the container's own preStop hook as `JSON`, which runs after the drain")
	if err := parse(flags, arguments); err != nil {
		return waitOptions{}, err
	}
	if len(ports) == 0 {
		return waitOptions{}, usageError{errors.New("wait: at least one --port is required")}
	}
	if limits.quiet < 0 || limits.settle < 0 || limits.deadline <= 0 {
		return waitOptions{}, usageError{errors.New("wait: --deadline must be positive, and --quiet and --settle must not be negative")}
	}
	var err error
	if limits.mode, err = parseMode(modeText); err != nil {
		return waitOptions{}, usageError{err}
	}
	installed := readSettings(filepath.Dir(os.Args[0]))
	limits.portModes = installed.portModes()
	ports = slices.DeleteFunc(ports, func(port uint16) bool { return limits.modeOf(port) == portIgnore })
	observer := append(ports.arguments(), "--message", message, "--live", live, "--grace", installed.appGrace().String())
	return waitOptions{
		ports: ports, rules: limits, messagePath: message, liveAddress: live, hook: hook, preStop: own, log: os.Stdout,
		podUID: installed[podUIDVariable], preStopFirst: installed.runsPreStopFirst(),
		hookDelay: hookDelay(hook, installed.restartGrace(), mainProcess.root), probePeriods: installed.probePeriods(),
		observe: func() error { return startObserver(observer...) },
	}, nil
}

// runObserve implements `drain observe`, an internal command that only `drain wait` starts.
func runObserve(arguments []string) error {
	var ports portList
	o := observeOptions{app: mainProcess, ready: func() { os.Stdout.Close() }}
	flags := newFlags("observe")
	flags.Var(&ports, "port", "app port whose connections are observed")
	flags.StringVar(&o.messagePath, "message", "/dev/termination-log", "the container's termination message file")
	flags.StringVar(&o.liveAddress, "live", "", "address on which to serve the connection counts")
	flags.DurationVar(&o.grace, "grace", 0, "time after which the app is killed; 0 leaves that to the kubelet")
	flags.IntVar(&o.app.id, "process", mainProcess.id, "PID of the app's main process")
	if err := parse(flags, arguments); err != nil {
		return err
	}
	o.ports, o.podUID = ports, readSettings(filepath.Dir(os.Args[0]))[podUIDVariable]
	return observe(o)
}

func newFlags(name string) *flag.FlagSet {
	flags := flag.NewFlagSet(name, flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	return flags
}

func parse(flags *flag.FlagSet, arguments []string) error {
	err := flags.Parse(arguments)
	if errors.Is(err, flag.ErrHelp) {
		flags.SetOutput(os.Stdout)
		flags.PrintDefaults()
		os.Exit(0)
	}
	if err != nil {
		return usageError{fmt.Errorf("%s: %w", flags.Name(), err)}
	}
	if flags.NArg() > 0 {
		return usageError{fmt.Errorf("%s: unexpected argument %q", flags.Name(), flags.Arg(0))}
	}
	return nil
}

type portList []uint16

func (p *portList) String() string { return strings.Join(p.arguments(), " ") }

func (p *portList) Set(text string) error {
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil || port == 0 {
		return errors.New("must be a port from 1 to 65535")
	}
	*p = append(*p, uint16(port))
	return nil
}

func (p *portList) arguments() []string {
	var list []string
	for _, port := range *p {
		list = append(list, "--port", strconv.Itoa(int(port)))
	}
	return list
}
