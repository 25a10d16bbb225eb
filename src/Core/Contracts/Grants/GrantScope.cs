using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grants;

/// <summary>The kind of steps that a grant approves.</summary>
[GenerateSerializer, Alias("cavra.grant-kind")]
[JsonConverter(typeof(SnakeCaseEnumConverter<GrantKind>))]
public enum GrantKind
{
    /// <summary>Ad hoc commands and queries that are proven to only read, except those that can reveal credentials.</summary>
    Reads,

    /// <summary>Future runs of one runbook: a standing approval.</summary>
    Runs,

    /// <summary>One run that starts later.</summary>
    Window,
}

/// <summary>An account on a host, database or cluster.</summary>
/// <param name="Kind"><c>host</c>, <c>database</c> or <c>cluster</c>.</param>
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

    /// <summary>Who starts the runs: a user, a service account, <c>schedule:NAME</c>, <c>hook:NAME</c> or <c>group:NAME</c>.</summary>
    [Id(1)] public required string Holder { get; init; }

    /// <summary>The environment of the runs.</summary>
    [Id(2)] public required TargetEnvironment Environment { get; init; }

    /// <summary>The accounts that the runs use.</summary>
    [Id(3)] public required ImmutableArray<GrantTarget> Targets { get; init; }

    /// <summary>Identifies the built-in policy. A grant of reads applies under no other, apart from access entries for other targets.</summary>
    [Id(4)] public required string PolicyRevision { get; init; }

    /// <summary>What a standing approval binds; absent for reads.</summary>
    [Id(330), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantedRuns? Runs { get; init; }

    /// <summary>The run of a <c>window</c> grant.</summary>
    [Id(350), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantedRun? Run { get; init; }

    /// <summary>What a grant of reads covers within its ticket.</summary>
    [Id(550), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public TicketReads? Ticket { get; init; }

    /// <summary>In a <c>grant_extension</c>, the standing approval that will apply to these targets.</summary>
    [Id(560), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Extends { get; init; }

    /// <summary>The scope in words, such as <c>reads by ada as root on web-1</c>.</summary>
    public string Summary => this switch
    {
        { Run: not null } => $"run {Run.SessionId} of {Run.RunbookId} by {Holder}, starting {Run.Window.Describe()}",
        { Extends: not null } => $"later runs by {Holder} {DescribeTargets()}, under {Extends} until it expires",
        { Runs.Bounds.Timing: { } timing } => $"runs of {Runs.RunbookId} by {Holder} {DescribeTargets()} ({timing}; at most {Runs.FormatLimit()})",
        { Runs: not null } => $"runs of {Runs.RunbookId} by {Holder} {DescribeTargets()} (at most {Runs.FormatLimit()})",
        { Ticket.Command: { } command } => $"`{command}` by {Holder}{DescribeAgents()} {DescribeTargets()}, for {Ticket.TicketId}",
        { Ticket: not null } when Ticket.Targets.All(target => target.Kind == TargetKindNames.Cluster) && !Ticket.Targets.IsEmpty =>
            $"reads by {Holder}{DescribeAgents()} {DescribeTargets()}",
        { Ticket: not null } => $"reads by {Holder}{DescribeAgents()} {DescribeTargets()}, and for {Ticket.TicketId} {Describe(Ticket.Targets)}",
        _ => $"reads by {Holder} {DescribeTargets()}",
    };

    public bool Covers(GrantScope needed)
    {
        if ((Kind, Holder, Environment, PolicyRevision) != (needed.Kind, needed.Holder, needed.Environment, needed.PolicyRevision))
            return false;
        if (needed.Ticket is { } ticket && Ticket?.Covers(ticket, needed.Targets) == true)
            return true;
        return Ticket?.Command is null && needed.Ticket is not { IsExtension: true } && !needed.Targets.Except(Targets).Any();
    }

    /// <summary>Returns what an approver can choose to grant for a run that needs this scope, or null.</summary>
    public GrantScope? GetExtension() => Ticket switch
    {
        null => null,
        { IsExtension: true } => this,
        _ => this with { Ticket = Ticket with { IncludesAgents = true } },
    };

    private string DescribeAgents() => Ticket!.IncludesAgents ? " and their AI agents" : "";

    private string DescribeTargets() => Targets.IsEmpty ? "on a worker" : Describe(Targets);

    private static string Describe(ImmutableArray<GrantTarget> targets) => string.Join(" and ", targets
        .DistinctBy(target => (target.Kind, target.Name, target.Account))
        .GroupBy(target => target.Account == TicketReads.AnyAccount ? "any user" : target.Account)
        .Select(DescribeAccount));

    private static string DescribeAccount(IGrouping<string, GrantTarget> targets)
    {
        var text = $"as {targets.Key} on {string.Join(", ", targets.Take(MaxListedTargets).Select(target => target.Name))}";
        var unlisted = targets.Count() - MaxListedTargets;
        return unlisted > 0 ? $"{text} and {unlisted} more" : text;
    }
}
