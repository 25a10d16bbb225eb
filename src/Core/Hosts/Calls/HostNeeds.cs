namespace Cavra.Actors.Hosts.Calls;

/// <summary>The ways in which a call must adapt to its host.</summary>
[Flags]
public enum HostNeeds
{
    None = 0,

    /// <summary>sudo refuses to run without a terminal.</summary>
    Terminal = 1,

    /// <summary>The host accepts a login, and then stays silent for longer than a dead connection would be tolerated.</summary>
    SlowLogin = 2,
}
