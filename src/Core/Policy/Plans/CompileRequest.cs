using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>A credential that exists, as far as planning needs to know it.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Environments">The environments that it has a value for, each with a capability that the worker must have, or null.</param>
public sealed record KnownCredential(string Id, ImmutableDictionary<TargetEnvironment, string?> Environments);

/// <summary>Everything that a plan depends on; two equal requests give equal plans.</summary>
public sealed record CompileRequest
{
    /// <summary>The runbook.</summary>
    public required Runbook Runbook { get; init; }

    /// <summary>Its stored version.</summary>
    public required int Version { get; init; }

    /// <summary>Digest of that version (<see cref="RunbookCanonical.Digest"/>).</summary>
    public required string RunbookDigest { get; init; }

    /// <summary>The repository that brought it; null when a person stored it.</summary>
    public RunbookOrigin? Origin { get; init; }

    /// <summary>The profile.</summary>
    public required EnvironmentProfile Profile { get; init; }

    /// <summary>The mode asked for, or null for the default.</summary>
    public ValidationMode? Mode { get; init; }

    /// <summary>One decision covers every step that is known before the start.</summary>
    public bool ApproveOnce { get; init; }

    /// <summary>Steps that may change something, or ask a person, are left out.</summary>
    public bool OnlyReads { get; init; }

    /// <summary>Inputs, each as JSON text.</summary>
    public ImmutableSortedDictionary<string, string> InputsJson { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The policy data in force.</summary>
    public required PolicyData Policy { get; init; }

    /// <summary>The credentials that exist, by id; null when they are not known here and are left to the worker's pre-flight.</summary>
    public IReadOnlyDictionary<string, KnownCredential>? Credentials { get; init; }

    /// <summary>The inventory, by name.</summary>
    public IReadOnlyDictionary<string, InventoryHost> Hosts { get; init; } = ImmutableDictionary<string, InventoryHost>.Empty;

    /// <summary>Sizes of the stored files that inputs name, by digest.</summary>
    public IReadOnlyDictionary<string, long> Files { get; init; } = ImmutableDictionary<string, long>.Empty;

    /// <summary>What a second judge said of the plan that this request makes without it; null when there is none.</summary>
    public SecondOpinions? Opinions { get; init; }

    /// <summary>What the organisation's requirements demand of the plan that this request makes without them; null when nothing.</summary>
    public RequirementFindings? Requirements { get; init; }

    /// <summary>The steps that the requester may run without approval in an emergency; null when others are asked.</summary>
    public EmergencyGrant? Emergency { get; init; }

    /// <summary>The revision of everything that judged.</summary>
    internal string PolicyRevision => Opinions is null ? Policy.Revision : Policy.Revision + "+" + Opinions.Revision;

    /// <summary>
    /// A key for a cache of compiled plans. Whoever caches must drop entries when <see cref="Credentials"/> or <see cref="Hosts"/> change, and keep
    /// none made with <see cref="Opinions"/>.
    /// </summary>
    public string CacheKey()
    {
        using var digest = new DigestWriter("cavra.compile.v1");
        digest.Text(Runbook.RunbookId).Number(Version).Text(RunbookDigest).Flag(Origin is { Signed: true });
        digest.Number((int)Profile).Number((int?)Mode).Flag(ApproveOnce).Flag(OnlyReads).Text(PolicyRevision);
        digest.List(InputsJson, i => digest.Text(i.Key).Text(i.Value));
        return digest.Text(Requirements?.Key).Finish();
    }
}

/// <summary>What came of it: the plan, and why it may not start (empty when it may). Without a plan not even a sheet can be shown.</summary>
public sealed record CompiledPlan(SessionPlan? Plan, ImmutableArray<Refusal> Problems)
{
    /// <summary>Its hosts with their labels; default when there are too many to keep.</summary>
    public ImmutableArray<LabelledHosts> Hosts { get; init; }
}
