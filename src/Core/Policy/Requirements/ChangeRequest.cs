using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>What a requirement knows of a change beside its plan: who asks, for which ticket, when, and what the hosts' labels say.</summary>
public sealed record ChangeRequest
{
    /// <summary>Who asks.</summary>
    public required string Requester { get; init; }

    /// <summary>The person behind it.</summary>
    public required string Person { get; init; }

    /// <summary>What asks.</summary>
    public required SessionSource Kind { get; init; }

    /// <summary>Its roles and groups; default when they are not known.</summary>
    public required ImmutableArray<string> Groups { get; init; }

    /// <summary>The ticket.</summary>
    public required string TicketId { get; init; }

    /// <summary>When.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>The runbook's owner; null when that is not known.</summary>
    public string? RunbookOwner { get; init; }

    /// <summary>What asks and why, as it was said; undecided for past runs.</summary>
    public SessionOrigin? Origin { get; init; }

    /// <summary>Whether it is known what was said of the change.</summary>
    public bool HasOrigin { get; init; }

    /// <summary>The labels of each host.</summary>
    public required ImmutableDictionary<string, ImmutableSortedDictionary<string, string>> Labels { get; init; }

    /// <summary>The current inventory; empty when nobody has looked.</summary>
    public IReadOnlyDictionary<string, InventoryHost> Inventory { get; init; } = ImmutableDictionary<string, InventoryHost>.Empty;

    /// <summary>The break-glass that is in force for the ticket; null when there is none or nobody has looked.</summary>
    public string? BreakGlass { get; init; }

    /// <summary>The ticket's change record; null when nobody has looked.</summary>
    public ChangeAnswer? Record { get; init; }

    /// <summary>Who is on call, for those who read why they are asked; none for a run of the past.</summary>
    public ImmutableArray<OnCallNow> OnCall { get; init; } = [];

    /// <summary>A change that somebody asks for now.</summary>
    public static ChangeRequest Of(Actor actor, string ticket, DateTimeOffset now, CompileRequest request, SessionPlan plan) => new()
    {
        Requester = actor.Subject,
        Person = actor.Person,
        Kind = actor.Source,
        Groups = actor.Roles,
        TicketId = ticket,
        At = now,
        RunbookOwner = request.Runbook.Owner ?? "",
        HasOrigin = true,
        Labels = AffectedHosts.ListForRun(plan).ToImmutableDictionary(name => name, name => request.Hosts[name].Labels, StringComparer.Ordinal),
        Inventory = request.Hosts,
    };

    /// <summary>A run, by the facts that were recorded with it.</summary>
    public static ChangeRequest Of(RunFacts facts, string requester, string? owner, string ticket, DateTimeOffset at) => new()
    {
        Requester = requester,
        Person = owner ?? requester,
        Kind = facts.Requester,
        Groups = facts.Groups,
        TicketId = ticket,
        At = at,
        Labels = facts.Hosts.IsDefault ? ImmutableDictionary<string, ImmutableSortedDictionary<string, string>>.Empty
            : facts.Hosts.SelectMany(h => h.Names, (h, name) => (Name: name, h.Labels))
                .ToImmutableDictionary(h => h.Name, h => h.Labels, StringComparer.Ordinal),
    };
}
