package podtest

import (
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// dockerfiles has a pattern for the Dockerfile of each image, below RADIAL_IMAGE_SOURCES. The last match counts, because
// Valkey's repository keeps only some versions.
var dockerfiles = map[string]string{
	"postgres:17":      "postgres/17/trixie/Dockerfile",
	"postgres:18":      "postgres/18/trixie/Dockerfile",
	"mysql:8.4":        "mysql/8.4/Dockerfile.oracle",
	"redis:7.4":        "docker-library-redis/7.4/debian/Dockerfile",
	"valkey:9.1":       "valkey-container/[89].[01]/debian/Dockerfile",
	"mongo:7.0":        "mongo/7.0/Dockerfile",
	"rabbitmq:4.2":     "rabbitmq/4.2/ubuntu/Dockerfile",
	"rclone:1.73":      "rclone/Dockerfile",
	"versitygw:v1.8.0": "versitygw/Dockerfile",
}

// declared is what the last stage of a Dockerfile says about its image.
type declared struct {
	// RunsAs is the argument of USER, and Account the user that the image adds.
	RunsAs, Account string
	Env, Volumes    []string
	StopSignal      syscall.Signal
	// Settings has the lines of each copied file that ends in .conf, without comments.
	Settings map[string][]string
}

func (a account) String() string { return a.name + ":" + strconv.FormatInt(a.id, 10) + ":" + a.home }

func (i image) declared() declared {
	d := declared{Account: i.user.String(), Env: i.environment(), Volumes: i.volumes, StopSignal: i.signal(), Settings: map[string][]string{}}
	for name, content := range i.files {
		if path.Ext(name) == ".conf" {
			d.Settings[name] = instructions(content)
		}
	}
	return d
}

var (
	// buildRecord matches the variables that only record a version or its download.
	buildRecord = regexp.MustCompile(`_(VERSION|CHECKSUM|DOWNLOAD_URL|DOWNLOAD_SHA|PGP_KEY_ID|PACKAGE|REPO)$`)
	addsUser    = regexp.MustCompile(`\b(?:useradd|adduser) ([^;&]*)`)
	userID      = regexp.MustCompile(`(?:-u|--uid)[ =](\d+)`)
	userHome    = regexp.MustCompile(`--home-dir[ =](\S+)`)
)

// instructions returns the lines of a file without comments, after joining those that end in a backslash.
func instructions(text string) (all []string) {
	var pending string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		start, continues := strings.CutSuffix(line, `\`)
		pending += start
		if !continues {
			all = append(all, pending)
			pending = ""
		}
	}
	return all
}

func readDockerfile(t *testing.T, file string) declared {
	read := func(name string) string {
		content, err := os.ReadFile(filepath.Join(filepath.Dir(file), name))
		if err != nil {
			t.Fatal(err)
		}
		return string(content)
	}

	var built image
	var runsAs string
	for _, line := range instructions(read(filepath.Base(file))) {
		line = os.Expand(strings.ReplaceAll(line, `"`, ""), func(name string) string { return built.env[name] })
		words := strings.Fields(line)
		switch keyword, args := words[0], words[1:]; keyword {
		case "FROM":
			built = image{env: map[string]string{"PATH": defaultPath}, files: map[string]string{}}
			runsAs = ""
		case "USER":
			runsAs = args[0]
		case "ENV":
			maps.Copy(built.env, variablesOf(args))
		case "VOLUME":
			built.volumes = append(built.volumes, args...)
		case "STOPSIGNAL":
			built.stopSignal = signalNamed(t, args[0])
		case "RUN":
			if m := addsUser.FindStringSubmatch(line); m != nil {
				built.user = accountFrom(m[1])
			}
		case "COPY":
			for _, name := range args {
				if path.Ext(name) == ".conf" {
					built.files[path.Join(args[len(args)-1], name)] = read(name)
				}
			}
		}
	}

	maps.DeleteFunc(built.env, func(name, _ string) bool { return buildRecord.MatchString(name) })
	d := built.declared()
	d.RunsAs = runsAs
	return d
}

// variablesOf reads the arguments of ENV, which are NAME VALUE or several NAME=VALUE.
func variablesOf(args []string) map[string]string {
	if !strings.Contains(args[0], "=") {
		return map[string]string{args[0]: strings.Join(args[1:], " ")}
	}
	all := map[string]string{}
	for _, arg := range args {
		name, value, _ := strings.Cut(arg, "=")
		all[name] = value
	}
	return all
}

func signalNamed(t *testing.T, name string) syscall.Signal {
	signal, ok := map[string]syscall.Signal{"SIGINT": syscall.SIGINT, "SIGQUIT": syscall.SIGQUIT, "SIGTERM": syscall.SIGTERM}[name]
	if !ok {
		t.Fatalf("the Dockerfile has the unknown stop signal %s", name)
	}
	return signal
}

// accountFrom reads the arguments of useradd or adduser.
func accountFrom(args string) account {
	words := strings.Fields(args)
	name := words[len(words)-1]
	a := account{name: name, home: "/home/" + name}
	if m := userID.FindStringSubmatch(args); m != nil {
		a.id, _ = strconv.ParseInt(m[1], 10, 64) // The pattern matches only digits.
	}
	if m := userHome.FindStringSubmatch(args); m != nil {
		a.home = m[1]
	}
	return a
}

func TestEveryImageHasADockerfile(t *testing.T) {
	if diff := cmp.Diff(slices.Sorted(maps.Keys(images)), slices.Sorted(maps.Keys(dockerfiles))); diff != "" {
		t.Errorf("the images differ (-stand-ins +Dockerfiles):\n%s", diff)
	}
}

func TestImagesAgreeWithTheirDockerfiles(t *testing.T) {
	checkouts := os.Getenv("RADIAL_IMAGE_SOURCES")
	if checkouts == "" {
		t.Skip("set RADIAL_IMAGE_SOURCES; see docs/development/comparisons.md")
	}
	for name, pattern := range dockerfiles {
		t.Run(name, func(t *testing.T) {
			files, _ := filepath.Glob(filepath.Join(checkouts, pattern)) // A malformed path matches nothing.
			if len(files) == 0 {
				t.Fatalf("RADIAL_IMAGE_SOURCES has no %s", pattern)
			}
			file := files[len(files)-1]
			if diff := cmp.Diff(readDockerfile(t, file), images[name].declared(), cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("the images differ (-%s +stand-in):\n%s", file, diff)
			}
		})
	}
}
