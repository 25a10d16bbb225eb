using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Credentials;

/// <summary>One run of a step, for which a worker asks for its credentials.</summary>
[GenerateSerializer, Alias("cavra.credential-run"), Immutable]
public sealed record CredentialRun
{
#pragma warning disable CS1591 // As in the command that the worker was sent.
    [Id(0)] public required SessionId SessionId { get; init; }
    [Id(1)] public required AssignmentId AssignmentId { get; init; }
    [Id(2)] public required int StepNumber { get; init; }
    [Id(3)] public required int Attempt { get; init; }
    [Id(4)] public bool IsRollback { get; init; }
#pragma warning restore CS1591
}

/// <summary>What a run may have, or why it may have nothing.</summary>
[GenerateSerializer, Alias("cavra.credential-permit"), Immutable]
public sealed record CredentialPermit
{
    /// <summary>Why not (<c>stale_assignment</c>, <c>not_found</c>, <c>unavailable</c>).</summary>
    [Id(0)] public Refusal? Refusal { get; init; }

    /// <summary>The session's tenant.</summary>
    [Id(1)] public TenantId Tenant { get; init; }

    /// <summary>The session's environment.</summary>
    [Id(2)] public TargetEnvironment Environment { get; init; }

    /// <summary>The step's credentials as planned and approved.</summary>
    [Id(3)] public ImmutableArray<CredentialUse> Uses { get; init; } = [];
}
