using System.Collections.Frozen;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>Builds the variables (facts) that requirement conditions can read about a change.</summary>
internal sealed class ChangeFacts(SessionPlan plan, ChangeRequest change, IReadOnlyCollection<string> labels)
{
    /// <summary>Maps each fact name to its member names. Strings and lists have no members.</summary>
    public static readonly FrozenDictionary<string, string[]> Names = new Dictionary<string, string[]>
    {
        ["environment"] = [],
        ["profile"] = [],
        ["ticket"] = [],
        ["change"] = ["found", "approved", "in_window"],
        ["requester"] = ["name", "kind", "groups", "owner", "on_call"],
        ["runbook"] = ["id", "owner", "version"],
        ["purpose"] = ["reason", "expected_outcome", "security_effect"],
        ["hosts"] = [],
        ["run"] = ["hosts", "blast_radius"],
        ["step"] = ["number", "id", "connector", "reads", "changes", "as", "blast_radius", "destructive", "irreversible"],
        ["now"] = ["weekday", "hour", "minute", "day", "month", "year", "date", "time"],
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Every value that the fact <c>change</c> can have once the record is known.</summary>
    public static readonly ImmutableArray<Dictionary<string, object?>> PossibleRecords =
    [
        Known(("found", false), ("approved", false), ("in_window", false)),
        Known(("found", true), ("approved", false), ("in_window", false)),
        Known(("found", true), ("approved", false), ("in_window", true)),
        Known(("found", true), ("approved", true), ("in_window", false)),
        Known(("found", true), ("approved", true), ("in_window", true)),
    ];

    private readonly Dictionary<string, object?> _ofRun = OfRun(plan, change);
    private readonly Dictionary<string, object?> _hosts = new(StringComparer.Ordinal);

    // Steps with the same hosts share one list, so that the evaluation budget reuses their results.
    private readonly Dictionary<string, object?[]> _lists = new(StringComparer.Ordinal);

    /// <summary>
    /// Returns one set of facts (a view) for each user that the step runs as, without the <c>now</c> fact. A group step that also has
    /// direct hosts gets views with and without the group's hosts, because additional hosts can make a condition such as
    /// <c>hosts.all(...)</c> false.
    /// </summary>
    public List<Dictionary<string, object?>> ListViews(PlannedStep step, bool reads)
    {
        var (all, own) = (GetHostList(AffectedHosts.ListForStep(plan, step)), GetHostList(AffectedHosts.ListOwn(step)));
        object?[][] lists = own.Length == 0 || own == all ? [all] : [all, own];
        return [.. StepAccounts.SplitByAccount(step, plan.EnvironmentProfile).SelectMany(_ => lists, (s, hosts) => CreateView(s, reads, hosts))];
    }

    /// <summary>Marks a view's hosts as unavailable, so that any condition that reads them cannot be evaluated.</summary>
    public static void HideHosts(Dictionary<string, object?> view)
    {
        view["run"] = ((Dictionary<string, object?>)view["run"]!).Where(f => f.Key != "hosts").ToDictionary(StringComparer.Ordinal);
        view["hosts"] = view["run.hosts"] = CelProgram.Unavailable;
    }

    private Dictionary<string, object?> CreateView(PlannedStep step, bool reads, object?[] hosts)
    {
        if (!_ofRun.ContainsKey("run"))
        {
            _ofRun["run"] = new Dictionary<string, object?>(StringComparer.Ordinal)
            {
                ["hosts"] = GetHostList(AffectedHosts.ListForRun(plan)),
                ["blast_radius"] = plan.Steps.Where(s => s.Omitted is null).Max(s => s.BlastRadius).WireName(),
            };
        }

        return new Dictionary<string, object?>(_ofRun, StringComparer.Ordinal)
        {
            ["hosts"] = hosts,
            ["step"] = new Dictionary<string, object?>(StringComparer.Ordinal)
            {
                ["number"] = (long)step.Number,
                ["id"] = step.StepId ?? "",
                ["connector"] = step.Connector ?? StepConnectorTable.Default,
                ["reads"] = reads,
                ["changes"] = !reads,
                ["as"] = step.Become ?? "",
                ["blast_radius"] = step.BlastRadius.WireName(),
                ["destructive"] = step.Destructive,
                ["irreversible"] = step.Irreversible,
            },
        };
    }

    // Omit unknown values so that a condition that reads them cannot be evaluated.
    private static Dictionary<string, object?> Known(params (string Name, object? Value)[] facts) =>
        facts.Where(f => f.Value is not null).ToDictionary(f => f.Name, f => f.Value, StringComparer.Ordinal);

    private static object?[]? Named(ImmutableArray<string> groups, Func<string, string?> name) =>
        groups.IsDefault ? null : [.. groups.Select(name).Where(n => n is not null)];

    private static string? Said(ChangeRequest change, string? words) => change.HasOrigin ? words?.Trim() ?? "" : null;

    private static Dictionary<string, object?> OfRun(SessionPlan plan, ChangeRequest change) => new(StringComparer.Ordinal)
    {
        ["environment"] = plan.Environment.WireName(),
        ["profile"] = EnvironmentProfiles.Of(plan.EnvironmentProfile).Name,
        ["ticket"] = change.TicketId,
        ["change"] = Known(
            ("found", change.Record?.Record?.Found),
            ("approved", change.Record?.Record?.Approved),
            ("in_window", change.Record?.Record?.Holds(change.At))),
        ["requester"] = Known(
            ("name", change.Requester), ("kind", change.Kind.WireName()), ("owner", change.Person),
            ("groups", Named(change.Groups, g => OnCallRole.Is(g) ? null : g)),
            ("on_call", Named(change.Groups, OnCallRole.ScheduleOf))),
        ["runbook"] = Known(("id", plan.RunbookId), ("version", (long)plan.RunbookVersion), ("owner", change.RunbookOwner)),
        ["purpose"] = Known(
            ("reason", Said(change, change.Origin?.Reason)), ("expected_outcome", Said(change, change.Origin?.ExpectedOutcome)),
            ("security_effect", Said(change, change.Origin?.SecurityEffect))),
    };

    /// <summary>Builds the <c>now</c> fact from the local time in the given time zone.</summary>
    public static Dictionary<string, object?> Time(DateTimeOffset at, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTime(at, zone);
        return new(StringComparer.Ordinal)
        {
            ["weekday"] = local.ToString("dddd", CultureInfo.InvariantCulture).ToLowerInvariant(),
            ["hour"] = (long)local.Hour,
            ["minute"] = (long)local.Minute,
            ["day"] = (long)local.Day,
            ["month"] = (long)local.Month,
            ["year"] = (long)local.Year,
            ["date"] = local.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
            ["time"] = local.ToString("HH:mm", CultureInfo.InvariantCulture),
        };
    }

    private object?[] GetHostList(IEnumerable<string> hosts)
    {
        var names = hosts.ToList();
        var key = string.Join('\n', names);
        return _lists.TryGetValue(key, out var known) ? known : _lists[key] = [.. names.Select(Host)];
    }

    private object? Host(string name)
    {
        if (_hosts.TryGetValue(name, out var known))
            return known;
        var host = new Dictionary<string, object?>(StringComparer.Ordinal);
        // Labels that were not recorded with a run are unknown, not empty.
        if ((change.Labels.GetValueOrDefault(name) ?? change.Inventory.GetValueOrDefault(name)?.Labels) is { } own)
        {
            foreach (var label in labels)
                host[label] = "";
            foreach (var (label, value) in own)
                host[label] = value;
        }

        host["name"] = name;
        return _hosts[name] = host;
    }
}
