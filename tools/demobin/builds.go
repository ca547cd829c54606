package main

// component is a set of programs that can be had ready-made.
type component struct {
	name     string
	programs []string
	// versionArgs make the first program print its version and exit.
	versionArgs []string
	// builds are tried in order. Those of conda-forge come first, because a machine with micromamba has a channel set up.
	builds []build
}

// build is a pinned build of a component for one platform. It is either a set of conda-forge's packages or an archive.
type build struct {
	platform, version string

	// packages are exact specifications for micromamba, and programSums the SHA-256 of each program in them.
	packages    []string
	programSums map[string]string

	// url is the makers' gzipped tar archive, archiveSum its SHA-256 or SHA-512, and folder the path of the programs in it.
	url, archiveSum, folder string
}

// The checksums of the archives are those of Kubernetes' changelog, with which a test compares them.
var kubernetesBuilds = component{
	name:        "Kubernetes",
	programs:    []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl"},
	versionArgs: []string{"--version"},
	builds: []build{{
		platform: "linux-amd64", version: "1.34.3",
		packages: []string{"kubernetes-server=1.34.3=h6950dcc_0", "kubernetes-client=1.34.3=h6950dcc_0"},
		programSums: map[string]string{
			"kube-apiserver":          "05062aeefc3ba1cd7cf8cbd5c8a69f03655f3b034c35a61f3e2fddc20993e5bb",
			"kube-controller-manager": "ad5d27036dbfc02ba7b512ff7e3b924e38702a2366ca0dc2628de195ef8d77d9",
			"kube-scheduler":          "2a1ceda5d5bb23ff2c63c7a0fbd955bb5d4efa7446a0bf7170fbd07db63d86fa",
			"kubectl":                 "2b517868691cbf8eb1d628969c6233f8d82ea30397e9ccac92d5cf680e8ea83a",
		},
	}, {
		platform: "linux-amd64", version: "1.37.1",
		url: "https://dl.k8s.io/v1.37.1/kubernetes-server-linux-amd64.tar.gz", folder: "kubernetes/server/bin",
		archiveSum: "7460f368c6049dfec1121a0bb3528257f47439e4a0c3d8b1740377cf21073e45" +
			"c7d911845b8de61d68aae6b57cafa24885d8378f183a26bc2df0d321c4993afd",
	}, {
		platform: "linux-arm64", version: "1.37.1",
		url: "https://dl.k8s.io/v1.37.1/kubernetes-server-linux-arm64.tar.gz", folder: "kubernetes/server/bin",
		archiveSum: "c832cfb9ad04180cf6c4469a8950bf58c0c28066b4543e520a7a25460bbb6f76" +
			"3b17cc535e010f5ddfcef7c695f2faceb9c584936b4d62a554c6b015be199f16",
	}},
}

var helmBuilds = component{
	name:        "Helm",
	programs:    []string{"helm"},
	versionArgs: []string{"version"},
	builds: []build{{
		platform: "linux-amd64", version: "4.2.0",
		packages:    []string{"kubernetes-helm=4.2.0=h519d9b9_0"},
		programSums: map[string]string{"helm": "8101057a541c4e16ef20c83f0f4422ee36b4675219a3284125c28af66bec03ba"},
	}, {
		platform: "linux-amd64", version: "4.3.1",
		url: "https://get.helm.sh/helm-v4.3.1-linux-amd64.tar.gz", folder: "linux-amd64",
		archiveSum: "0403a88ae20913d11b10a2467b50087721fea7581736da6b9d3992f5357fe54b",
	}, {
		platform: "linux-arm64", version: "4.3.1",
		url: "https://get.helm.sh/helm-v4.3.1-linux-arm64.tar.gz", folder: "linux-arm64",
		archiveSum: "8cf8f66ecbc252ac8f7f06cca68aba88508ddfde3a6a34feb1678ad1694b4f88",
	}},
}
