package address

import "testing"

func TestTargetsOfNGINXAreShownButNotItsGroupsOfServers(t *testing.T) {
	for text, want := range map[string]string{
		"proxy_pass http://api.other.svc.cluster.local:80;":      "api.other.svc.cluster.local:80",
		"location / {\r\n\tproxy_pass http://goneb:80;\r\n}":     "goneb:80",
		"location / { proxy_pass https://api.pay.example; }":     "api.pay.example",
		`proxy_pass "https://u:s3cret@api.pay.example/v1";`:      "api.pay.example",
		"grpc_pass grpc://gonegrpc.x.svc:50051;":                 "gonegrpc.x.svc:50051",
		"fastcgi_pass gonephp:9000;":                             "gonephp:9000",
		"uwsgi_pass  app.example:3031; # The application.":       "app.example:3031",
		"upstream app { server app:81; } proxy_pass http://app;": "app:81",

		"upstream app.pool {}\nproxy_pass http://app.pool;": "", "proxy_pass http://elsewhere/a;": "", "fastcgi_pass php;": "",
		"proxy_pass http://unix:/run/a.sock;": "", "fastcgi_pass unix:/run/a.sock;": "", "proxy_pass http://$backend;": "",
		"# proxy_pass http://old:80;": "", "proxy_pass: s3cret.example:1": "", "proxy_pass = s3cret:1;": "", "proxy_pass s3cret:1": "",
		"db_pass s3cret.example:1;": "", "proxy_pass s3cret.example;": "",
	} {
		files := map[string]string{"default.conf": text, "nginx.conf": "upstream elsewhere {\n}"}
		if got := listed(withConfigMap, files); got != want {
			t.Errorf("%q is shown as %q, want %q", text, got, want)
		}
		if got := listed(withSecret, files) + listed(withVariable("PROXY_PASS", text), nil); got != "" {
			t.Errorf("the secret %q is shown as %q, want nothing", text, got)
		}
	}
}
