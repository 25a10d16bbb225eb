namespace Cavra.Actors.Runbooks;

/// <summary>
/// A command that somebody gives by hand. It is planned, judged and recorded like a runbook's only step. It has no credentials, no addresses and no
/// confidence: those are for runbooks, which an admin has read.
/// </summary>
/// <param name="Text">What runs, as it is typed in a shell.</param>
[GenerateSerializer, Alias("cavra.ad-hoc-command"), Immutable]
public sealed record AdHocCommand(string Text)
{
    /// <summary>The runbook's id in its run. No stored runbook can have it.</summary>
    public const string RunbookId = "command";

    /// <summary>Most commands of one run.</summary>
    public const int MostTogether = 20;

    /// <summary>Longest text.</summary>
    public const int MaxText = 32 * 1024;

    /// <summary>Hosts or selectors of the inventory; empty for a private sandbox on a worker.</summary>
    [Id(1)] public ImmutableArray<string> Hosts { get; init; } = [];

    /// <summary>The account that it becomes on its hosts.</summary>
    [Id(2)] public string? Become { get; init; }

    /// <summary>Its time limit, such as <c>5m</c>.</summary>
    [Id(3)] public string? Timeout { get; init; }

    /// <summary>What undoes it, as it is typed in a shell.</summary>
    [Id(4)] public string? Rollback { get; init; }

    /// <summary>Why nothing undoes it.</summary>
    [Id(5)] public string? NoRollback { get; init; }

    /// <summary>What runs after it in the same run, where it worked. None of them has such commands of its own.</summary>
    [Id(6)] public ImmutableArray<AdHocCommand> Then { get; init; } = [];

    /// <summary>It and what runs after it.</summary>
    public IEnumerable<AdHocCommand> All() => Then.IsDefaultOrEmpty ? [this] : [this, .. Then];

    /// <summary>What was asked for, as the run keeps it beside the steps that came of it.</summary>
    public ImmutableSortedDictionary<string, string> ToInputs()
    {
        var inputs = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in new[]
            { ("command", Text), ("become", Become), ("timeout", Timeout), ("rollback", Rollback), ("no_rollback", NoRollback) })
        {
            if (value is not null) inputs[name] = Json(value);
        }

        if (!Hosts.IsDefaultOrEmpty) inputs["hosts"] = $"[{string.Join(',', Hosts.Select(Json))}]";
        if (!Then.IsDefaultOrEmpty) inputs["then"] = $"[{string.Join(',', Then.Select(t => t.ToJson()))}]";
        return inputs.ToImmutable();
    }

    private string ToJson() => $"{{{string.Join(',', ToInputs().Select(i => $"{Json(i.Key)}:{i.Value}"))}}}";

    private static string Json(string text) => $"\"{JsonEncodedText.Encode(text)}\"";
}
