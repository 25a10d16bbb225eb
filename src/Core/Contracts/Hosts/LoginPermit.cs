using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts;

/// <summary>The details needed to issue an SSH certificate for a step on one host, or the reason the request was refused.</summary>
[GenerateSerializer, Alias("cavra.login-permit"), Immutable]
public sealed record LoginPermit
{
    /// <summary>
    /// The reason the request was refused: <c>stale_assignment</c>, <c>not_found</c>, <c>no_such_host</c> or <c>unavailable</c>.
    /// </summary>
    [Id(0)] public Refusal? Refusal { get; init; }

    /// <summary>The run's tenant.</summary>
    [Id(1)] public TenantId Tenant { get; init; }

    /// <summary>The step as planned and approved, restricted to the requested host.</summary>
    [Id(2)] public PlannedStep? Step { get; init; }

    /// <summary>The user who requested the run.</summary>
    [Id(3)] public string Requester { get; init; } = "";

    /// <summary>The run's ticket.</summary>
    [Id(4)] public string Ticket { get; init; } = "";

    /// <summary>The name of the run's directory of saved copies on the host.</summary>
    [Id(5)] public string? RunKey { get; init; }

    /// <summary>The failed check that the step's automatic rollback repeats on the host, or null.</summary>
    [Id(6)] public PlannedStep? Check { get; init; }

    /// <summary>The ad hoc change whose inspection the attempt may run.</summary>
    [Id(540)] public PlannedStep? Inspected { get; init; }

    /// <summary>The time until the attempt's deadline, if a server of another data format sent its command.</summary>
    [Id(541)] public TimeSpan? TimeLeftAfterUpgrade { get; init; }
}
