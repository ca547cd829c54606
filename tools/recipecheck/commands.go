package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// patience limits each command. A slow node may need minutes to pull an image and to start a server.
const patience = 15 * time.Minute

// command is a run of radial or kubectl.
type command struct {
	path      string
	args, env []string
	input     any
}

// kubectl returns a command in the site's cluster and namespace.
func (s *site) kubectl(args ...string) command {
	return command{path: "kubectl", args: slices.Concat(args, []string{"--context=" + s.context, "--namespace=" + s.name})}
}

// radial returns a command for the site's server.
func (s *site) radial(args ...string) command {
	return command{path: s.radialPath, args: args, env: s.serverEnv}
}

// radialInCluster returns a command that also works in the cluster.
func (s *site) radialInCluster(args ...string) command {
	return s.radial(slices.Concat(args, []string{"--kube-context=" + s.context, "--timeout=" + patience.String()})...)
}

// with returns the command with a value that it reads as JSON.
func (c command) with(input any) command {
	c.input = input
	return c
}

// output returns the standard output. The error has the standard error.
func (c command) output(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience+time.Minute)
	defer cancel()

	var problems strings.Builder
	cmd := exec.CommandContext(ctx, c.path, c.args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), c.env...), &problems
	if c.input != nil {
		text, err := json.Marshal(c.input)
		if err != nil {
			return "", err
		}
		cmd.Stdin = bytes.NewReader(text)
	}

	out, err := cmd.Output()
	if err != nil { // Later arguments may be parameters with secrets.
		err = fmt.Errorf("%s %s: %w: %s", c.path, strings.Join(c.args[:2], " "), err, strings.TrimSpace(problems.String()))
	}
	return string(out), err
}

func (c command) run(ctx context.Context) error {
	_, err := c.output(ctx)
	return err
}

// decode runs the command with JSON as its output.
func (c command) decode(ctx context.Context, into any) error {
	c.args = append(slices.Clip(c.args), "--output=json")
	out, err := c.output(ctx)
	if err != nil {
		return err
	}
	if err := json.Unmarshal([]byte(out), into); err != nil {
		return fmt.Errorf("cannot read the output of %s %s: %w", c.path, strings.Join(c.args[:2], " "), err)
	}
	return nil
}

// runAll stops at the first command that fails.
func runAll(ctx context.Context, commands ...command) error {
	for _, c := range commands {
		if err := c.run(ctx); err != nil {
			return err
		}
	}
	return nil
}

// waitFlag limits a command of kubectl that waits.
var waitFlag = "--timeout=" + patience.String()
