contact_links:
  - name: Vulnerability
    url: https://github.com/radial-project/radial/security/advisories/new
    about: Report it privately, not in an issue.
