using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>The context, apart from the plan, against which requirements are evaluated: the requester, ticket, time and host labels.</summary>
public sealed record ChangeRequest
{
    public required string Requester { get; init; }

    /// <summary>The person who is responsible for the request, such as the owner of a service account.</summary>
    public required string Person { get; init; }

    /// <summary>The type of requester.</summary>
    public required SessionSource Kind { get; init; }

    /// <summary>The requester's roles and groups, or a default array if they are unknown.</summary>
    public required ImmutableArray<string> Groups { get; init; }

    public required string TicketId { get; init; }

    /// <summary>The time of the request.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>The runbook's owner, or null if unknown.</summary>
    public string? RunbookOwner { get; init; }

    /// <summary>The trigger and the stated purpose of the request. Unknown for past runs.</summary>
    public SessionOrigin? Origin { get; init; }

    /// <summary>Whether the origin is known. If it is not, conditions on <c>purpose</c> cannot be evaluated.</summary>
    public bool HasOrigin { get; init; }

    /// <summary>The labels of each host, by host name.</summary>
    public required ImmutableDictionary<string, ImmutableSortedDictionary<string, string>> HostLabels { get; init; }

    /// <summary>The current inventory, or empty if it was not loaded.</summary>
    public IReadOnlyDictionary<string, InventoryHost> Inventory { get; init; } = ImmutableDictionary<string, InventoryHost>.Empty;

    /// <summary>The ticket's active break-glass grant, or null if there is none or it was not looked up.</summary>
    public string? BreakGlass { get; init; }

    /// <summary>The result of looking up the ticket's change record, or null if it was not looked up.</summary>
    public ChangeRecordLookupResult? Record { get; init; }

    /// <summary>The current on-call engineers, which are named in approval reasons. Empty for past runs.</summary>
    public ImmutableArray<OnCallNow> OnCall { get; init; } = [];

    /// <summary>Creates the context for a change that is being requested now.</summary>
    public static ChangeRequest ForNewSession(Actor actor, string ticket, DateTimeOffset now, CompileRequest request, SessionPlan plan) => new()
    {
        Requester = actor.Subject,
        Person = actor.Person,
        Kind = actor.Source,
        Groups = actor.Roles,
        TicketId = ticket,
        At = now,
        RunbookOwner = request.Runbook.Owner ?? "",
        HasOrigin = true,
        HostLabels = AffectedHostResolver.ListForSession(plan)
            .ToImmutableDictionary(name => name, name => request.Inventory.Get<InventoryHost>()[name].Labels, StringComparer.Ordinal),
        Inventory = request.Inventory.Get<InventoryHost>(),
    };

    /// <summary>Creates the context for an existing session from its recorded facts.</summary>
    public static ChangeRequest FromRecordedFacts(RunFacts facts, string requester, string? owner, string ticket, DateTimeOffset time) => new()
    {
        Requester = requester,
        Person = owner ?? requester,
        Kind = facts.Requester,
        Groups = facts.Groups,
        TicketId = ticket,
        At = time,
        HostLabels = facts.Hosts.IsDefault ? ImmutableDictionary<string, ImmutableSortedDictionary<string, string>>.Empty
            : facts.Hosts.SelectMany(h => h.Names, (h, name) => (Name: name, h.Labels))
                .ToImmutableDictionary(h => h.Name, h => h.Labels, StringComparer.Ordinal),
    };
}
