using System.Collections.Frozen;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Changes;

/// <summary>What hints are about. Everybody who may sign in may read all of these.</summary>
public static class ChangeTypes
{
    /// <summary>A run.</summary>
    public const string Run = "run";

    /// <summary>A worker.</summary>
    public const string Worker = "worker";

    // By the first word of the audited action, for each change leaves a row in the audit log (invariant I8).
    private static readonly FrozenDictionary<string, string> Audited = new Dictionary<string, string>
    {
        ["session"] = Run,
        ["run"] = Run,
        ["approval"] = "approval",
        ["worker"] = Worker,
        ["host"] = "host",
        ["account"] = "account",
        ["schedule"] = "schedule",
        ["hook"] = "hook",
        ["runbook"] = "runbook",
        ["feature_flag"] = "flag",
        ["break_glass"] = "break_glass",
        ["policy"] = "policy",
        ["assurance"] = "assurance",
        ["source"] = "source",
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>All types.</summary>
    public static ImmutableArray<string> All { get; } = [.. Audited.Values.Distinct().Order(StringComparer.Ordinal)];

    /// <summary>
    /// The hint of an audited action. Null for reads and for refusals: a page that is refused something would otherwise ask for it again, for ever.
    /// </summary>
    public static Change? Of(AuditEntry entry) => entry.Outcome == "ok" ? Of(entry.Action, entry.Object, entry.At) : null;

    /// <summary>The same of a row's columns.</summary>
    public static Change? Of(string action, string thing, DateTimeOffset at)
    {
        var dot = action.IndexOf('.', StringComparison.Ordinal);
        if (dot < 0 || !Audited.TryGetValue(action[..dot], out var type)) return null;
        // Objects are names, some with their noun before and some with their version behind: session:12, disk-full@3.
        var colon = type == Worker ? -1 : thing.IndexOf(':', StringComparison.Ordinal);
        var name = thing[(colon + 1)..];
        var version = type == "runbook" ? name.IndexOf('@', StringComparison.Ordinal) : -1;
        return new(type, version < 0 ? name : name[..version], at);
    }
}
