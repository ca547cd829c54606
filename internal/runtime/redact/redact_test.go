package redact

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

func TestTextRedactsRegisteredValues(t *testing.T) {
	const secret = "p@ss \"word\"\\\n<&>/é+canary"
	for name, tc := range map[string]struct {
		values     any
		text, want string
	}{
		"plain":             {"hunter2", "login with hunter2 failed", "login with [secret] failed"},
		"within":            {"hunter2", "redis://:hunter2@db", "redis://:[secret]@db"},
		"quoted":            {secret, fmt.Sprintf("Invalid value: %q: no", secret), `Invalid value: "[secret]": no`},
		"base64":            {secret, "data: " + base64.StdEncoding.EncodeToString([]byte(secret)), "data: [secret]"},
		"in a URL":          {secret, "GET /x?p=" + url.QueryEscape(secret), "GET /x?p=[secret]"},
		"password of a URL": {"redis://u:s3cr3t@db:6379/0", "auth s3cr3t refused by db:6379", "auth [secret] refused by db:6379"},
		"nested":            {map[string]any{"a": []any{map[string]any{"b": "hunter2"}}}, "hunter2", "[secret]"},
		"a number":          {json.Number("123456"), "port 123456", "port [secret]"},
		"short":             {"ab", `cannot be "ab" about`, `cannot be "[secret]" about`},
		"truncated end":     {"abcdefghijklmnopqrstuvwxyz", "found near abcdefghijklmnop...", "found near [secret]..."},
		"truncated start":   {"abcdefghijklmnopqrstuvwxyz", "...klmnopqrstuvwxyz here", "...[secret] here"},
		"a line of a key": {"-----BEGIN KEY-----\nMIIEvQIBADANBgkqhk\n-----END KEY-----\n", "bad line MIIEvQIBADANBgkqhk",
			"bad line [secret]"},
		"a short line":       {"db:\n  pw: hunt3r\n  enabled\n", "db:\n    pw: hunt3r\n    enabled", "db:\n    [secret]\n    enabled"},
		"overlapping values": {[]any{"canary", "canary-long"}, "canary-long canary", "[secret] [secret]"},
		"nothing":            {nil, "fine", "fine"},
		"empty":              {"", "fine", "fine"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, values := With(context.Background())
			Add(ctx, tc.values)
			if got := values.Text(tc.text); got != tc.want {
				t.Errorf("Text() = %q, want %q", got, tc.want)
			}
		})
	}
	Add(context.Background(), "outside a run") // This must not panic.
}

func TestErrorRedactsEveryField(t *testing.T) {
	var s Values
	s.Add("hunter2")
	plain := core.Errorf(core.CodeConflict, "no secret: %w", context.Canceled)
	if got := s.Error(plain); got != error(plain) || !errors.Is(got, context.Canceled) {
		t.Errorf("an error without secrets was changed: %v", got)
	}
	e := core.Errorf(core.CodeRecipeDeployment, "bad hunter2").WithTarget("x.hunter2").
		WithDetails(core.Error{Code: "A", Message: "also hunter2",
			Info: []core.ErrorInfo{{Type: "t", Info: map[string]any{"v": "hunter2"}}}})
	got := s.Error(fmt.Errorf("around hunter2: %w", e))
	raw, err := json.Marshal(got)
	if err != nil || strings.Contains(string(raw), "hunter2") || strings.Contains(got.Error(), "hunter2") ||
		core.CodeOf(got) != core.CodeRecipeDeployment {
		t.Errorf("got %s, %v; want a redacted error with the same code", raw, err)
	}
	if n := strings.Count(string(raw), Mark); n != 5 {
		t.Errorf("got %d redactions, want 5: %s", n, raw)
	}
}

func TestTextRedactsEveryEncoding(t *testing.T) {
	fuzztest.Check(t, func(t *rapid.T) {
		secret := rapid.StringN(minUnquotedLength, 40, -1).Filter(func(s string) bool {
			return strings.TrimSpace(s) != "" && !strings.Contains(Mark, s)
		}).
			Draw(t, "secret")
		raw, err := json.Marshal(secret)
		if err != nil {
			t.Skip()
		}
		if len(secret) < minUnquotedLength {
			t.Skip()
		}
		var s Values
		s.Add(map[string]any{"x": secret})
		for _, text := range []string{
			secret, string(raw[1 : len(raw)-1]), url.PathEscape(secret), base64.URLEncoding.EncodeToString([]byte(secret)),
		} {
			got := s.Text("before " + text + " after")
			if rest := strings.ReplaceAll(got, Mark, ""); strings.Contains(rest, text) {
				t.Fatalf("%q was not redacted in %q", text, got)
			}
		}
	})
}

func TestNoPartOfAValueRemainsThatStartsOrEndsIt(t *testing.T) {
	fuzztest.Check(t, func(t *rapid.T) {
		var s Values
		if rapid.Bool().Draw(t, "full") {
			s.forms.storedBytes = maxExactBytes
		}
		values := rapid.SliceOfN(rapid.StringMatching(`[ab/][abé"/ ]{11,30}[ab/]`), 1, 5).Draw(t, "values")
		var parts []string
		for _, v := range values {
			s.Add(v)
			n := rapid.IntRange(minFragmentLength, len(v)).Draw(t, "length")
			parts = append(parts, rapid.SampledFrom([]string{v, v[:n], v[len(v)-n:], url.QueryEscape(v)}).Draw(t, "part"))
		}
		text := strings.Join(parts, "-")
		if got := s.Text(text); strings.Trim(strings.ReplaceAll(got, Mark, ""), "-") != "" {
			t.Errorf("Text(%q) = %q, want only marks", text, got)
		}
	})
}

// manyLines returns a value with n lines that start and end differently.
func manyLines(name string, n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "%d%s<\"?~@>%d\n", i, name+"----", i)
	}
	return b.String()
}

func TestValueWithManyLinesIsRedactedWithLittleMemory(t *testing.T) {
	var s Values
	value := "the first line\n" + manyLines("a", 45000) + "the last line"
	s.Mask(value)
	s.Add("hunter2")
	if size := s.size(); size > 10<<20 {
		t.Errorf("the set takes %d MiB, want at most 10", size>>20)
	}
	line := strings.Split(value, "\n")[30001]
	for _, form := range []string{value, line, strings.Trim(strconv.Quote(line), `"`), base64.StdEncoding.EncodeToString([]byte(value))} {
		got := s.Text("the value is: " + form + " and hunter2 is wrong")
		if strings.Contains(got, "30000") || strings.Contains(got, "hunter2") || len(got) > 100 ||
			form != value && !strings.HasSuffix(got, " is wrong") { // The whole value is hidden for the length of its quoted form.
			t.Errorf("%.40q became %.200q, want marks in its place", form, got)
		}
	}
	if !s.Has(value) || s.Err() != nil {
		t.Errorf("Has() = %t with the error %v, want the value to be known", s.Has(value), s.Err())
	}
}

func TestSetThatExceedsALimitHidesEverythingAndNamesTheLimit(t *testing.T) {
	small := budget.Part(t.Context(), budget.Limits{Bytes: 1 << 20})
	full := new(Values)
	full.secrets.bytes = maxBytes
	for limit, s := range map[string]*Values{"1 MiB": New(small), "128 MiB": full} {
		s.Add(manyLines("a", 20000))
		s.Add("hunter2")
		if err := s.Err(); !core.IsCode(err, core.CodeTooLarge) || !strings.Contains(err.Error(), limit) {
			t.Errorf("got the error %v, want the limit %s", err, limit)
		}
		if got := s.Text("bad hunter2"); !strings.Contains(got, limit) || strings.Contains(got, "hunter2") || !s.Reveals("hunter2") {
			t.Errorf("a secret that came too late gave %q, want the limit %s in its place", got, limit)
		}
	}
}

func TestPublicNamesStayReadable(t *testing.T) {
	var s Values
	s.Mask([]any{"default", "elastic", "cache-server.shop.svc", "unrelated"})
	s.Add([]any{"postgres", "s3cr3t-Horse-Battery"})
	for _, name := range []string{"default", "/shop/StatefulSet/cache-server", "/shop/StatefulSet/elasticsearch-master",
		"/shop/Service/postgres-primary", "/shop/Job/s3cr3t-Horse-Battery-1"} {
		s.Name(name)
	}
	for text, want := range map[string]string{
		`recipe "default": StatefulSet_cache-server`: `recipe "default": StatefulSet_cache-server`,
		"pod shop/cache-server.shop.svc":             "pod shop/[secret]",
		"pod elasticsearch-master-0, user elastic":   "pod elasticsearch-master-0, user [secret]",
		"postgres-primary refuses postgres":          "postgres-primary refuses [secret]",
		"postgres-other is unrelated":                "[secret]-other is [secret]",
		"Job s3cr3t-Horse-Battery-1":                 "Job [secret]-1",
	} {
		if got := s.Text(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}

func TestUnmaskedValueIsShownUnlessItIsASecret(t *testing.T) {
	var s Values
	s.Mask([]any{"postgres", "cache-server.shop.svc", "cache-server.blog.svc", "unrelated"})
	s.Add("s3cr3t-Horse-Battery")
	s.Unmask(map[string]any{"user": "postgres", "host": "cache-server.shop.svc", "leaked": "s3cr3t-Horse-Battery"})
	for text, want := range map[string]string{
		"postgres:17 at ver.shop.svc": "postgres:17 at ver.shop.svc",
		"cache-server.blog.svc":       Mark,
		"unrelated":                   Mark,
		"s3cr3t-Horse-Battery":        Mark,
	} {
		if got := s.Text(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}

func TestRecordedSecretCountsOnlyInARunThatTakesIt(t *testing.T) {
	var s Values
	s.Recorded("password", "postgres")
	s.Recorded("login", map[string]any{"pin": json.Number("731992")})
	s.AddRecorded(map[string]any{"database": "postgres", "Login": map[string]any{"pin": int64(731992)}})
	if s.Reveals("postgres") || !s.Reveals("731992") || s.Text("postgres") != Mark {
		t.Error("want both secrets to be masked, and only the one that the run takes to be revealed by a value")
	}
}

func TestPublicNameIsNotTakenForTheStartOfASecret(t *testing.T) {
	var s Values
	s.Add([]any{"redis-4qo5d3zgfhco4.shop:6379,password=hunter2", "redis-4qo5d3zgfhco4-key"})
	s.Public("/namespaces/shop/StatefulSet/redis-4qo5d3zgfhco4")
	for text, want := range map[string]string{
		"deleting redis-4qo5d3zgfhco4 because":       "deleting redis-4qo5d3zgfhco4 because",
		"redis-4qo5d3zgfhco4.shop:6379,password=hun": Mark,
		"redis-4qo5d3zgfhco4-key":                    Mark,
	} {
		if got := s.Text(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}

func TestNameOfAnOutputIsShownButStaysASecretInValues(t *testing.T) {
	ctx, s := With(t.Context())
	s.Add([]any{"redis-4qo5d3zgfhco4.shop:6379,password=hunter2", "redis-4qo5d3zgfhco4-key"})
	Names(ctx, []core.Output{{ID: core.KubernetesID("local", "shop", "apps", "StatefulSet", "redis-4qo5d3zgfhco4-key")}})
	if got, want := s.Text("pod redis-4qo5d3zgfhco4. redis-4qo5d3zgfhco4-key"), "pod redis-4qo5d3zgfhco4. "+Mark; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if !s.Reveals("redis-4qo5d3zgfhco4-key") {
		t.Error("a secret no longer counts as one once an output has it as its name")
	}
}
