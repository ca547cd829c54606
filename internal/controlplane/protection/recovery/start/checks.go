package start

// Each check is undecided if it has nothing against the return of an entry.

// isGone reports whether an entry is known to have no volume that the run could use.
func (e *Entry) isGone() bool {
	return e.Volumes.known && !e.Volumes.value.Available && e.Volumes.value.Terminating == ""
}

// checkVolumes passes if the volumes of an entry can return now. It returns ifGone if there are none.
func checkVolumes(e *Entry, ifGone Decision) Decision {
	switch {
	case !e.Volumes.known:
		return gather(&e.Volumes)
	case e.isGone():
		return ifGone
	case e.Volumes.value.Terminating != "":
		return Decision{Action: Wait, Reason: PVCTerminating, Entry: e, Detail: e.Volumes.value.Terminating}
	}
	return undecided
}

// checkUnrecorded refuses to start empty beside data that has lost its record.
func checkUnrecorded(f *Facts) Decision {
	switch lost := f.Unrecorded.value; {
	case !f.Unrecorded.known:
		return gather(&f.Unrecorded)
	case lost != nil:
		return refuse(RecordLost, &Entry{Name: lost.Entry}, lost.Volume)
	}
	return undecided
}

func checkEnvironment(e *Entry) Decision {
	switch {
	case !e.SameEnvironment.known:
		return gather(&e.SameEnvironment)
	case !e.SameEnvironment.value:
		return refuse(OtherEnvironment, e, "")
	}
	return undecided
}

func checkNamespaces(e *Entry) Decision {
	switch {
	case !e.DeletedNamespace.known:
		return gather(&e.DeletedNamespace)
	case e.DeletedNamespace.value != "":
		return refuse(NamespaceDeleted, e, e.DeletedNamespace.value)
	}
	return undecided
}

func checkTeam(e *Entry) Decision {
	switch {
	case !e.LaterTeam.known:
		return gather(&e.LaterTeam)
	case e.LaterTeam.value != "":
		return refuse(LaterTeam, e, e.LaterTeam.value)
	}
	return undecided
}

// checkOutsideOwner passes if the run is of the tenant that has deleted some data outside the cluster.
func checkOutsideOwner(e *Entry) Decision {
	switch {
	case !e.Owner.known:
		return gather(&e.Owner)
	case e.Owner.value == SameOwner:
		return first(checkNamespaces(e), checkTeam(e))
	case e.Owner.value != NoOwner:
		return refuse(OtherOwner, e, "")
	case !e.SameTenant.known:
		return gather(&e.SameTenant)
	case !e.SameTenant.value:
		return refuse(GroupDeleted, e, "")
	}
	return undecided
}
