using Cavra.Actors.Access;
using Cavra.Actors.Digests;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Targets;

/// <summary>One inventory entry of a planned step's target. <see cref="Sessions.PlannedStep.ListTargets"/> lists them.</summary>
/// <param name="labels">Null for a host whose labels are recorded with the run instead of the plan.</param>
/// <param name="getPinned">Returns the plan's copy of the target. It is called only for the digest, because a plan can have thousands.</param>
public sealed class StepTarget(string kind, string name, ImmutableSortedDictionary<string, string>? labels, Func<object> getPinned)
{
    public string Kind => kind;

    public string Name => name;

    public ImmutableSortedDictionary<string, string>? Labels => labels;

    /// <summary>A hash of the target's address, logins and settings in the plan. Grants store it, so it must never change.</summary>
    public string Digest => field ??= ComputeDigest();

    /// <summary>The target's name in access scopes and in the search index.</summary>
    public string Key => AccessTarget.CreateKey(kind, name);

    /// <summary>The target's name in messages. That of a host has no kind.</summary>
    public string DisplayName => kind == TargetKindNames.Host ? name : Key;

    private string ComputeDigest()
    {
        using var digest = new DigestWriter("cavra.grant-target.v1");
        var pinned = getPinned();
        return digest.WriteString(JsonSerializer.Serialize(pinned, WireJson.Options.GetTypeInfo(pinned.GetType()))).ComputeDigest();
    }
}
