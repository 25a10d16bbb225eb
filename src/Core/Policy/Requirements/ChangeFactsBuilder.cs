using System.Collections.Frozen;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>Builds the variables (facts) that requirement conditions can read about a change.</summary>
internal sealed class ChangeFactsBuilder(SessionPlan plan, ChangeRequest change, IReadOnlyCollection<string> labels)
{
    /// <summary>Maps each fact name to its member names. Strings and lists have no members.</summary>
    public static readonly FrozenDictionary<string, string[]> MembersByFact = new Dictionary<string, string[]>
    {
        ["environment"] = [],
        ["profile"] = [],
        ["ticket"] = [],
        ["change"] = ["found", "approved", "in_window"],
        ["requester"] = ["name", "kind", "groups", "owner", "on_call"],
        ["runbook"] = ["id", "owner", "version"],
        ["purpose"] = ["reason", "expected_outcome", "security_effect"],
        ["hosts"] = [],
        ["cluster"] = [],
        ["database"] = [],
        [TargetReference.Field] = [],
        ["run"] = ["hosts", "blast_radius"],
        ["step"] = ["number", "id", "connector", "reads", "changes", "as", "blast_radius", "destructive", "irreversible", "namespace", "tables", "rows"],
        ["now"] = ["weekday", "hour", "minute", "day", "month", "year", "date", "time"],
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Every value that the fact <c>change</c> can have once the record is known.</summary>
    public static readonly ImmutableArray<Dictionary<string, object?>> PossibleRecords =
    [
        CreateFactMap(("found", false), ("approved", false), ("in_window", false)),
        CreateFactMap(("found", true), ("approved", false), ("in_window", false)),
        CreateFactMap(("found", true), ("approved", false), ("in_window", true)),
        CreateFactMap(("found", true), ("approved", true), ("in_window", false)),
        CreateFactMap(("found", true), ("approved", true), ("in_window", true)),
    ];

    private readonly Dictionary<string, object?> _sessionFacts = BuildSessionFacts(plan, change);
    private readonly Dictionary<string, object?> _hostFacts = new(StringComparer.Ordinal);

    // Steps with the same hosts share one list, so that the evaluation budget reuses their results.
    private readonly Dictionary<string, object?[]> _hostLists = new(StringComparer.Ordinal);

    /// <summary>Returns whether the fact holds the names and labels of a step's targets.</summary>
    public static bool DescribesTargets(string fact) => fact is "hosts" or "cluster" or "database" or TargetReference.Field;

    /// <summary>
    /// Returns one set of facts (a view) for each user and namespace of the step, without the <c>now</c> fact. A group step that also has
    /// direct hosts gets views with and without the group's hosts, because additional hosts can make a condition such as
    /// <c>hosts.all(...)</c> false.
    /// </summary>
    public List<Dictionary<string, object?>> BuildStepViews(PlannedStep step, bool isReadOnly)
    {
        var (allHosts, directHosts) = (GetHostList(AffectedHostResolver.ListForStep(plan, step)),
            GetHostList(AffectedHostResolver.ListDirectHosts(step)));
        object?[][] lists = directHosts.Length == 0 || directHosts == allHosts ? [allHosts] : [allHosts, directHosts];
        return [.. StepAccountResolver.SplitByAccount(step, plan.EnvironmentProfile)
            .SelectMany(_ => lists, (s, hosts) => (Step: s, Hosts: hosts))
            .SelectMany(_ => ListNamespaces(step), (view, name) => CreateView(view.Step, isReadOnly, view.Hosts, name))];
    }

    /// <summary>
    /// Lists the namespaces that the step can change or, if it is read-only, read. Null stands for a step that is not limited to any, so that
    /// a condition on the namespace cannot be evaluated and its requirement applies.
    /// </summary>
    private static IEnumerable<string?> ListNamespaces(PlannedStep step) => step.Cluster switch
    {
        null => [""],
        { WriteNamespaces.IsEmpty: false } cluster when !step.EnforceReadOnly => cluster.WriteNamespaces,
        { Namespaces.IsEmpty: false } cluster => cluster.Namespaces,
        _ => new string?[] { null },
    };

    /// <summary>Describes the step's target if it is of that kind, and otherwise one with an empty name and empty labels.</summary>
    private Dictionary<string, object?> BuildKindFacts(StepTarget? target, string? kind)
    {
        if (target is null || target.Kind != kind)
            return BuildTargetFacts("", ImmutableSortedDictionary<string, string>.Empty);
        return BuildTargetFacts(target.Name, target.Labels);
    }

    /// <summary>Describes a target of any kind to a condition, by its name and labels.</summary>
    /// <param name="targetLabels">Null if the labels were not recorded with a run. They are then unknown, not empty.</param>
    private Dictionary<string, object?> BuildTargetFacts(string name, ImmutableSortedDictionary<string, string>? targetLabels)
    {
        var facts = new Dictionary<string, object?>(StringComparer.Ordinal);
        if (targetLabels is not null)
        {
            foreach (var label in labels)
                facts[label] = "";
            foreach (var (label, value) in targetLabels)
                facts[label] = value;
        }

        facts["name"] = name;
        return facts;
    }

    /// <summary>Marks a view's hosts as unavailable, so that any condition that reads them cannot be evaluated.</summary>
    public static void HideHosts(Dictionary<string, object?> view)
    {
        view["run"] = ((Dictionary<string, object?>)view["run"]!).Where(f => f.Key != "hosts").ToDictionary(StringComparer.Ordinal);
        view["hosts"] = view["run.hosts"] = CelProgram.Unavailable;
    }

    private Dictionary<string, object?> CreateView(PlannedStep step, bool isReadOnly, object?[] hosts, string? kubeNamespace)
    {
        if (!_sessionFacts.ContainsKey("run"))
        {
            _sessionFacts["run"] = new Dictionary<string, object?>(StringComparer.Ordinal)
            {
                ["hosts"] = GetHostList(AffectedHostResolver.ListForSession(plan)),
                ["blast_radius"] = plan.Steps.Where(s => s.Omitted is null).Max(s => s.BlastRadius).ToWireName(),
            };
        }

        var effect = SqlEffect.ForStep(step);
        var target = step.FindSingleTarget();
        var targetFacts = BuildKindFacts(target, target?.Kind);
        targetFacts["kind"] = target?.Kind ?? "";
        return new Dictionary<string, object?>(_sessionFacts, StringComparer.Ordinal)
        {
            ["hosts"] = hosts,
            ["cluster"] = BuildKindFacts(target, TargetKindNames.Cluster),
            ["database"] = BuildKindFacts(target, TargetKindNames.Database),
            [TargetReference.Field] = targetFacts,
            ["step"] = CreateFactMap(
                ("number", (long)step.Number),
                ("id", step.StepId ?? ""),
                ("connector", step.Connector ?? StepConnectorRegistry.Default),
                ("reads", isReadOnly),
                ("changes", !isReadOnly),
                ("as", step.Become ?? ""),
                ("blast_radius", step.BlastRadius.ToWireName()),
                ("destructive", step.Destructive),
                ("irreversible", step is { Irreversible: true } or { OfferedUndo: null, AppliedChange.MayBeIrreversible: true }),
                ("namespace", kubeNamespace),
                ("tables", effect.Tables?.Cast<object?>().ToArray()),
                ("rows", effect.Rows)),
        };
    }

    // Omit unknown values so that a condition that reads them cannot be evaluated.
    private static Dictionary<string, object?> CreateFactMap(params (string Name, object? Value)[] facts) =>
        facts.Where(f => f.Value is not null).ToDictionary(f => f.Name, f => f.Value, StringComparer.Ordinal);

    private static object?[]? SelectGroupNames(ImmutableArray<string> groups, Func<string, string?> selector) =>
        groups.IsDefault ? null : [.. groups.Select(selector).Where(n => n is not null)];

    private static string? NormalizePurposeText(ChangeRequest change, string? text) => change.HasOrigin ? text?.Trim() ?? "" : null;

    private static Dictionary<string, object?> BuildSessionFacts(SessionPlan plan, ChangeRequest change) => new(StringComparer.Ordinal)
    {
        ["environment"] = plan.Environment.ToWireName(),
        ["profile"] = EnvironmentProfileCatalog.GetRules(plan.EnvironmentProfile).Name,
        ["ticket"] = change.TicketId,
        ["change"] = CreateFactMap(
            ("found", change.Record?.Record?.Found),
            ("approved", change.Record?.Record?.Approved),
            ("in_window", change.Record?.Record?.IsWithinWindow(change.At))),
        ["requester"] = CreateFactMap(
            ("name", change.Requester), ("kind", change.Kind.ToWireName()), ("owner", change.Person),
            ("groups", SelectGroupNames(change.Groups, g => OnCallRole.IsOnCallRole(g) ? null : g)),
            ("on_call", SelectGroupNames(change.Groups, OnCallRole.GetScheduleName))),
        ["runbook"] = BuildRunbookFacts(new(plan.RunbookId, plan.RunbookVersion, change.RunbookOwner)),
        ["purpose"] = CreateFactMap(
            ("reason", NormalizePurposeText(change, change.Origin?.Reason)),
            ("expected_outcome", NormalizePurposeText(change, change.Origin?.ExpectedOutcome)),
            ("security_effect", NormalizePurposeText(change, change.Origin?.SecurityEffect))),
    };

    public static Dictionary<string, object?> BuildRunbookFacts(SourceRunbook runbook) =>
        CreateFactMap(("id", runbook.RunbookId), ("version", (long)runbook.Version), ("owner", runbook.Owner));

    /// <summary>Builds the <c>now</c> fact from the local time in the given time zone.</summary>
    public static Dictionary<string, object?> BuildTimeFacts(DateTimeOffset time, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTime(time, zone);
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
        return _hostLists.TryGetValue(key, out var cached) ? cached : _hostLists[key] = [.. names.Select(GetHostFacts)];
    }

    private object? GetHostFacts(string name)
    {
        if (_hostFacts.TryGetValue(name, out var cached))
            return cached;
        var hostLabels = change.HostLabels.GetValueOrDefault(name) ?? change.Inventory.GetValueOrDefault(name)?.Labels;
        return _hostFacts[name] = BuildTargetFacts(name, hostLabels);
    }
}
