namespace Cavra.Actors.Runbooks.StepConnectors.Host;

/// <summary>What steps with <c>connector: host</c> may do with the worker's own machine.</summary>
public enum HostAccess
{
    /// <summary>No step sees it.</summary>
    None,

    /// <summary>They see its disks, processes, logs and services.</summary>
    Read,

    /// <summary>They may also start, stop, restart and reload the units that they name.</summary>
    Services,
}
