using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grants;

/// <summary>The kind of steps that a grant approves.</summary>
[GenerateSerializer, Alias("cavra.grant-kind")]
[JsonConverter(typeof(SnakeCaseEnumConverter<GrantKind>))]
public enum GrantKind
{
    /// <summary>Ad hoc commands and queries that are proven to only read, except those that can reveal credentials.</summary>
    Reads,
}

/// <summary>An account on a host or database.</summary>
/// <param name="Kind"><c>host</c> or <c>database</c>.</param>
/// <param name="Name">The target's name in the inventory.</param>
/// <param name="Account">The user that commands run as.</param>
/// <param name="Digest">Identifies the target's address, login and labels.</param>
[GenerateSerializer, Alias("cavra.grant-target"), Immutable]
public sealed record GrantTarget(string Kind, string Name, string Account, string Digest);

/// <summary>What a grant covers, or what a run needs a grant to cover.</summary>
[GenerateSerializer, Alias("cavra.grant-scope"), Immutable]
public sealed record GrantScope
{
    private const int MaxListedTargets = 10;

    /// <summary>The kind of steps.</summary>
    [Id(0)] public required GrantKind Kind { get; init; }

    /// <summary>The user who starts the runs.</summary>
    [Id(1)] public required string Holder { get; init; }

    /// <summary>The environment of the runs.</summary>
    [Id(2)] public required TargetEnvironment Environment { get; init; }

    /// <summary>The accounts that the runs use.</summary>
    [Id(3)] public required ImmutableArray<GrantTarget> Targets { get; init; }

    /// <summary>The revision of the built-in policy. The grant applies under no other.</summary>
    [Id(4)] public required string PolicyRevision { get; init; }

    /// <summary>The scope in words, such as <c>reads by ada as root on web-1</c>.</summary>
    public string Summary => $"reads by {Holder} " + string.Join(" and ", Targets.GroupBy(target => target.Account).Select(DescribeAccount));

    public bool Covers(GrantScope needed) =>
        (Kind, Holder, Environment, PolicyRevision) == (needed.Kind, needed.Holder, needed.Environment, needed.PolicyRevision)
        && !needed.Targets.Except(Targets).Any();

    private static string DescribeAccount(IGrouping<string, GrantTarget> targets)
    {
        var text = $"as {targets.Key} on {string.Join(", ", targets.Take(MaxListedTargets).Select(target => target.Name))}";
        var unlisted = targets.Count() - MaxListedTargets;
        return unlisted > 0 ? $"{text} and {unlisted} more" : text;
    }
}
