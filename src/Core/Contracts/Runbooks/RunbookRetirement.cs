using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>Records who archived a runbook and why.</summary>
/// <param name="By">The user or service account that archived the runbook.</param>
/// <param name="At">When the runbook was archived.</param>
/// <param name="Reason">The reason given, or null.</param>
[GenerateSerializer, Alias("cavra.runbook-retirement"), Immutable]
public sealed record RunbookRetirement(string By, DateTimeOffset At, string? Reason)
{
    /// <summary>Returns a user-facing message that says who archived the runbook, when and why.</summary>
    public string FormatArchivedMessage(string runbookId) =>
        $"{runbookId} was archived by {By} on {At:yyyy-MM-dd}{(Reason is { } reason ? $": {reason}" : "")}.";
}

/// <summary>A lifecycle change that applies to all versions of a runbook.</summary>
[GenerateSerializer, Alias("cavra.runbook-life")]
[JsonConverter(typeof(SnakeCaseEnumConverter<RunbookLife>))]
public enum RunbookLife
{
    /// <summary>The runbook is archived: it cannot start runs and is hidden from lists.</summary>
    Retired,

    /// <summary>The runbook is restored from the archive.</summary>
    Restored,

    /// <summary>The runbook and all its versions are deleted. Only a runbook that has never run can be deleted.</summary>
    Removed,
}

/// <summary>A request to archive, restore or delete a runbook.</summary>
[GenerateSerializer, Alias("cavra.change-runbook-life"), Immutable]
public sealed record ChangeRunbookLife(Actor Actor, string RunbookId, RunbookLife To, string? Reason, string? TraceId);

/// <summary>The result of archiving, restoring or deleting a runbook.</summary>
/// <param name="UsedBy">The schedules, webhooks and other runbooks that refer to the runbook, such as <c>schedule nightly</c>.</param>
/// <param name="Refusal">The reason nothing was changed; null on success.</param>
[GenerateSerializer, Alias("cavra.runbook-life-reply"), Immutable]
public sealed record RunbookLifeReply(ImmutableArray<string> UsedBy, Refusal? Refusal);

/// <summary>Filters and pages a tenant's runbooks.</summary>
[GenerateSerializer, Alias("cavra.runbook-query"), Immutable]
public sealed record RunbookQuery
{
    /// <summary>Returns only runbooks whose ID sorts after this value.</summary>
    [Id(0)] public string? After { get; init; }

    /// <summary>The maximum number of runbooks to return.</summary>
    [Id(1)] public required int Limit { get; init; }

    /// <summary>Search terms. Each term must appear in the runbook's title, ID or owner, or in the name of a host that it can target.</summary>
    [Id(2)] public string? Text { get; init; }

    /// <summary>Whether to return archived runbooks instead of active ones.</summary>
    [Id(3)] public bool Retired { get; init; }

    /// <summary>The IDs of the runbooks to return, whether archived or not; empty for all runbooks.</summary>
    [Id(4)] public ImmutableArray<string> Ids { get; init; } = [];

    /// <summary>Whether to sort by relevance to the search text instead of by ID.</summary>
    [Id(5)] public bool BestFirst { get; init; }
}
