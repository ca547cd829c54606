package httpclient

import (
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
)

func policyOf(t *testing.T, entries string) *Policy {
	t.Helper()
	p, err := ParsePolicy(strings.Fields(entries))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestPolicyAllowsOnlyPublicAndListedAddresses(t *testing.T) {
	const (
		public   = " 8.8.8.8 172.32.0.1 2600::1 ::ffff:8.8.8.8 64:ff9b::808:808 "
		metadata = " 169.254.169.254 ::ffff:169.254.169.254 fe80::1%eth0 168.63.129.16 100.100.100.200 fd00:ec2::254 "
		private  = " 127.0.0.1 127.9.9.9 ::1 0.0.0.0 :: 10.1.2.3 172.16.0.1 192.168.0.1 100.64.0.1 198.18.0.1 240.0.0.1 " +
			"224.0.0.1 fd12::1 fec0::1 ::ffff:127.0.0.1 ::127.0.0.1 64:ff9b::a00:1 2002:a00:1:: 2001::1 "
	)
	for entries, c := range map[string]struct{ allowed, refused string }{
		"":                       {public, private + metadata},
		"*":                      {public + private, metadata},
		"0.0.0.0/0 ::/0":         {private, metadata},
		"Registry.Corp.Test.":    {private, metadata},
		"*.corp.test:443":        {private, metadata},
		"registry.corp.test:80":  {public, private},
		"corp.test *.orp.test":   {public, private},
		"10.1.0.0/16":            {"10.1.2.3 ::ffff:10.1.2.3", "10.2.0.1"},
		"[::1]:443 127.0.0.1:80": {"::1", "127.0.0.1"},
		"169.254.1.1":            {"169.254.1.1", metadata},
	} {
		p := policyOf(t, entries)
		for ip := range strings.FieldsSeq(c.allowed) {
			if err := p.check("registry.corp.test", "443", netip.MustParseAddr(ip)); err != nil {
				t.Errorf("%q refuses %s: %v", entries, ip, err)
			}
		}
		for ip := range strings.FieldsSeq(c.refused) {
			err := p.check("registry.corp.test", "443", netip.MustParseAddr(ip))
			if err == nil || !strings.Contains(err.Error(), "--"+AllowFlag) || strings.Contains(err.Error(), ip) {
				t.Errorf("%q for %s: got %v, want a refusal that names the flag and not the address", entries, ip, err)
			}
		}
	}
}

func TestZoneOfAnAddressIsNotADomain(t *testing.T) {
	const host = "::1%x.corp.test"
	if policyOf(t, "*.corp.test").check(host, "443", netip.MustParseAddr(host)) == nil {
		t.Errorf("%s is allowed, want it refused", host)
	}
}

func TestInvalidEntriesAreRefused(t *testing.T) {
	for _, entry := range []string{"", "https://a", "a/b", "10.0.0.0/33", "a:0", "a:70000", "a*", "*a", ":80"} {
		if _, err := ParsePolicy([]string{entry}); err == nil {
			t.Errorf("%q is accepted, want an error", entry)
		}
	}
}

// FuzzParsePolicy checks that only a link-local entry allows a link-local address.
func FuzzParsePolicy(f *testing.F) {
	random := rand.New(rand.NewPCG(1, 2))
	parts := []string{"", "*", "a", ".", ":443", "::", "/0", "/8", "169.0.0.0", "[", "]"}
	part := func() string { return parts[random.IntN(len(parts))] }
	for range 300 {
		f.Add(part() + part() + part())
	}
	f.Fuzz(func(t *testing.T, entry string) {
		p, err := ParsePolicy([]string{entry})
		if err != nil || p.rules[0].network.Addr().IsLinkLocalUnicast() {
			return
		}
		if p.check("a", "443", netip.MustParseAddr("169.254.1.1")) == nil {
			t.Errorf("%q allows a link-local address", entry)
		}
	})
}
