// Package core defines the types that all of Radial shares: resource ids, owners, operations, output resources,
// edges and errors. It imports no other internal package, so every internal package can import it.
//
// # Guarantees
//
//   - Ids and type names are case-insensitive and preserve their original case. Use [ID.Key] to compare and
//     index ids, and [ID.String] to display them.
//   - An operation is accepted, then leased, then finished. Its fence increases with every lease, and only the
//     holder of the newest fence can finish it.
//   - Errors are matched by [Code] and never contain a sensitive value.
package core
