// Package address recognizes the addresses in the settings of a workload, and resolves them as the cluster's DNS would. It does
// no I/O. The command radial adopt and the server both use it, so they agree.
//
// [Find] looks in env, envFrom, commands, arguments, and the files of mounted ConfigMaps and Secrets:
//
//   - A host without a scheme or a port counts only under a name such as DB_HOST or --upstream, or in a command such as "nc -z db 5432".
//   - DB_PORT, DB_NAME, DB_USER and DB_PASSWORD complete an address. So do the port and the database in the same block of a file, and the
//     arguments of clients such as psql.
//   - Addresses under names such as NO_PROXY and ALLOWED_ORIGINS are those of the workload or of its clients, and do not count.
//   - The default in ${DB_HOST:-db} or env("DB_HOST", "db") counts unless the workload sets that variable. A name in a program does not.
//
// The search needs no Services. A [Candidate] keeps only the host and the port of an address, with the conditions under which it means a
// Service, so that [Resolve] can follow changes of the Services without the settings. [Holder] then says which addresses are the workload's
// own.
//
// # Guarantees
//
//   - A [Route] has an external host only if that host is in no Secret, and in no setting with a name such as PASSWORD.
//   - The same holds for the result of [Candidate.Typed].
//   - The user and the password of a URL never become an external host, or a definite address.
//   - The result of [Resolve] depends on the Services of other namespaces only through those in the route.
package address
