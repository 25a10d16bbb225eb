using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>Who retired a runbook, and why.</summary>
/// <param name="By">The person or account.</param>
/// <param name="At">When.</param>
/// <param name="Reason">Why; null when nothing was said.</param>
[GenerateSerializer, Alias("cavra.runbook-retirement"), Immutable]
public sealed record RunbookRetirement(string By, DateTimeOffset At, string? Reason)
{
    /// <summary>The same for people.</summary>
    public string Tell(string runbookId) => $"{runbookId} was archived by {By} on {At:yyyy-MM-dd}{(Reason is { } reason ? $": {reason}" : "")}.";
}

/// <summary>What somebody does to a runbook as a whole.</summary>
[GenerateSerializer, Alias("cavra.runbook-life")]
[JsonConverter(typeof(SnakeCaseEnumConverter<RunbookLife>))]
public enum RunbookLife
{
    /// <summary>It starts nothing any more and stands in no list.</summary>
    Retired,

    /// <summary>It is as it was before.</summary>
    Restored,

    /// <summary>It is gone with all its versions; only one that never ran can be.</summary>
    Removed,
}

/// <summary>A runbook that somebody retires, restores or removes.</summary>
[GenerateSerializer, Alias("cavra.change-runbook-life"), Immutable]
public sealed record ChangeRunbookLife(Actor Actor, string RunbookId, RunbookLife To, string? Reason, string? TraceId);

/// <summary>How it went.</summary>
/// <param name="UsedBy">Schedules and hooks that name the runbook, and runbooks that use it, such as <c>schedule nightly</c>.</param>
/// <param name="Refusal">Why nothing was changed; null when it was.</param>
[GenerateSerializer, Alias("cavra.runbook-life-reply"), Immutable]
public sealed record RunbookLifeReply(ImmutableArray<string> UsedBy, Refusal? Refusal);

/// <summary>A part of a tenant's runbooks.</summary>
[GenerateSerializer, Alias("cavra.runbook-query"), Immutable]
public sealed record RunbookQuery
{
    /// <summary>Only ids behind this one.</summary>
    [Id(0)] public string? After { get; init; }

    /// <summary>At most so many.</summary>
    [Id(1)] public required int Limit { get; init; }

    /// <summary>Only with each of these words in title, id, owner or the name of a host on which it may act.</summary>
    [Id(2)] public string? Text { get; init; }

    /// <summary>Those that were retired, instead of the others.</summary>
    [Id(3)] public bool Retired { get; init; }

    /// <summary>Only these, retired or not; empty for all.</summary>
    [Id(4)] public ImmutableArray<string> Ids { get; init; } = [];

    /// <summary>Those first that fit the text best; else they are in the order of their ids.</summary>
    [Id(5)] public bool BestFirst { get; init; }
}
