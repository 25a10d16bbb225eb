using Cavra.Actors.Sessions;

namespace Cavra.Actors.Notifications;

/// <summary>Limits the notifications that a channel receives. An empty list is no limit, and a notification must match every other list.</summary>
public sealed record NotificationFilter
{
    public const int MaxItems = 50;

    public const int MaxItemLength = 128;

    public static NotificationFilter None { get; } = new();

    /// <summary>The environments to report on. Events that belong to no environment, such as break-glass requests, always match.</summary>
    public ImmutableArray<TargetEnvironment> Environments { get; init; } = [];

    /// <summary>The IDs of the runbooks to report on, with or without the <c>rb-</c> prefix.</summary>
    public ImmutableArray<string> Runbooks { get; init; } = [];

    /// <summary>The owners whose runbooks to report on, as in a runbook's <c>owner</c> field.</summary>
    public ImmutableArray<string> Owners { get; init; } = [];

    public static bool IsSameRunbook(string listed, string? runbookId) => runbookId == listed || runbookId == "rb-" + listed;

    public bool MatchesEnvironment(TargetEnvironment? environment) =>
        Environments.IsEmpty || environment is not { } known || Environments.Contains(known);

    public bool MatchesRunbook(string? runbookId) => Runbooks.IsEmpty || Runbooks.Any(listed => IsSameRunbook(listed, runbookId));

    public bool MatchesOwner(string? owner) => Owners.IsEmpty || (owner is not null && Owners.Contains(owner, StringComparer.OrdinalIgnoreCase));
}
