package cloudauth

import (
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
)

// awsDomains holds the domains of the partitions of AWS by the prefix of their regions, as partitions.json of the AWS SDK lists them.
var awsDomains = map[string]string{
	"cn-": "amazonaws.com.cn", "eusc-": "amazonaws.eu",
	"us-iso-": "c2s.ic.gov", "us-isob-": "sc2s.sgov.gov", "eu-isoe-": "cloud.adc-e.uk", "us-isof-": "csp.hci.ic.gov",
}

// AWSDomain returns the domain of the services in a region of AWS.
func AWSDomain(region string) string {
	for prefix, domain := range awsDomains {
		if strings.HasPrefix(region, prefix) {
			return domain
		}
	}
	return "amazonaws.com"
}

// AWSEndpoint returns the regional endpoint of a service of AWS.
func AWSEndpoint(service, region string) string {
	return "https://" + service + "." + region + "." + AWSDomain(region)
}

// AzureStorageDomain returns the domain of storage accounts in the cloud that has the given host for signing in.
func AzureStorageDomain(authorityHost string) string {
	switch strings.ToLower(strings.TrimRight(authorityHost, "/")) + "/" {
	case cloud.AzureGovernment.ActiveDirectoryAuthorityHost:
		return "core.usgovcloudapi.net"
	case cloud.AzureChina.ActiveDirectoryAuthorityHost, "https://login.partner.microsoftonline.cn/":
		return "core.chinacloudapi.cn"
	}
	return "core.windows.net"
}
