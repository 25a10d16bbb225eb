using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts;

/// <summary>What a run does on one host, for the certificate of its login; or why it gets none.</summary>
[GenerateSerializer, Alias("cavra.login-permit"), Immutable]
public sealed record LoginPermit
{
    /// <summary>Why not (<c>stale_assignment</c>, <c>not_found</c>, <c>no_such_host</c>, <c>unavailable</c>).</summary>
    [Id(0)] public Refusal? Refusal { get; init; }

    /// <summary>The session's tenant.</summary>
    [Id(1)] public TenantId Tenant { get; init; }

    /// <summary>The step as it was planned and approved, with this host alone.</summary>
    [Id(2)] public PlannedStep? Step { get; init; }

    /// <summary>Who asked for the run.</summary>
    [Id(3)] public string Requester { get; init; } = "";

    /// <summary>Its ticket.</summary>
    [Id(4)] public string Ticket { get; init; } = "";
}
