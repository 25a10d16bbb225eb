using System.Text.Json.Serialization;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>The origin of a tenant's active policy.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<PolicyKeeping>))]
internal enum PolicyKeeping
{
    /// <summary>The default policy of this release, unchanged.</summary>
    Shipped,

    /// <summary>A file on the servers that applies to all tenants. To change the policy, edit the file.</summary>
    File,

    /// <summary>A proposal from one admin that another admin accepted.</summary>
    Accepted,
}

/// <summary>The active policy.</summary>
internal sealed record PolicyInForce
{
    /// <summary>The origin of the policy.</summary>
    public required PolicyKeeping Kept { get; init; }

    /// <summary>The path of the policy file, or null if the policy does not come from a file.</summary>
    public string? File { get; init; }

    /// <summary>The SHA-256 hash of the policy text. Policy decisions refer to the policy by this hash.</summary>
    public required string Revision { get; init; }

    /// <summary>The policy text, in YAML.</summary>
    public required string Data { get; init; }

    /// <summary>The preset, or null if the policy does not use one. The default policy is <c>strict</c>.</summary>
    public string? Preset { get; init; }

    /// <summary>If the policy text names a preset, the policy together with everything that the preset supplies, in YAML.</summary>
    public string? Effective { get; init; }

    /// <summary>The error that prevents a newer version of the policy from becoming active, or null if there is none.</summary>
    public string? Problem { get; init; }

    /// <summary>The accepted proposal, including who proposed and who accepted it. Null for a policy file or the default policy.</summary>
    public PolicyProposal? Proposal { get; init; }

    /// <summary>The parts of the policy that determine who must approve a step.</summary>
    public required PolicySummary Summary { get; init; }
}
