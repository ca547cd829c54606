package arm

// GraphStreamPath is the path of the graph stream, which sends newline-delimited [GraphEvent] values. With ?root=ID it
// follows the graph of an application or an environment, and otherwise that of the installation.
const GraphStreamPath = "/watch/graph"

// GraphEvent is one line of the graph stream. A stream begins with a snapshot, which may take several events, and
// continues with the changes. An event without fields is a heartbeat, which is sent every 15 seconds.
type GraphEvent struct {
	// Reset marks the first event of a snapshot, and Synced its last. A snapshot replaces all earlier resources.
	Reset  bool `json:"reset,omitempty"`
	Synced bool `json:"synced,omitempty"`
	// Removed lists the ids of the resources that have left the graph. It applies before Resources.
	Removed []string `json:"removed,omitempty"`
	// Resources are new or replace those with the same ids. They have their health, and only their outbound connections.
	Resources []GraphResource `json:"resources,omitempty"`
}
