namespace Cavra.Actors.Runbooks.StepConnectors.Host;

/// <summary>The access that steps with <c>connector: host</c> have to the worker's own machine.</summary>
public enum HostAccess
{
    /// <summary>Steps have no access to the machine.</summary>
    None,

    /// <summary>Steps can read the machine's disks, processes, logs and services.</summary>
    Read,

    /// <summary>In addition to read access, steps can start, stop, restart and reload the units that they list.</summary>
    Services,
}
